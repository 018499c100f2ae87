//! An operator's Bash, into which the blocks of a page are pasted unedited.

use std::io::{Read, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

const BLOCK_WITHIN: Duration = Duration::from_secs(600);
const ENDED: &str = "the block has ended with ";

pub struct Block {
    /// Such as `S2. Put every store aside`.
    pub title: String,
    pub script: String,
}

/// The blocks of a page in Markdown whose numbers have this prefix, such as `S`.
pub fn blocks(page: &str, prefix: &str) -> Vec<Block> {
    let has_number = |title: &str| {
        let number = title.strip_prefix(prefix).and_then(|rest| rest.split('.').next());
        number.is_some_and(|number| number.parse::<u8>().is_ok())
    };
    let block = |part: &str| {
        let title = part.lines().next()?.trim_end_matches('*');
        let (script, _) = part.split_once("```sh\n")?.1.split_once("\n```")?;
        if has_number(title) {
            Some(Block { title: title.to_owned(), script: script.to_owned() })
        } else {
            None
        }
    };
    page.split("\n**").filter_map(block).collect()
}

/// What the operator types at a prompt.
#[derive(Clone)]
pub struct Secrets {
    pub token: String,
    pub shares: Vec<String>,
}

pub struct Shell {
    bash: Child,
    output: Receiver<String>,
    secrets: Secrets,
}

impl Shell {
    pub fn start(folder: &Path, variables: &[(String, String)], secrets: &Secrets) -> Self {
        let (mut reader, writer) = std::io::pipe().unwrap();
        let mut command = Command::new("bash");
        command.current_dir(folder).envs(variables.iter().cloned()).stdin(Stdio::piped());
        let bash = command.stdout(writer.try_clone().unwrap()).stderr(writer).spawn().unwrap();
        let (sender, output) = channel();
        std::thread::spawn(move || {
            let mut buffer = [0; 4096];
            while let Ok(length @ 1..) = reader.read(&mut buffer) {
                let _ = sender.send(String::from_utf8_lossy(&buffer[..length]).into_owned());
            }
        });
        Self { bash, output, secrets: secrets.clone() }
    }

    #[track_caller]
    pub fn follow(&mut self, block: &Block) {
        let began = Instant::now();
        let (has_succeeded, output) = self.paste(block);
        assert!(has_succeeded && output.contains("DONE"), "{}\n{}\n{output}", block.title, block.script);
        eprintln!("{:5.1} s  {}", began.elapsed().as_secs_f64(), block.title);
    }

    /// Returns whether it has succeeded, and its output.
    pub fn paste(&mut self, block: &Block) -> (bool, String) {
        self.type_line(&format!("{}; echo \"{ENDED}$?.\"", block.script));
        let deadline = Instant::now() + BLOCK_WITHIN;
        let mut output = String::new();
        loop {
            let more = self.output.recv_timeout(deadline.saturating_duration_since(Instant::now()));
            output += &more.unwrap_or_else(|error| panic!("{}: {error}\n{output}", block.title));
            if let Some((before, code)) = output.split_once(ENDED).filter(|(_, code)| code.contains('.')) {
                let Secrets { token, shares } = &self.secrets;
                assert!(
                    shares.iter().chain([token]).all(|secret| !before.contains(secret)),
                    "a secret was printed"
                );
                return (code.starts_with("0."), before.to_owned());
            }
            if let Some(reply) = self.reply_to(output.rsplit('\n').next().unwrap_or_default()) {
                self.type_line(&reply);
            }
        }
    }

    fn reply_to(&self, line: &str) -> Option<String> {
        assert!(!line.ends_with("): "), "the cluster's script sets no such variable: {line}");
        let prompt = line.strip_suffix(": ")?;
        if prompt.starts_with("A token") {
            return Some(self.secrets.token.clone());
        }
        let number: usize = prompt.strip_prefix("Key share ")?.split(' ').next()?.parse().ok()?;
        Some(self.secrets.shares[number - 1].clone())
    }

    fn type_line(&mut self, line: &str) {
        writeln!(self.bash.stdin.as_mut().unwrap(), "{line}").unwrap();
    }
}

impl Drop for Shell {
    fn drop(&mut self) {
        let _ = self.bash.kill();
        let _ = self.bash.wait();
    }
}
