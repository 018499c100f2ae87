//! An operator's Bash, into which commands are pasted, and at whose prompts the token and the keys are typed.

use std::io::{PipeWriter, Read, Write};
use std::path::Path;
use std::process::Command;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;
use vaultquake_cluster::machine::ChildProcess;
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

const ENDED: &str = "the command has ended with ";
const WATCH_EVERY: Duration = Duration::from_millis(200);

/// Has no `Debug`, because it holds the keys.
#[derive(Clone, Default)]
pub struct Secrets {
    pub token: String,
    pub keys: Vec<String>,
}

pub struct Ended {
    pub has_succeeded: bool,
    /// Standard output and standard error together.
    pub output: String,
}

/// Dropping it ends all that it has started.
pub struct Shell {
    _bash: ChildProcess,
    input: PipeWriter,
    output: Receiver<String>,
    pub secrets: Secrets,
}

impl Shell {
    pub fn start(folder: &Path) -> Result<Self> {
        let (their_input, input) = std::io::pipe()?;
        let (mut reader, writer) = std::io::pipe()?;
        let mut command = Command::new("bash");
        command.current_dir(folder).env_remove("BASH_ENV").stdout(writer.try_clone()?).stderr(writer);
        let bash = ChildProcess::spawn_with_descendants(command, their_input.into())
            .context("cannot start `bash`")?;
        let (sender, output) = channel();
        std::thread::spawn(move || {
            let mut buffer = [0; 4096];
            while let Ok(length @ 1..) = reader.read(&mut buffer) {
                let _ = sender.send(String::from_utf8_lossy(&buffer[..length]).into_owned());
            }
        });
        Ok(Self { _bash: bash, input, output, secrets: Secrets::default() })
    }

    /// Runs one command. `watch` is called meanwhile, and can give up on it. The shell is of no use after
    /// that.
    pub fn run(&mut self, command: &str, mut watch: impl FnMut() -> Result<()>) -> Result<Ended> {
        writeln!(self.input, "{{ {command}\n}}; echo \"{ENDED}$?.\"")?;
        let mut output = String::new();
        loop {
            watch()?;
            match self.output.recv_timeout(WATCH_EVERY) {
                Ok(more) => output += &more,
                Err(RecvTimeoutError::Timeout) => continue,
                Err(RecvTimeoutError::Disconnected) => bail!("the shell has ended"),
            }
            if let Some((before, code)) = output.split_once(ENDED).filter(|(_, code)| code.contains('.')) {
                return Ok(Ended { has_succeeded: code.starts_with("0."), output: before.to_owned() });
            }
            if let Some(reply) = self.reply_to(output.rsplit('\n').next().unwrap_or_default())? {
                writeln!(self.input, "{reply}")?;
            }
        }
    }

    fn reply_to(&self, line: &str) -> Result<Option<String>> {
        let Some(prompt) = line.strip_suffix(": ") else { return Ok(None) };
        if prompt.starts_with("A token") {
            return Ok(Some(self.secrets.token.clone()));
        }
        let number = prompt.strip_prefix("Key share ").and_then(|rest| rest.split(' ').next()?.parse().ok());
        let Some(number @ 1usize..) = number else { return Ok(None) };
        Ok(Some(self.secrets.keys.get(number - 1).ok_or("there are too few key shares")?.clone()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prompts_are_answered_and_a_failure_is_told_from_a_success() {
        let mut shell = Shell::start(".".as_ref()).unwrap();
        shell.secrets = Secrets { token: "t".into(), keys: vec!["one".into(), "two".into()] };
        let ask = "printf 'Key share 2 of 2 for a: ' >&2; read -rs share; echo; echo \"got $share\"";
        let ended = shell.run(ask, || Ok(())).unwrap();
        assert!(ended.has_succeeded && ended.output.ends_with("got two\n"), "{}", ended.output);
        assert!(!shell.run("[ \"$share\" = one ]", || Ok(())).unwrap().has_succeeded);
        assert!(shell.run("sleep 60", || Err("enough".into())).is_err());
    }
}
