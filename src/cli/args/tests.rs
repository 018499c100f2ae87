//! Command lines that must stay valid.

use super::*;
use clap::{CommandFactory, Parser};
use vaultquake_core::options::command_line::for_shell;

type Cli = vaultquake_core::cli::args::Cli<Command>;

#[test]
fn down_takes_the_same_name_as_up() {
    for words in [["down", "play", ""], ["down", "--name", "play"]] {
        let words = ["vaultquake"].into_iter().chain(words).filter(|word| !word.is_empty());
        let Ok(Cli { command: Command::Down { name, named }, .. }) = Cli::try_parse_from(words) else {
            panic!("it is not understood")
        };
        assert_eq!(name.or(named).as_deref(), Some("play"));
    }
    assert!(Cli::try_parse_from(["vaultquake", "down", "play", "--name", "other"]).is_err());
}

/// Together they contain every documented command, option and value of commit 6fb018e.
const RELEASED: &str = "
    run leader-kill.yaml scenarios --server openbao@2.7.2 --allow-unpinned --seed 7 --out results --tag ci
    run nightly.yaml --date 2026-12-18 --repeat 3 --jobs 2 --reuse --deny-skips --backend process
    run rolling.yaml --from openbao@2.7.1 --to openbao@2.7.2 --backend docker
    run leader-kill.yaml --backend attach --cluster cluster.yaml
    validate leader-kill.yaml nightly.yaml --seed 7 --date 2026-12-18
    conform
    conform kv2 pki --list --format text
    conform --server openbao@2.7.2 --server openbao@2.6.2 --allow-unpinned --backend process --format json
    conform --backend docker --server image:openbao/openbao --format junit --jobs 4 --out results
    conform --prove --deny-skips --format markdown
    conform --addr https://127.0.0.1:8200 --token-file token --ca-cert ca.pem --product openbao --format html
    conform --addr https://127.0.0.1:8200 --token-file token --allow-disturbing
    conform --config-service-command ./service
    conform --config-service http://127.0.0.1:8080 --redis redis://127.0.0.1:6379 --kv-mount secret
    conform --config-service http://127.0.0.1:8080 --redis redis://127.0.0.1:6379 --redis-password-file password
    conform --config-service http://127.0.0.1:8080 --redis redis://127.0.0.1:6379 --events-in-redis
    recheck reports/run
    report reports/run
    trend
    trend results
    compare before after --anyway
    shrink reports/run --tries 5 --within 30m --backend docker --server openbao@2.7.2 --allow-unpinned --reuse
    shrink reports/run --backend attach --cluster cluster.yaml
    up
    up --name play --blueprint workflow --performance-multiplier 1 --server openbao@2.7.2 --detach
    up --owner play --allow-unpinned
    down
    down play
    compose
    compose helpers --out folder --bootstrap
    clean
    clean reports
    clean --cluster cluster.yaml
    watchdog reports/run
    link-agent
    server list
    server install openbao@2.7.2 openbao=/usr/bin/bao --allow-unpinned
    server image openbao@2.7.2 --allow-unpinned
    doctor
    schema";

#[test]
fn released_command_lines_are_accepted() {
    for line in RELEASED.lines().map(str::trim).filter(|line| !line.is_empty()) {
        let words = std::iter::once("vaultquake").chain(line.split(' '));
        if let Err(error) = Cli::try_parse_from(words) {
            panic!("{line}\n{error}");
        }
    }
}

fn written_back(line: &str) -> String {
    let written =
        match Cli::try_parse_from(["vaultquake"].into_iter().chain(line.split(' '))).unwrap().command {
            Command::Core(CoreCommand::Run(options)) => for_shell("run", &*options),
            Command::Rehearse(options) => for_shell("rehearse", &*options),
            Command::Conform(options) => for_shell("conform", &options),
            _ => panic!("{line}"),
        };
    written.replacen("vaultquake ", "", 1)
}

#[test]
fn options_are_written_as_they_were_typed() {
    for line in [
        "run a b --seed 10 --backend docker --config a --config=-b --server vault --storage consul --for 22s --reuse",
        "run a --snapshot s --keys k --audit-log log --speed 20 --from a --to b --repeat 2 --rules r",
        "run a --backend kubernetes --context c --drain n1 --drain n2 --chaos-mesh --runners 2 --load-from here",
        "rehearse --snapshot s --keys k --from a --to b --audit-log 1 --audit-log 2 --hide-paths --seed 0",
        "run a --backend kubernetes --context c --keys k",
        "conform kv2 --backend docker --server openbao@2.7.2 --server vault",
    ] {
        assert_eq!(written_back(line), line);
    }
    assert_eq!(written_back("run a --backend process --repeat 1 --jobs 2"), "run a");
}

#[test]
fn what_may_hold_a_secret_is_not_written() {
    for (line, placeholder) in [
        (
            "rehearse --snapshot s --keys k --from a --change hunter2 --check hunter2 --check hunter2",
            "COMMAND",
        ),
        ("conform --config-service-command hunter2", "COMMAND"),
        ("conform --config-service s --redis hunter2", "URL"),
    ] {
        assert_eq!(written_back(line), line.replace("hunter2", placeholder));
    }
}

#[test]
fn only_the_options_for_kubernetes_stand_under_its_heading() {
    let cli = Cli::command();
    let kube = vaultquake_core::options::KubeOptions::augment_args(clap::Command::new("run"));
    for arg in cli.find_subcommand("run").unwrap().get_arguments() {
        assert_eq!(
            arg.get_help_heading().is_some(),
            kube.get_arguments().any(|it| it == arg),
            "{}",
            arg.get_id()
        );
    }
}

#[test]
fn every_command_is_listed_and_its_short_help_fits_a_screen() {
    let mut cli = definition();
    assert!(cli.render_help().to_string().lines().count() <= 24);
    let listed = cli.render_long_help().to_string();
    for subcommand in cli.get_subcommands_mut().filter(|it| !it.is_hide_set() && it.get_name() != "help") {
        let name = subcommand.get_name().to_owned();
        assert!(listed.contains(&format!("\n  {name} ")), "{name} has no task in the help");
        let help = subcommand.render_help().to_string();
        assert!(help.lines().count() <= 40, "{help}");
    }
}

#[test]
fn only_formats_for_machines_move_the_text_to_standard_error() {
    for (line, is_json) in [
        ("compare a b --format json", true),
        ("doctor --format=json", true),
        ("doctor --format text", false),
        ("assess . --format sarif", true),
        ("assess . --format json", true),
        ("assess .", false),
    ] {
        let matches = definition().get_matches_from(["vaultquake"].into_iter().chain(line.split(' ')));
        assert_eq!(help::output(&matches).is_json, is_json, "{line}");
    }
}
