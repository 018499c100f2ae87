//! How the commands are presented: by task, with a short `-h`, and with the same options for the output
//! everywhere.

use super::Cli;
use crate::frontend::Output;
use clap::{Arg, ArgAction, ArgMatches, Command, CommandFactory, Subcommand};
use std::fmt::Write;

/// `-h` shows only the first group.
const TASKS: [(&str, &[&str]); 6] = [
    ("Start here", &["run", "rehearse", "assess", "check", "scenarios", "doctor"]),
    ("Test a cluster that exists", &["attach", "kube", "clean"]),
    ("Write scenarios", &["validate", "traffic", "blueprint", "schema"]),
    ("Work with saved runs", &["report", "recheck", "compare", "trend", "shrink"]),
    ("Try servers", &["conform", "up", "down", "compose", "server"]),
    ("Set up your shell", &["completions", "manual"]),
];

/// The options that `-h` shows, for the commands that have more than fit on a screen.
const COMMON_OPTIONS: [(&str, &[&str]); 4] = [
    (
        "assess",
        &[
            "slo",
            "plan",
            "write",
            "accept",
            "format",
            "against",
            "env",
            "server",
            "out",
            "cluster",
            "policy",
            "prometheus",
        ],
    ),
    ("run", &["server", "backend", "cluster", "config", "snapshot", "keys", "from", "to", "out", JSON]),
    (
        "rehearse",
        &[
            "snapshot",
            "keys",
            "from",
            "to",
            "plan",
            "change",
            "fail_on",
            "ahead",
            "restore",
            "migrate",
            "audit_log",
            "unwrap",
        ],
    ),
    ("conform", &["list", "server", "addr", "token_file", "format", "out"]),
];

/// `assess`, `check`, `kube check` and `conform` have a `--format` of their own, with more values.
const WITH_JSON: [&str; 9] =
    ["run", "rehearse", "recheck", "report", "trend", "compare", "scenarios", "doctor", "validate"];
const WITH_ROWS: [&str; 3] = ["run", "recheck", "report"];
const JSON: &str = "result_format";
const ALL_ROWS: &str = "all_rows";

const EXIT_CODES: &str = "\
Exit codes: 0 pass · 1 fail · 2 inconclusive · 3 the setup or Vaultquake itself failed
            64 invalid arguments or file · 130 interrupted";

pub fn command<C: Subcommand>() -> Command {
    let format = Arg::new(JSON)
        .long("format")
        .value_name("FORMAT")
        .value_parser(["text", "json"])
        .help("With json, standard output has only the result, on one line");
    let all_rows = Arg::new(ALL_ROWS)
        .long("all-rows")
        .action(ArgAction::SetTrue)
        .help("Also show the rows that do not decide");
    let cli = Cli::<C>::command().mut_subcommands(|command| {
        let name = command.get_name().to_owned();
        let added = [(&WITH_JSON[..], &format), (&WITH_ROWS[..], &all_rows)];
        let added =
            added.into_iter().filter(|(names, _)| names.contains(&&*name)).map(|(_, arg)| arg.clone());
        let command = command.next_help_heading(None).args(added);
        let Some((_, common)) = COMMON_OPTIONS.iter().find(|(candidate, _)| *candidate == name) else {
            return command;
        };
        command.mut_args(|arg| {
            let is_common = arg.is_positional() || common.contains(&arg.get_id().as_str());
            arg.hide_short_help(!is_common)
        })
    });
    let short = format!("{}\n`vaultquake --help` lists all commands.", by_task(&cli, &TASKS[..1]));
    let long = by_task(&cli, &TASKS);
    cli.help_template("{about}\n\n{usage-heading} {usage}{after-help}\n\nOptions:\n{options}")
        .after_help(format!("{short}\n\n{EXIT_CODES}"))
        .after_long_help(format!("{long}\n{EXIT_CODES}"))
}

fn by_task(cli: &Command, tasks: &[(&str, &[&str])]) -> String {
    let group = |(task, names): &(&str, &[&str])| {
        let mut text = format!("{task}:\n");
        for command in names.iter().filter_map(|name| cli.find_subcommand(name)) {
            let _ =
                writeln!(text, "  {:<12} {}", command.get_name(), command.get_about().unwrap_or_default());
        }
        text
    };
    let has_commands =
        |(_, names): &&(&str, &[&str])| names.iter().any(|name| cli.find_subcommand(name).is_some());
    tasks.iter().filter(has_commands).map(group).collect::<Vec<_>>().join("\n")
}

/// What the command line asks of the output.
pub fn output(matches: &ArgMatches) -> Output {
    let Some((name, matches_of_command)) = matches.subcommand() else { return Output::default() };
    let is_set = |id| matches!(matches_of_command.try_get_one::<bool>(id), Ok(Some(true)));
    let id = if name == "assess" { "format" } else { JSON };
    let format = matches_of_command.try_get_raw(id).ok().flatten().and_then(|mut values| values.next());
    Output {
        is_json: format.is_some_and(|format| format == "json" || format == "sarif"),
        shows_all_rows: is_set(ALL_ROWS),
    }
}
