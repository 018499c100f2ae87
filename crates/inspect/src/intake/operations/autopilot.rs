//! The options that scripts and Terraform give autopilot, and what they mean for nodes that are away or
//! replaced.

use super::calendar::duration;
use crate::intake::operation_notes::Replacing;
use crate::intake::shell::{Command, option};
use crate::intake::terraform::Resource;
use crate::intake::{FileRole, Located, Operations, Source, SourceLocation};
use crate::rules::details::Membership;
use vaultquake_model::{Autopilot, Span};

const DEAD_AFTER_DEFAULT: Span = Span::from_secs(86_400);
/// The server refuses less.
const DEAD_AFTER_MIN: Span = Span::from_secs(60);
const QUORUM_MIN: u8 = 3;
/// A reboot or a repair can take this long.
const MAINTENANCE: Span = Span::from_secs(600);
/// A group replaces a machine sooner than this.
const REPLACEMENT: Span = Span::from_secs(3_600);

pub(super) fn read_command(command: &Command, operations: &mut Operations) -> Option<FileRole> {
    let words = match command.after(&["autopilot", "set-config"]) {
        None if command.has_any(&["write"]) => command.after(&["sys/storage/raft/autopilot/configuration"]),
        words => words,
    }?;
    let words: Vec<_> = words.iter().map(|word| word.replacen("--", "-", 1)).collect();
    let given = |key: &str| match format!("-{}", key.replace('_', "-")) {
        flag if key == "cleanup_dead_servers" && words.contains(&flag) => Some("true".to_owned()),
        flag => option(&words, &flag).or(option(&words, key)).map(str::to_owned),
    };
    set(given, &command.location, operations)
}

pub(super) fn read_resource(resource: &Resource, operations: &mut Operations) -> Option<FileRole> {
    let given = |key: &str| {
        let of_provider = if key == "min_quorum" { Some(QUORUM_MIN.to_string()) } else { None };
        resource.values.get(key).map(|value| value.written()).or(of_provider)
    };
    set(given, &resource.location, operations)
}

/// `None` if a value is not known, or if the server would refuse it.
fn set(
    given: impl Fn(&str) -> Option<String>,
    location: &SourceLocation,
    operations: &mut Operations,
) -> Option<FileRole> {
    let mut value = operations.notes.autopilot.clone().map(|earlier| earlier.value).unwrap_or_default();
    if let Some(text) = given("cleanup_dead_servers") {
        value.cleanup_dead_servers = Some(text.parse().ok()?);
    }
    if let Some(text) = given("min_quorum") {
        value.min_quorum = Some(text.parse().ok()?).filter(|voters| *voters >= QUORUM_MIN);
    }
    if let Some(text) = given("max_trailing_logs") {
        value.max_trailing_logs = Some(text.parse().ok()?).filter(|entries| *entries > 0);
    }
    for (key, time, least) in [
        ("dead_server_last_contact_threshold", &mut value.dead_server_last_contact_threshold, DEAD_AFTER_MIN),
        ("last_contact_threshold", &mut value.last_contact_threshold, Span::from_secs(1)),
        ("server_stabilization_time", &mut value.server_stabilization_time, Span::from_secs(1)),
    ] {
        if let Some(text) = given(key) {
            *time = Some(duration(&text).filter(|time| *time >= least)?);
        }
    }
    if value == Autopilot::default() || value.cleanup_dead_servers == Some(true) && value.min_quorum.is_none()
    {
        return None;
    }
    operations.notes.autopilot = Some(Located { value, location: location.clone() });
    Some(FileRole::Autopilot)
}

/// Programs in any language may remove voters, so a mention outside comments is enough to raise no alarm.
pub(super) fn note_mentions(source: &Source, operations: &mut Operations) {
    let code = source.code_if_it_has(&["remove", "cleanup"]);
    let has = |word: &str| code.contains(word) || code.contains(&word.replace('-', "_"));
    // Nobody tells a script which machine a group has replaced by itself.
    let needs_person = has("=${1:?") || has("remove-peer \"$1\"");
    operations.notes.mentions_removal |= has("remove-peer") && !needs_person || has("remove-raft-node");
    // The server ignores a stanza `autopilot` in its configuration.
    operations.notes.mentions_cleanup |= has("cleanup-dead-servers") && !code.contains("autopilot {");
}

impl Operations {
    /// What the running cluster reports, or else what the files set.
    pub fn autopilot(&self) -> Option<&Located<Autopilot>> {
        self.notes.reported_autopilot.as_ref().or(self.notes.autopilot.as_ref())
    }

    /// The scaling group whose new machines have new ids and empty stores.
    pub fn replacing_group(&self) -> Option<&SourceLocation> {
        self.notes.replacing_group.as_ref().map(|group| &group.location)
    }

    pub fn replaces_all_machines(&self) -> bool {
        self.notes.replacing_group.as_ref().is_some_and(|group| group.value == Replacing::AllMachines)
    }

    /// Whether a program that was not followed may remove dead voters.
    pub fn may_remove_voters(&self) -> bool {
        self.notes.mentions_removal || self.notes.mentions_cleanup && self.autopilot().is_none()
    }

    /// Autopilot's wait, if it can end before the group replaces the next machine.
    pub fn cleanup_between_replacements(&self) -> Option<Span> {
        self.cleans_up_after().filter(|wait| *wait < REPLACEMENT || !self.replaces_all_machines())
    }

    /// Autopilot's wait, if it can end while a node is only rebooted or repaired.
    pub fn cleanup_during_maintenance(&self) -> Option<Span> {
        self.cleans_up_after().filter(|wait| *wait <= MAINTENANCE && self.replacing_group().is_none())
    }

    /// The time after which autopilot removes a silent voter, if it does.
    fn cleans_up_after(&self) -> Option<Span> {
        let options = &self.autopilot()?.value;
        if !options.cleanup_dead_servers? {
            return None;
        }
        Some(options.dead_server_last_contact_threshold.unwrap_or(DEAD_AFTER_DEFAULT))
    }
}

pub(super) fn membership(operations: &Operations) -> Membership {
    Membership {
        group: operations.notes.replacing_group.clone(),
        autopilot: operations.autopilot().map(|options| options.location.clone()),
        min_quorum: operations.autopilot().and_then(|options| options.value.min_quorum),
        cleans_up_after: operations.cleans_up_after(),
        cleans_up_between_replacements: operations.cleanup_between_replacements().is_some(),
        cleans_up_during_maintenance: operations.cleanup_during_maintenance().is_some(),
        may_remove_voters: operations.may_remove_voters(),
    }
}
