//! Lists the commands of a shell script, as far as start commands and probes need it.

use vaultquake_input::shell::{Token, is_shell, tokens};

/// Its words still have their quotes and variables.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Command {
    pub words: Vec<String>,
    /// The file that gets its output.
    pub output: Option<String>,
    pub appends: bool,
    /// `&&`, `||` or `|`, if one of them joins it to the command before.
    pub joined_by: Option<&'static str>,
}

/// `None` for a script with a here-document, whose lines are no commands.
pub fn commands(script: &str) -> Option<Vec<Command>> {
    let mut all = vec![Command::default()];
    let mut tokens = tokens(script).all.into_iter().map(|(token, _)| token);
    while let Some(token) = tokens.next() {
        let command = all.last_mut()?;
        match token {
            Token::Word(word) => command.words.push(word),
            Token::Heredoc { .. } | Token::Operator("<<" | "<<-" | "<<<") => return None,
            Token::OtherStream | Token::Operator(">&" | "<&") => {
                tokens.next();
            }
            Token::Operator(operator @ (">" | ">>" | "&>" | "&>>")) => {
                let Token::Word(file) = tokens.next()? else { return None };
                command.output = Some(file);
                command.appends = operator.ends_with(">>");
            }
            Token::Operator("(" | ")" | "<") => {}
            Token::Operator(_) if command.words.is_empty() => {}
            Token::Operator(operator) => {
                let joined_by = if matches!(operator, "&&" | "||" | "|") { Some(operator) } else { None };
                all.push(Command { joined_by, ..Command::default() });
            }
        }
    }
    all.retain(|command| !command.words.is_empty());
    Some(all)
}

/// The script of a command such as `sh -ec SCRIPT`.
pub fn script_of(command: &[String]) -> Option<&str> {
    let (shell, arguments) = command.split_first()?;
    let flag =
        arguments.iter().position(|it| it.starts_with('-') && !it.starts_with("--") && it.contains('c'));
    if is_shell(shell) { arguments.get(flag? + 1).map(String::as_str) } else { None }
}
