//! Runs the command of an action as a client of one node.

use super::ActionContext;
use std::path::Path;
use std::process::Command;
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::machine::{describe, run_program};
use vaultquake_model::{ActionEnded, Program};

/// The maximum output of one command.
const KEPT_BYTES: usize = 64 << 10;
/// How many of its last lines are written to the journal if it fails.
const LINES: usize = 3;
/// Both command lines name the status of a refused request in this way.
const STATUS: &str = "Code: ";

impl ActionContext {
    pub(super) async fn run_command(&self, program: &Program, node: &Node, token: &str) -> ActionEnded {
        let unsent = |reason: String| ActionEnded { unsent: Some(reason), ..ActionEnded::default() };
        let (Some(plan), Some(found)) = (&self.programs, &program.found) else {
            return unsent(format!("the program `{}` was not found", program.command[0]));
        };
        let server = program.server.as_deref().unwrap_or(Path::new("")).to_string_lossy();
        let filled = |word: &String| self.names.fill(word).replace("{server}", &server);
        let mut command = Command::new(found);
        let folder = if program.folder.is_empty() { "." } else { program.folder.as_str() };
        command.args(program.command.iter().skip(1).map(filled)).current_dir(folder);
        plan.set_client_env(&mut command, &node.endpoint.url, token);
        let ended = match run_program(command, Vec::new(), program.timeout.0, KEPT_BYTES).await {
            Ok(ended) => ended,
            Err(error) => return unsent(format!("`{}` could not be started: {error}", program.command[0])),
        };
        let how = ended.status.map_or_else(|| "killed at its deadline".to_owned(), describe);
        let what = format!("{} at {}", program.command[0], node.endpoint.url);
        plan.keep(self.context.journal.now_ms(), &what, &how, &ended.output);
        let output = String::from_utf8_lossy(&ended.output);
        let has_failed = ended.status.is_none_or(|status| !status.success());
        let lines: Vec<&str> = output.lines().filter(|line| has_failed && !line.trim().is_empty()).collect();
        let last = &lines[lines.len().saturating_sub(LINES)..];
        ActionEnded {
            status: if has_failed { status_in(&output) } else { None },
            exit_code: ended.status.and_then(|status| status.code()),
            said: last.iter().map(|line| self.unsecret.clean(line)).collect(),
            ..ActionEnded::default()
        }
    }
}

/// The status that the server gave, as far as the output names it.
fn status_in(output: &str) -> Option<u16> {
    let (_, rest) = output.split_once(STATUS)?;
    rest.get(..3)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_status_is_taken_from_the_error_of_the_command_line() {
        let text = "Error moving secrets engine old/ to new/: Error making API request.\n\nURL: POST https://…\n\
                    Code: 400. Errors:\n\n* no matching mount at \"old/\"\n";
        assert_eq!(status_in(text), Some(400));
        assert_eq!(status_in("connection refused"), None);
    }
}
