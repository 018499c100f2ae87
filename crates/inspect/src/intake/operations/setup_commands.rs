//! The commands of a setup whose harm comes much later: `operator init`, options of engines, and a token
//! reviewer that expires.

use super::backup_file::copies;
use crate::intake::platform::{self, ENGINES};
use crate::intake::shell::{Command, option};
use crate::intake::{Located, Operations, SourceLocation};
use crate::rules::details::{Initialisation, Kept, Property};

pub(super) fn initialises(command: &Command) -> bool {
    command.after(&["operator", "init"]).is_some() && !command.mentions("-status")
}

pub(super) fn read(all: &[Command], Operations { notes, details, .. }: &mut Operations) {
    // A restore replaces the keys, and a script for Compose is seldom that of production.
    let counts = |init: &&Command| {
        !init.mentions("compose") && !init.later(all).iter().any(|command| command.has_any(&["restore"]))
    };
    if let Some(init) = all.iter().find(|command| initialises(command)).filter(counts) {
        let value = Initialisation { has_spare_share: has_spare_share(init), kept: kept(init, all) };
        notes.recovery.initialisations.push(Located { value, location: init.location.clone() });
    }
    for write in all
        .iter()
        .filter(|command| command.arguments_of(&["vault", "bao"]).is_some() && command.has_any(&["write"]))
    {
        let options = write.words.iter().filter_map(|word| word.split_once('='));
        details.observations.extend(
            options
                .filter_map(|(key, value)| platform::observation_of(&ENGINES, key, value, &write.location)),
        );
    }
    details.saw(Property::ExpiringReviewerToken, expiring_reviewer(all));
}

fn has_spare_share(init: &Command) -> Option<bool> {
    let words: Vec<_> = init.words.iter().map(|word| word.replacen("--", "-", 1)).collect();
    let number = |flags: [&str; 3], default: u8| {
        flags.iter().find_map(|flag| option(&words, flag)).map_or(Some(default), |text| text.parse().ok())
    };
    let shares = number(["-recovery-shares", "-key-shares", "-n"], 5)?;
    Some(shares > number(["-recovery-threshold", "-key-threshold", "-t"], 3)?)
}

fn kept(init: &Command, all: &[Command]) -> Option<Kept> {
    let later = init.later(all);
    let passes_on =
        |command: &Command| copies(command) || matches!(command.program(), "gpg" | "age" | "sops" | "op");
    let has_shares = |command: &&Command| {
        ["unseal", "recovery", "-init", "init."].iter().any(|word| command.mentions(word))
    };
    let is_removed = |file: &String| {
        all.iter()
            .any(|command| matches!(command.program(), "rm" | "shred" | "trap") && command.mentions(file))
    };
    let stores = |words: &[&str]| {
        init.output.as_ref().is_none_or(is_removed)
            && later.iter().filter(has_shares).any(|command| command.after(words).is_some())
    };
    let uses_cloud = later.iter().any(|command| matches!(command.program(), "aws" | "gcloud" | "az"));
    if init.mentions("pgp-keys") || uses_cloud || later.iter().any(passes_on) {
        None
    } else if stores(&["create", "secret"]) {
        Some(Kept::InKubernetesSecret)
    } else if stores(&["kv", "put"]) {
        Some(Kept::InTheClusterItself)
    } else {
        let is_of_node = ["/etc/vault", "/opt/vault", "/vault/", "/etc/openbao", "/opt/openbao", "/openbao/"];
        let file = init.output.as_ref()?;
        if is_of_node.iter().any(|folder| file.starts_with(folder)) { Some(Kept::OnNode) } else { None }
    }
}

fn expiring_reviewer(all: &[Command]) -> Option<SourceLocation> {
    let write = all
        .iter()
        .find(|command| option(&command.words, "token_reviewer_jwt").is_some_and(|jwt| !jwt.is_empty()))?;
    let is_bound = |command: &Command| {
        command.mentions("serviceaccount/token") || command.after(&["create", "token"]).is_some()
    };
    let mut earlier = all[..all.len() - write.later(all).len()].iter().rev();
    let source = earlier.find(|command| is_bound(command) || command.after(&["get", "secret"]).is_some())?;
    if is_bound(source) { Some(write.location.clone()) } else { None }
}
