//! What builtins and the common programs do to variables and files.

use super::command::{operands, option};
use super::conditions::{Status, test};
use super::files::Text;
use super::state::{Scope, Shell};
use crate::intake::SourceLocation;
use vaultquake_input::shell::{Certainty, DATE, OUTPUT, TEXT_MAX, UNKNOWN, file_name};

/// `None` if it is no builtin.
pub(super) fn builtin(
    shell: &mut Shell,
    program: &str,
    arguments: &[String],
    location: &SourceLocation,
) -> Option<Status> {
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match (program, &words[..]) {
        ("true" | ":" | "false", _) => return Some(Status::Known(program != "false")),
        ("[" | "[[", [condition @ .., _]) | ("test", condition) => {
            return Some(test(condition, &shell.files));
        }
        ("getopts", [_, name, ..]) => {
            shell.variables.set(name, UNKNOWN);
            let has_none = shell.variables.arguments.as_ref().is_some_and(Vec::is_empty);
            return Some(if has_none { Status::Known(false) } else { Status::Open(Certainty::Doubtful) });
        }
        ("exit" | "return" | "break" | "continue", _) => {
            let scope = match program {
                "exit" => Scope::Script,
                "return" => Scope::Function,
                "break" => Scope::Loop,
                _ => Scope::Round,
            };
            shell.leaves = Some(scope);
            let succeeds = words.first().and_then(|code| code.parse().ok()).map(|code: u8| code == 0);
            if scope == Scope::Function {
                shell.returns.push((succeeds, shell.branch));
            }
            if matches!(words[..], [] | ["0"]) {
                shell.loop_may_end |= matches!(scope, Scope::Script | Scope::Loop);
                let is_doubtful = shell.branch == Certainty::Doubtful;
                shell.may_have_left = shell.may_have_left.max(is_doubtful.then_some(scope));
            }
        }
        ("export" | "readonly" | "local" | "declare", _) => {
            let names = words.iter().filter_map(|word| word.split('=').next());
            if program != "local" {
                shell.variables.exports.extend(names.map(|name| (name.to_owned(), true)));
            }
            for (name, value) in words.iter().filter_map(|word| word.split_once('=')) {
                let before = shell.variables.values.insert(name.into(), value.into());
                if program == "local" {
                    shell.hidden.push((name.to_owned(), before));
                }
            }
        }
        ("unset", names) => names.iter().for_each(|name| shell.variables.set(name, "")),
        ("set", ["--", ..]) => shell.variables.arguments = Some(arguments[1..].to_vec()),
        ("set", flags) if flags.iter().any(|flag| *flag != "pipefail" && flag.contains('a')) => {
            shell.variables.exports_all = true;
        }
        ("shift", _) => {
            let all = shell.variables.arguments.as_mut()?;
            all.drain(..words.first().and_then(|count| count.parse().ok()).unwrap_or(1).min(all.len()));
        }
        ("cd", [folder]) => shell.files.working_folder = shell.files.absolute(folder),
        ("echo", ["-n", rest @ ..]) => shell.print(shell.text(&rest.join(" "), location)),
        ("echo", ["-e", rest @ ..]) => {
            shell.print(shell.text(&unescaped(&(rest.join(" ") + "\n")), location))
        }
        ("echo", _) => shell.print(shell.text(&(words.join(" ") + "\n"), location)),
        ("printf", [format, values @ ..]) => shell.print(shell.text(&formatted(format, values), location)),
        _ => return None,
    }
    Some(Status::Presumed)
}

fn unescaped(text: &str) -> String {
    text.replace("\\n", "\n").replace("\\t", "\t")
}

fn formatted(format: &str, values: &[&str]) -> String {
    let format = unescaped(format).replace("%d", "%s");
    if format.len() * values.len() > TEXT_MAX {
        return OUTPUT.into();
    }
    let once =
        |values: &[&str]| values.iter().fold(format.clone(), |text, value| text.replacen("%s", value, 1));
    if values.is_empty() {
        once(&[])
    } else {
        values.chunks(format.matches("%s").count().max(1)).map(once).collect()
    }
}

/// A program that is not known prints a gap.
pub(super) fn apply(shell: &mut Shell, program: &str, arguments: &[String], location: &SourceLocation) {
    let gap = shell.text(&format!("{OUTPUT}\n"), location);
    let input = shell.input.take().unwrap_or_else(|| gap.clone());
    let content =
        |shell: &Shell, path: &str| shell.files.find(path, &location.file).unwrap_or_else(|| gap.clone());
    let has = |flag: &str| arguments.iter().any(|word| word.starts_with(flag));
    match (program, &operands(arguments, "-m -o -g -u --region")[..]) {
        ("date", _) => shell.print(shell.text(DATE, location)),
        ("basename", [path, suffix]) => {
            shell.print(shell.text(file_name(path).trim_end_matches(suffix), location))
        }
        ("read", names) => names.iter().for_each(|name| shell.variables.set(name, OUTPUT)),
        ("cat", []) => shell.print(input),
        ("cat", paths) => paths.iter().for_each(|path| shell.print(content(shell, path))),
        ("tee", paths) => {
            paths.iter().for_each(|path| shell.write(path, input.clone(), has("-a") || has("--append")));
            shell.print(input);
        }
        ("envsubst", _) => {
            let mut text = input;
            text.source.text = shell.variables.interpolate(&text.source.text);
            shell.print(text);
        }
        ("crontab", paths) if !has("-l") => {
            let table = paths.first().map_or(input, |path| content(shell, path));
            shell.write("/var/spool/cron/crontab", table, true);
        }
        ("cp" | "mv" | "install" | "ln", [from, to])
        | ("aws" | "gsutil" | "gcloud", [.., "cp", from, to]) => {
            let name = file_name(from);
            let is_folder = to.ends_with(['/', '.'])
                || to.ends_with(".d")
                || ["bin", "sbin", "system", "config"].contains(&file_name(to));
            let to = if is_folder { format!("{to}/{name}") } else { (*to).to_owned() };
            shell.write(&to, content(shell, from), false);
            if program == "mv" {
                remove(shell, from);
            }
        }
        ("rm", paths) => paths.iter().for_each(|path| remove(shell, path)),
        ("sed", [scripts @ .., path]) if !scripts.is_empty() => {
            let text = scripts.iter().fold(content(shell, path), |text, script| edited(text, script));
            if has("-i") { shell.write(path, text, false) } else { shell.print(text) }
        }
        ("curl" | "wget", _) => match option(arguments, if program == "curl" { "-o" } else { "-O" }) {
            Some(path) => shell.write(path, gap, false),
            None => shell.print(gap),
        },
        _ => shell.print(gap),
    }
}

fn remove(shell: &mut Shell, path: &str) {
    if let Some(text) = shell.files.placed.remove(&shell.files.absolute(path))
        && shell.certainty() != Certainty::Sure
    {
        shell.files.put(path, Text { certainty: Certainty::Doubtful, ..text });
    }
}

/// Only the replacement of a plain word is carried out. After any other edit the text is in doubt.
fn edited(mut text: Text, script: &str) -> Text {
    let parts: Vec<&str> = script.split(script.chars().nth(1).unwrap_or('/')).collect();
    match parts[..] {
        ["s", old, new, "" | "g"]
            if !old.is_empty()
                && !old.contains(['*', '[', '\\', '^', '$', '(', '+'])
                && !new.contains(['\\', '&', '\n'])
                && text.source.text.matches(old).count() * new.len() + text.source.text.len() < TEXT_MAX =>
        {
            text.source.text = text.source.text.replace(old, new);
        }
        _ if text.source.text.trim() == OUTPUT => {}
        _ => text.certainty = Certainty::Doubtful,
    }
    text
}
