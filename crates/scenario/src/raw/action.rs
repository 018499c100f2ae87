//! The raw form of a timeline, whose entries are faults and actions. The keys of an entry say which of the
//! two it is.

use super::shared_keys::{OneOf, keys_of};
use super::step::RawStep;
use crate::schema_values::*;
use crate::spanned::Spanned;
use crate::yaml::Text;
use schemars::JsonSchema;
use serde::Deserialize;
use serde::de::value::{MapAccessDeserializer, StrDeserializer, StringDeserializer};
use serde::de::{DeserializeSeed, Deserializer, MapAccess, Visitor};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::LazyLock;

/// The entries of a timeline, each kind in the order of the file.
#[derive(Debug, Deserialize)]
#[serde(from = "Vec<Spanned<RawEntry>>")]
pub(crate) struct RawTimeline {
    pub faults: Vec<Spanned<RawStep>>,
    pub actions: Vec<Spanned<RawAction>>,
}

impl From<Vec<Spanned<RawEntry>>> for RawTimeline {
    fn from(entries: Vec<Spanned<RawEntry>>) -> Self {
        let mut faults = Vec::new();
        let mut actions = Vec::new();
        for Spanned { value, referenced } in entries {
            match value {
                RawEntry::Fault(fault) => faults.push(Spanned::new(*fault, referenced)),
                RawEntry::Action(action) => actions.push(Spanned::new(*action, referenced)),
            }
        }
        Self { faults, actions }
    }
}

/// A fault, or an action of an operator.
#[derive(Debug, JsonSchema)]
#[schemars(untagged)]
#[schemars(rename = "timeline-entry")]
pub(crate) enum RawEntry {
    Fault(Box<RawStep>),
    Action(Box<RawAction>),
}

/// One action: a request, a command, a snapshot or a policy. It is no fault, so nothing is healed. In paths, names,
/// data and rules, `{mount}` (the mount of the load's secrets), `{prefix}` (the beginning of the run's own names on an
/// attached cluster, otherwise empty) and `{tenant}` (the tenant as which actions are done) are replaced.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping such as `{ at: 0s, write: sys/mounts/old, data: { type: kv }, as: operator }`"
)]
#[schemars(rename = "action")]
pub(crate) struct RawAction {
    /// Time of the action, counted from the end of the steady phase. Actions are done one after the other: it starts
    /// later if the one before it is not over.
    #[schemars(with = "DurationText")]
    pub at: Text,
    /// Writes `data` to this path of the API, such as `sys/mounts/old`.
    pub write: Option<Text>,
    /// For `write`: the body of the request.
    #[serde(default)]
    #[schemars(with = "Option<BTreeMap<String, Value>>")]
    pub data: Option<Spanned<Value>>,
    /// Deletes this path.
    pub delete: Option<Text>,
    /// Reads this path. The body of the answer is not kept.
    pub read: Option<Text>,
    /// Lists this path.
    pub list: Option<Text>,
    /// Runs a program with these arguments, without a shell. `{server}` is the program of the server. Address, token
    /// and certificates are in the environment, as for the workload `program`. It must exit with code 0.
    #[serde(default)]
    #[schemars(length(min = 1))]
    pub run: Option<Spanned<Vec<Text>>>,
    /// For `run`: time after which it is stopped, together with everything that it started. At most 1m; defaults to
    /// 10s. For `write`, `read`, `list` and `delete`: how long the response may take, 10s by default.
    #[schemars(with = "Option<DurationText>")]
    pub timeout: Option<Text>,
    /// Declares that the action disturbs the cluster on purpose. From its start until this long after its end, requests may
    /// fail, the leader may change and nodes may go down. Without it, these fail the run.
    #[schemars(with = "Option<DurationText>")]
    pub disrupts: Option<Text>,
    /// Takes a snapshot of the cluster and gives it this name.
    #[schemars(with = "Option<NameText>")]
    pub snapshot: Option<Text>,
    /// Restores the snapshot with this name into the running cluster.
    #[schemars(with = "Option<NameText>")]
    pub restore: Option<Text>,
    /// Creates or replaces the policy with this name; see `rules`.
    pub policy: Option<Text>,
    /// For `policy`: its rules, in the language of the server.
    pub rules: Option<Text>,
    /// `change` writes every setting that Vaultquake knows and changes it, `check` reads all of them on every node,
    /// and `remove` removes them. See `settings-kept`.
    #[schemars(extend("enum" = ["change", "check", "remove"]))]
    pub settings: Option<Text>,
    /// Node that receives the request: `leader`, `follower`, or a node id such as n2. Defaults to `leader`.
    #[schemars(extend("pattern" = "^(leader|follower|n[1-9][0-9]*)$"))]
    pub node: Option<Text>,
    /// Whose token is used: `tenant` or `operator`. Defaults to `tenant`.
    #[serde(rename = "as")]
    #[schemars(extend("enum" = ["tenant", "operator"]))]
    pub actor: Option<Text>,
    /// Expected status of the answer, such as 403. By default any success will do.
    #[schemars(with = "Option<u16>", range(min = 100, max = 599))]
    pub status: Option<Text>,
    /// Repeats the action for this long until it succeeds. By default it is done once. For `settings`: how long a node
    /// may take to learn of a change; defaults to 5s.
    #[schemars(with = "Option<DurationText>")]
    pub within: Option<Text>,
}

/// The only key of both faults and actions.
const AT: &str = "at";

impl<'de> Deserialize<'de> for RawEntry {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_struct("entry", &[], EntryVisitor)
    }
}

struct EntryVisitor;

impl<'de> Visitor<'de> for EntryVisitor {
    type Value = RawEntry;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("a mapping such as `{ at: 0s, kill: leader, heal_after: 15s }`")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<RawEntry, A::Error> {
        static KEYS: LazyLock<Vec<&'static str>> = LazyLock::new(|| {
            let of_actions = keys_of::<RawAction>().iter().filter(|key| **key != AT);
            RawStep::keys().iter().chain(of_actions).copied().collect()
        });
        let mut at: Option<Text> = None;
        let key = loop {
            match map.next_key_seed(OneOf(&KEYS))? {
                Some(AT) => at = Some(map.next_value()?),
                other => break other,
            }
        };
        let again = at.as_ref().map(|at| at.value.clone());
        let resumed = MapAccessDeserializer::new(Resumed { at: again, value: None, key, rest: map });
        if key.is_some_and(|key| keys_of::<RawAction>().contains(&key)) {
            let mut action = RawAction::deserialize(resumed)?;
            if let Some(at) = at {
                action.at = at;
            }
            return Ok(RawEntry::Action(Box::new(action)));
        }
        let mut fault = RawStep::deserialize(resumed)?;
        if let Some(at) = at {
            fault.options.at = at;
        }
        Ok(RawEntry::Fault(Box::new(fault)))
    }
}

/// The rest of a mapping, after what was already read from it.
struct Resumed<A> {
    /// The value of `at`, if that key was read.
    at: Option<String>,
    /// The value that comes next, if it was already read.
    value: Option<String>,
    /// The last key that was read. Its value is still in `rest`.
    key: Option<&'static str>,
    rest: A,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Resumed<A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        if let Some(at) = self.at.take() {
            self.value = Some(at);
            return seed.deserialize(StrDeserializer::<A::Error>::new(AT)).map(Some);
        }
        match self.key.take() {
            Some(key) => seed.deserialize(StrDeserializer::<A::Error>::new(key)).map(Some),
            None => self.rest.next_key_seed(seed),
        }
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        match self.value.take() {
            Some(text) => seed.deserialize(StringDeserializer::new(text)),
            None => self.rest.next_value_seed(seed),
        }
    }
}
