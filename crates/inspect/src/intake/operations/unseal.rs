//! Finds the command with which a run unseals a server, unless it needs a person.

use super::setup_commands::initialises;
use crate::intake::operation_notes::Uncertainty;
use crate::intake::shell::{Certainty, Command, operands};

pub(super) struct Unsealing<'c> {
    pub command: &'c Command,
    pub uncertainty: Uncertainty,
}

pub(super) fn find(commands: &[Command]) -> Option<Unsealing<'_>> {
    let prompts = |word: &String| word.starts_with('-') && word.contains(['s', 'p']);
    if commands.iter().any(|command| command.program() == "read" && command.words.iter().any(prompts)) {
        return None;
    }
    let Some(command) =
        commands.iter().filter(|command| unseals(command)).min_by_key(|command| !command.repeats)
    else {
        let command = commands.iter().find(|command| may_unseal(command))?;
        return Some(Unsealing { command, uncertainty: Some("what that program does was not followed") });
    };
    let uncertainty = if command.certainty == Certainty::Doubtful {
        Some("the files do not decide whether each run reaches the command that unseals")
    } else if !command.repeats && commands.iter().any(initialises) {
        Some("the script may unseal only the server that it has just initialised")
    } else {
        None
    };
    Some(Unsealing { command, uncertainty })
}

fn unseals(command: &Command) -> bool {
    let has_share = |arguments| command.program() == "xargs" || !operands(arguments, "-address").is_empty();
    command.after(&["operator", "unseal"]).is_some_and(has_share)
        || command.words.iter().any(|word| word.ends_with("sys/unseal"))
}

fn may_unseal(command: &Command) -> bool {
    match &command.foreign_script {
        Some(script) => script.text.contains("unseal"),
        None => command.program().contains("unseal"),
    }
}
