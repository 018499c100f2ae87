//! A command that a script would run, and the reading of its arguments.

use crate::intake::{Source, SourceLocation};
use std::collections::BTreeMap;
use vaultquake_input::shell::{Certainty, file_name, is_shell};

/// It has no `Debug`, because its words may be secrets.
#[derive(Clone)]
pub(crate) struct Command {
    /// Never empty. Wrappers such as `sudo` are gone.
    pub words: Vec<String>,
    pub location: SourceLocation,
    pub certainty: Certainty,
    /// Whether it is in a loop that never ends.
    pub repeats: bool,
    /// The file that gets the output of its pipeline.
    pub output: Option<String>,
    /// The variables of the server, its CLI and PostgreSQL.
    pub environment: BTreeMap<String, String>,
    /// The script has a token in a variable that programs do not get.
    pub lacks_exported_token: bool,
    /// The program, if it is among the files and written in another language.
    pub foreign_script: Option<Source>,
    /// The rules that `policy write` reads.
    pub policy: Option<Source>,
}

impl Command {
    pub fn program(&self) -> &str {
        file_name(&self.words[0])
    }

    /// The arguments after words such as `audit enable`.
    pub fn after(&self, words: &[&str]) -> Option<&[String]> {
        let index = self.words.windows(words.len()).position(|window| window == words)?;
        Some(&self.words[index + words.len()..])
    }

    /// The arguments of one of these programs, even if it runs in a container or on another machine.
    pub fn arguments_of(&self, programs: &[&str]) -> Option<&[String]> {
        let words = if self.is_remote() { &self.words[..] } else { &self.words[..1] };
        Some(&self.words[words.iter().rposition(|word| programs.contains(&file_name(word)))? + 1..])
    }

    pub fn is_remote(&self) -> bool {
        matches!(self.program(), "docker" | "docker-compose" | "podman" | "kubectl" | "oc" | "ssh")
    }

    pub fn has_any(&self, words: &[&str]) -> bool {
        self.words.iter().any(|word| words.contains(&word.as_str()))
    }

    /// The commands that follow it among all the commands of its run.
    pub fn later<'c>(&self, all: &'c [Self]) -> &'c [Self] {
        all.iter().position(|other| std::ptr::eq(other, self)).map_or(&[], |index| &all[index + 1..])
    }

    pub fn mentions(&self, text: &str) -> bool {
        self.words.iter().any(|word| word.contains(text))
    }

    /// A variable that is named without `VAULT_` or `BAO_`.
    pub fn variable(&self, name: &str) -> Option<&str> {
        let value = |prefix: &str| self.environment.get(&format!("{prefix}_{name}"));
        value("BAO").or(value("VAULT")).map(String::as_str)
    }
}

/// The last value of `key=value`, or of `-key value`.
pub(crate) fn option<'w>(words: &'w [String], key: &str) -> Option<&'w str> {
    words.iter().enumerate().rev().find_map(|(index, word)| match word.strip_prefix(key)? {
        "" if key.starts_with('-') => words.get(index + 1).map(String::as_str),
        rest => rest.strip_prefix('='),
    })
}

/// The arguments that are no options. `valued` lists the options that a value follows, with spaces between
/// them.
pub(crate) fn operands<'w>(words: &'w [String], valued: &str) -> Vec<&'w str> {
    operand_positions(words, valued).map(|index| words[index].as_str()).collect()
}

fn operand_positions(words: &[String], valued: &str) -> impl Iterator<Item = usize> {
    let is_value =
        move |index: usize| index > 0 && valued.split_whitespace().any(|key| key == words[index - 1]);
    (0..words.len()).filter(move |index| !words[*index].starts_with('-') && !is_value(*index))
}

/// The command that a program such as `sudo` runs.
pub(super) fn wrapped(words: &[String]) -> Option<&[String]> {
    let (program, arguments) = words.split_first()?;
    let own_operands = match file_name(program) {
        "sudo" | "doas" | "env" | "exec" | "nohup" | "nice" | "ionice" | "time" | "chronic" | "cronic"
        | "runuser" | "setsid" | "dumb-init" | "tini" | "systemd-cat" | "run-one" => 0,
        "timeout" | "flock" | "su-exec" | "gosu" => 1,
        _ => return None,
    };
    let valued = if program.ends_with("nice") { "-n -c" } else { "-u -g -w -k -t --user" };
    Some(&arguments[operand_positions(arguments, valued).nth(own_operands)?..])
}

/// The script of `sh -c`, and its arguments from `$0` on.
pub(super) fn inline_script(words: &[String]) -> Option<&[String]> {
    let program = file_name(words.first()?);
    let is_flag = |word: &String| word.starts_with('-') && word.contains('c') && !word.starts_with("--");
    let flag = words.iter().position(is_flag)?;
    let own_operands = operands(words.get(1..flag)?, "-o -eo -euo -s -w").len();
    let takes_it = is_shell(program) && own_operands == 0
        || matches!(program, "su" | "runuser" | "flock") && own_operands <= 1;
    let script = flag + words[flag..].iter().position(|word| !word.starts_with('-'))?;
    if takes_it { Some(&words[script..]) } else { None }
}
