//! The options that scripts and Terraform give autopilot, and what they mean for nodes that are away or replaced.

use super::calendar::duration;
use super::setting::Setting;
use crate::operation_notes::Replacing;
use crate::shell::{Command, option};
use crate::terraform::Resource;
use crate::{Code, Event, FileRole, Finding, Harm, Operations, Place, Placed, Source};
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
    let words = command.after(&["autopilot", "set-config"]).or(command
        .after(&["sys/storage/raft/autopilot/configuration"])
        .filter(|_| command.has_any(&["write"])))?;
    let words = Vec::from_iter(words.iter().map(|word| word.replacen("--", "-", 1)));
    let given = |key: &str| match format!("-{}", key.replace('_', "-")) {
        flag if key == "cleanup_dead_servers" && words.contains(&flag) => Some("true".to_owned()),
        flag => option(&words, &flag).or(option(&words, key)).map(str::to_owned),
    };
    set(given, &command.place, operations)
}

pub(super) fn read_resource(resource: &Resource, operations: &mut Operations) -> Option<FileRole> {
    let given = |key: &str| {
        let of_provider = (key == "min_quorum").then(|| QUORUM_MIN.to_string());
        resource.values.get(key).map(|value| value.written()).or(of_provider)
    };
    set(given, &resource.place, operations)
}

/// `None` if a value is not known, or if the server would refuse it.
fn set(
    given: impl Fn(&str) -> Option<String>,
    place: &Place,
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
    operations.notes.autopilot = Some(Placed { value, place: place.clone() });
    Some(FileRole::Autopilot)
}

/// The marks of comments in the usual languages, and what ends each.
const COMMENTS: [(&str, &str); 5] = [("#", "\n"), ("//", "\n"), ("/*", "*/"), ("{#", "#}"), ("<#", "#>")];

/// A mark counts only at the start of a word and outside quotes, so `$#`, URLs and globs stay.
fn without_comments(text: &str) -> String {
    let (mut code, mut rest, mut quote) = (String::new(), text, None);
    while let Some(letter) = rest.chars().next() {
        let may_begin = quote.is_none() && !code.ends_with(|last: char| !last.is_whitespace() && last != ';');
        if let Some((_, end)) = COMMENTS.iter().find(|(mark, _)| may_begin && rest.starts_with(mark)) {
            rest = rest.split_once(end).or_else(|| rest.split_once('\n')).map_or("", |(_, after)| after);
            code.push('\n');
            continue;
        }
        match quote {
            Some(open) if letter == open || letter == '\n' => quote = None,
            None if matches!(letter, '"' | '\'') => quote = Some(letter),
            _ => {}
        }
        code.push(letter);
        rest = &rest[letter.len_utf8()..];
    }
    code
}

/// Programs in any language may remove voters, so a mention outside comments is enough to raise no alarm.
pub(super) fn note_mentions(source: &Source, operations: &mut Operations) {
    if !["remove", "cleanup"].iter().any(|word| source.text.contains(word)) {
        return;
    }
    let code = without_comments(&source.text);
    let has = |word: &str| code.contains(word) || code.contains(&word.replace('-', "_"));
    // Nobody tells a script which machine a group has replaced by itself.
    let needs_person = has("=${1:?") || has("remove-peer \"$1\"");
    operations.notes.mentions_removal |= has("remove-peer") && !needs_person || has("remove-raft-node");
    // The server ignores a stanza `autopilot` in its configuration.
    operations.notes.mentions_cleanup |= has("cleanup-dead-servers") && !code.contains("autopilot {");
}

impl Operations {
    /// What the running cluster reports, or else what the files set.
    pub fn autopilot(&self) -> Option<&Placed<Autopilot>> {
        self.notes.reported_autopilot.as_ref().or(self.notes.autopilot.as_ref())
    }

    /// The scaling group whose new machines have new ids and empty stores.
    pub fn replacing_group(&self) -> Option<&Place> {
        self.notes.replacing_group.as_ref().map(|group| &group.place)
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
        options
            .cleanup_dead_servers?
            .then_some(options.dead_server_last_contact_threshold.unwrap_or(DEAD_AFTER_DEFAULT))
    }
}

pub(super) fn finding(operations: &Operations, setting: &Setting) -> Option<Finding> {
    match &operations.notes.replacing_group {
        _ if setting.storage != "raft" || setting.nodes < QUORUM_MIN => None,
        Some(group) => replaced_nodes_vote(group, operations, setting.nodes),
        None => removes_stopped_node(operations, setting),
    }
}

fn replaced_nodes_vote(group: &Placed<Replacing>, operations: &Operations, nodes: u8) -> Option<Finding> {
    let options = operations.autopilot();
    let kept_voters = options.and_then(|options| options.value.min_quorum).unwrap_or(0);
    let cause = match operations.cleans_up_after() {
        _ if operations.may_remove_voters() => return None,
        Some(_) if kept_voters / 2 >= nodes - 1 => format!("`min_quorum` keeps {kept_voters} voters"),
        Some(_) if operations.cleanup_between_replacements().is_some() => return None,
        Some(wait) => format!("autopilot removes the old ones only after {wait}"),
        None => "no file removes the old ones".to_owned(),
    };
    let (harm, effect) = match group.value {
        Replacing::AllMachines => (
            Harm::NeedsPerson,
            "A new image or template costs the quorum, because the group replaces every machine",
        ),
        Replacing::FailedMachines => {
            (Harm::LessReserve, "Each machine that the group replaces leaves a dead voter")
        }
    };
    let what = format!("{effect}. New machines join as new voters, and {cause}.");
    let advice = "Run `operator raft remove-peer` for each machine that is gone, and replace the next one \
                  only when the new one votes.";
    let places = [group.place.clone()].into_iter().chain(options.map(|options| options.place.clone()));
    Some(
        Finding::of_harm(Code::ReplacedNodesVote, harm, what)
            .at(places)
            .advising(advice)
            .shown_by(Event::NodesReplaced),
    )
}

fn removes_stopped_node(operations: &Operations, setting: &Setting) -> Option<Finding> {
    let (Placed { value, place }, wait) = (operations.autopilot()?, operations.cleanup_during_maintenance()?);
    let what = format!(
        "Autopilot removes a node that is away for more than {wait}, and it must then be wiped to join \
         again."
    );
    let advice =
        "Set `min_quorum` to the number of nodes, so that one is removed only after another has joined.";
    (value.min_quorum? < setting.nodes).then(|| {
        Finding::of_harm(Code::AutopilotRemovesNode, Harm::LessReserve, what)
            .at([place.clone()])
            .advising(advice)
            .shown_by(Event::NodeAway)
    })
}
