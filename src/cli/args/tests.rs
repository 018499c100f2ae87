//! Command lines that must stay valid.

use super::*;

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

/// Together they contain every command, option and value of commit 6fb018e.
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
    compare before after --anyway --json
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
