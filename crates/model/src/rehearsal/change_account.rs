//! What a change wrote to the store, edit by edit, and what each edit means for the clients.

use crate::rehearsal::ClientName;
use crate::{Account, Effect, Gate, Verdict};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Each entry of the store that the change touched belongs to an edit.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ChangeFacts {
    /// The number of entries that were added, written or removed.
    pub entries: u64,
    pub edits: Vec<Edit>,
    /// The days that the audit logs cover, without their long gaps.
    pub logged_days: u64,
}

/// One thing that the operator did, such as removing a role.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Edit {
    /// Where the API has it. An entry of `--accept` names it by this.
    pub path: String,
    pub title: Phrase,
    /// Its keys in the store.
    pub entries: Vec<String>,
    pub settings: Vec<SettingChange>,
    /// An edit without any is undecided.
    pub impacts: Vec<Impact>,
    /// The policies whose rules somebody loses or gains by it.
    pub policies: BTreeSet<(Effect, String)>,
    /// The other edits that decide how wide its grant is, such as that of a policy which it hands out.
    pub parts: Vec<Described>,
    /// It is among the parts of another edit.
    pub is_part: bool,
    /// The roles by which somebody can log in to use its grant.
    pub logins: Vec<Described>,
    /// It changes both who is in a group and what the group gives.
    pub is_compound: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Described {
    pub title: Phrase,
    pub settings: Vec<SettingChange>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct SettingChange {
    pub name: String,
    pub before: SettingValue,
    pub after: SettingValue,
}

#[derive(Clone, Debug, PartialEq)]
pub enum SettingValue {
    Unset,
    /// It may be a secret.
    Withheld,
    /// A statement or document that may contain a secret. It is never shown, and only serves to recognise the
    /// fingerprints in stored accept files that cover it.
    Concealed(String),
    /// A number, a duration or a switch.
    Plain(String),
    /// It may contain names of the cluster.
    Text(String),
}

#[derive(Clone, Debug, PartialEq)]
pub struct Impact {
    pub kind: ImpactKind,
    /// The proof, the harm, or what is unknown. A sentence without its full stop.
    pub reason: Phrase,
    /// The setting that it follows from, if it is only one.
    pub setting: Option<String>,
    /// Who is concerned, and how often the audit logs show it.
    pub clients: Vec<(ClientName, u64)>,
    /// A request whose response differs because of the edit says the same better, and replaces it.
    pub is_fallback: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ImpactKind {
    /// Requests try it, so it is harmless unless a response differs.
    Tried,
    /// The store or the log speaks for it, but no request tries it.
    Inferred,
    Lost,
    Gained,
    /// Somebody may lose or gain access.
    Undecided,
    /// Nobody loses access, but somebody may gain some.
    MayGain,
    /// The audit logs show no use of what it takes away.
    Unused,
}

impl Impact {
    pub fn new(kind: ImpactKind, reason: impl Into<Phrase>) -> Self {
        Self { kind, reason: reason.into(), setting: None, clients: Vec::new(), is_fallback: false }
    }

    pub fn for_setting(self, name: &str) -> Self {
        Self { setting: Some(name.to_owned()), ..self }
    }

    pub fn concerning(self, clients: Vec<(ClientName, u64)>) -> Self {
        Self { clients, ..self }
    }

    pub fn fallback(self) -> Self {
        Self { is_fallback: true, ..self }
    }
}

/// Our words with names of the cluster in them, kept apart so that a report can hide the names.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Phrase(Vec<PhrasePart>);

#[derive(Clone, Debug, PartialEq)]
enum PhrasePart {
    Words(String),
    Name(String),
}

impl Phrase {
    /// Each `%` in `text` stands for the next of the names.
    pub fn new(text: &str, names: &[&str]) -> Self {
        let mut names = names.iter().map(|name| PhrasePart::Name((*name).to_owned()));
        let parts =
            text.split('%').flat_map(|words| [Some(PhrasePart::Words(words.to_owned())), names.next()]);
        Self(parts.flatten().collect())
    }

    pub fn joined(phrases: impl IntoIterator<Item = Self>, separator: &str) -> Self {
        let parts =
            phrases.into_iter().flat_map(|phrase| [vec![PhrasePart::Words(separator.to_owned())], phrase.0]);
        Self(parts.skip(1).flatten().collect())
    }

    pub fn text(&self, shown: &dyn Fn(&str) -> String) -> String {
        let text = |part: &PhrasePart| match part {
            PhrasePart::Words(text) => text.clone(),
            PhrasePart::Name(name) => shown(name),
        };
        self.0.iter().map(text).collect()
    }
}

impl<T: AsRef<str>> From<T> for Phrase {
    fn from(text: T) -> Self {
        Self(vec![PhrasePart::Words(text.as_ref().to_owned())])
    }
}

/// In the largest unit that leaves no rest, such as `65 s`, `90 min` or `32 d`.
pub fn describe_lifetime(seconds: u64) -> String {
    let mut units = [(86_400, "d"), (3_600, "h"), (60, "min")].into_iter();
    let (length, unit) =
        units.find(|(unit, _)| seconds > 60 && seconds.is_multiple_of(*unit)).unwrap_or((1, "s"));
    format!("{} {unit}", seconds / length)
}

/// The account of a change in `copy.json`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ChangeReport {
    pub entries: u64,
    /// The account of the edits. An accepted one counts as harmless.
    pub account: Account,
    /// The harmful ones first, then the undecided.
    pub edits: Vec<EditRow>,
    #[serde(default)]
    pub fail_on: Gate,
    #[serde(flatten)]
    pub lists: ChangeLists,
}

/// All that nobody has accepted, whatever the gate is. An edit can be in several lists.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ChangeLists {
    pub breaks: Vec<Consequence>,
    pub gains: Vec<Consequence>,
    pub undecided: Vec<Consequence>,
}

impl ChangeLists {
    pub fn all(&self) -> impl Iterator<Item = &Consequence> {
        self.breaks.iter().chain(&self.gains).chain(&self.undecided)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Consequence {
    /// The path of the edit; `None` if no single edit explains it.
    pub path: Option<String>,
    /// The text of its finding.
    pub what: String,
    pub clients: BTreeSet<String>,
    /// The other edits that decide how wide a grant is, with their settings.
    pub parts: Vec<String>,
    /// Who can log in to use a grant.
    pub logins: Vec<String>,
    pub advice: String,
    pub may_break: bool,
    /// Whether the gate stops it.
    pub fails: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EditRow {
    pub path: String,
    pub title: String,
    /// As without `--fail-on`.
    pub verdict: Verdict,
    /// The lists that have it, or else `accepted`, `part of a grant`, `unused`, `not tried` or `harmless`.
    #[serde(default)]
    pub outcome: String,
    pub reason: String,
    /// Each with its old and new value.
    pub settings: Vec<String>,
    /// Its first keys in the store.
    pub entries: Vec<String>,
    pub entries_left_out: u64,
    /// The operator's reason for accepting it.
    pub accepted: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_names_of_a_phrase_are_replaced() {
        let left = Phrase::new("% left the group %", &["50%", "payments"]);
        let both = Phrase::joined([left, "it is empty".into()], "; ");
        assert_eq!(both.text(&str::to_owned), "50% left the group payments; it is empty");
        assert_eq!(both.text(&|_| "…".to_owned()), "… left the group …; it is empty");
    }

    #[test]
    fn a_lifetime_is_never_rounded() {
        assert_eq!(
            [0, 60, 65, 5_400, 2_764_800].map(describe_lifetime),
            ["0 s", "60 s", "65 s", "90 min", "32 d"]
        );
    }
}
