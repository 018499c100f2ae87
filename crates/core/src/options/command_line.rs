//! Writes options as the command line that gives them: to repeat a run, or to start it in a pod.
//!
//! Clap knows the flag and the default of each field, and serde its value. So a new field needs nothing here.
//! Reports show the command, so mark a field that may hold a secret with
//! `#[serde(serialize_with = "secret")]`. `#[serde(skip)]` leaves one out.

use crate::shell::shell_quote;
use clap::{Arg, Args, Command};
use serde::{Serialize, Serializer};
use serde_json::Value;

/// The words after the program's name, without defaults. Fails if a path is not UTF-8.
pub fn arguments<O: Args + Serialize>(command: &'static str, options: &O) -> serde_json::Result<Vec<String>> {
    let options = serde_json::to_value(options)?;
    let mut arguments = vec![command.to_owned()];
    for arg in O::augment_args(Command::new(command)).get_arguments() {
        push_option(arg, &options, &mut arguments);
    }
    Ok(arguments)
}

pub fn for_shell(command: &'static str, options: &(impl Args + Serialize)) -> String {
    match arguments(command, options) {
        Ok(arguments) => {
            arguments.iter().fold("vaultquake".to_owned(), |line, word| line + " " + &shell_quote(word))
        }
        Err(error) => format!("vaultquake {command} … # {error}"),
    }
}

/// Lets the placeholder of the help, such as `COMMAND`, stand for each value.
pub fn secret<S: Serializer>(values: impl IntoIterator, to: S) -> Result<S::Ok, S::Error> {
    to.collect_seq(values.into_iter().map(|_| Value::Null))
}

fn push_option(arg: &Arg, options: &Value, words: &mut Vec<String>) {
    let flag = arg.get_long().map(|name| format!("--{name}"));
    let text = |value: &Value| match value {
        Value::Null => arg.get_value_names().map_or("…".to_owned(), |names| names[0].to_string()),
        Value::String(text) => text.clone(),
        number => number.to_string().trim_end_matches(".0").to_owned(),
    };
    let values = match field(options, arg.get_id().as_str()) {
        None | Some(Value::Null | Value::Bool(false)) => return,
        Some(Value::Bool(true)) => return words.extend(flag),
        Some(Value::Array(values)) => values.iter().map(text).collect(),
        Some(value) => vec![text(value)],
    };
    // A twin has another default server.
    let is_of_twin =
        arg.get_id() == "server" && field(options, "like").is_some_and(|paths| paths.get(0).is_some());
    if arg.get_default_values() == values && !is_of_twin {
        return;
    }
    for value in values {
        match &flag {
            // As a word of its own, it would be taken for a flag.
            Some(flag) if value.starts_with('-') => words.push(format!("{flag}={value}")),
            _ => words.extend(flag.iter().cloned().chain([value])),
        }
    }
}

/// Looks into flattened groups too, which may have the name of one of their fields.
fn field<'v>(options: &'v Value, name: &str) -> Option<&'v Value> {
    let value = options.get(name).filter(|value| !value.is_object());
    value.or_else(|| options.as_object()?.values().find_map(|group| field(group, name)))
}
