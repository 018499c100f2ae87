//! One step of a timeline, before it is checked. The keys of faults come from the list of all kinds. The doc
//! comments of the options become their descriptions in the JSON Schema.

use super::shared_keys::{OneOf, keys_of, visit_as_text};
use crate::schema_values::{BandwidthText, BytesText, DurationText, RateText, ShareText};
use crate::spanned::Spanned;
use crate::yaml::Text;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Deserialize;
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer, StrDeserializer};
use serde::de::{self, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::{Value, json};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::LazyLock;
use vaultquake_model::{FaultKind, NodeIds, Target};

#[derive(Debug)]
pub(crate) struct RawStep {
    pub options: RawOptions,
    /// In the order of the kinds. A valid step has exactly one.
    pub faults: Vec<RawFault>,
}

#[derive(Debug)]
pub(crate) struct RawFault {
    pub kind: FaultKind,
    pub aim: Spanned<RawAim>,
}

#[derive(Debug)]
pub(crate) enum RawAim {
    Word(String),
    /// Several targets at once.
    List(Vec<Text>),
    /// For each node, the nodes that it cannot hear.
    Map(BTreeMap<String, Vec<Text>>),
}

impl RawStep {
    /// Every key that a step may have.
    pub fn keys() -> &'static [&'static str] {
        static KEYS: LazyLock<Vec<&'static str>> = LazyLock::new(|| {
            keys_of::<RawOptions>()
                .iter()
                .copied()
                .chain(FaultKind::CATALOGUE.iter().copied().map(FaultKind::name))
                .collect()
        });
        &KEYS
    }

    /// The target of this kind of fault, if the step has it.
    pub fn aim(&self, kind: FaultKind) -> Option<&Spanned<RawAim>> {
        self.faults.iter().find(|fault| fault.kind == kind).map(|fault| &fault.aim)
    }

    /// The targets that are this word, of faults that support it.
    pub fn aims_at(&self, word: &str) -> impl Iterator<Item = &Spanned<RawAim>> {
        let fits =
            move |fault: &&RawFault| fault.kind.aims().words.contains(&word) && fault.aim.value.is(word);
        self.faults.iter().filter(fits).map(|fault| &fault.aim)
    }
}

impl RawAim {
    pub fn is(&self, word: &str) -> bool {
        matches!(self, RawAim::Word(own) if own == word)
    }
}

/// The keys of a step beside its fault.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawOptions {
    /// Time of the injection, counted from the end of the steady phase.
    #[schemars(with = "DurationText")]
    pub at: Text,
    /// Maximum random delay that is added to `at`. The run's seed determines it.
    #[schemars(with = "Option<DurationText>")]
    pub jitter: Option<Text>,
    /// For `storm`: number of leases or logins.
    #[schemars(with = "Option<u32>", range(min = 1, max = 20000))]
    pub count: Option<Text>,
    /// For `upgrade` and `downgrade` of a leader: with `stop` it hands over leadership as it stops, with `step-down` before
    /// it stops. Defaults to `stop`.
    #[schemars(extend("enum" = ["stop", "step-down"]))]
    pub hand_over: Option<Text>,
    /// For `each` and `when`: how long the recovered cluster is left alone before a node is disturbed. During this time every
    /// node must serve every request.
    #[schemars(with = "Option<DurationText>")]
    pub rest: Option<Text>,
    /// For `slow-disk`: how many writes reach the disk, such as `20/s`. With `0/s` it hangs.
    #[schemars(with = "Option<RateText>")]
    pub writes: Option<Text>,
    /// For `limit-cpu`: number of CPU cores, from 0.01 to 64.
    #[schemars(with = "Option<f64>", range(min = 0.01, max = 64))]
    pub cpus: Option<Text>,
    /// For `limit-memory`: the limit, at least 6MiB. No container starts with less.
    #[schemars(with = "Option<BytesText>")]
    pub memory: Option<Text>,
    /// For `clock`: how far it is set ahead, or back if negative: `5m`, `-5m`.
    pub by: Option<Text>,
    /// For faults that cut the network: `peers` cuts nodes off from each other, and clients still reach all of them;
    /// `clients` cuts clients off from the node; `both` does both. For `isolate`, `storage` cuts the node off from
    /// PostgreSQL or Consul. Defaults to `peers`.
    #[schemars(extend("enum" = ["peers", "clients", "both", "storage"]))]
    pub between: Option<Text>,
    /// For faults that cut the network: `black-hole` drops all traffic silently, `reject` resets and refuses connections.
    /// Defaults to `black-hole`.
    #[schemars(extend("enum" = ["black-hole", "reject"]))]
    pub how: Option<Text>,
    /// For faults that cut the network: the link flaps with this period, at least 2s. It is cut for half of each period and
    /// healed for the other half, until `heal_after`.
    #[schemars(with = "Option<DurationText>")]
    pub flap: Option<Text>,
    /// For `degrade`: additional delay in each direction, at most 10s.
    #[schemars(with = "Option<DurationText>")]
    pub delay: Option<Text>,
    /// For `degrade`: random variation of `delay`, up to this much more or less.
    #[schemars(with = "Option<DurationText>")]
    pub spread: Option<Text>,
    /// For `degrade`: share of packets that are lost in each direction.
    #[schemars(with = "Option<ShareText>")]
    pub loss: Option<Text>,
    /// For `degrade`: bandwidth of each link in each direction.
    #[schemars(with = "Option<BandwidthText>")]
    pub bandwidth: Option<Text>,
    /// Time from the injection of the fault until it is healed. Without it, the nodes of `kill` and `stop` stay down for good.
    #[schemars(with = "Option<DurationText>")]
    pub heal_after: Option<Text>,
    /// Delays the fault until the previous faults are over and the cluster is `whole` (every voter is healthy) or `led` (it
    /// has a leader). By default the fault does not wait.
    #[schemars(extend("enum" = ["led", "whole"]))]
    pub when: Option<Text>,
    /// Total number of injections. Defaults to 1.
    #[schemars(with = "Option<u8>", range(min = 1, max = 100))]
    pub times: Option<Text>,
    /// Time from the start of one injection to the start of the next; required when `times` is more than 1.
    #[schemars(with = "Option<DurationText>")]
    pub every: Option<Text>,
    /// For `storm: leases`: all leases expire this long after the storm starts; without it they are revoked once all exist.
    /// For `expire`: the time to live that is tested, in whole seconds, at most 5m. A `renewed-token` may live three times
    /// as long, a `periodic-token` is renewed for three times as long, and credentials for a limited number of uses are used
    /// up within it.
    #[schemars(with = "Option<DurationText>")]
    pub ttl: Option<Text>,
    /// For `corrupt`: the node's data, its Raft log, or a snapshot of the leader that is then restored. Defaults to `vault.db`.
    #[schemars(extend("enum" = ["vault.db", "raft.db", "snapshot"]))]
    pub file: Option<Text>,
    /// For `corrupt`: a bit that the seed chooses is flipped, or the file is cut short. Defaults to `flip-bit`.
    #[schemars(extend("enum" = ["flip-bit", "truncate"]))]
    pub damage: Option<Text>,
    /// For `corrupt`: with `never`, the node keeps its flipped bit for the rest of the run. Defaults to `rejoin`.
    #[schemars(extend("enum" = ["rejoin", "never"]))]
    pub repair: Option<Text>,
    /// For `step-down`: the follower that must lead afterwards, such as `n2`. Its rivals are paused for a moment.
    /// For `migrate-seal`: `shamir`, a new `transit`, `awskms` or `static` seal, or `original` for the one that the run began with.
    pub to: Option<Text>,
    /// For `expire-certificate`: a valid certificate is already in the node's files, and only the heal sends SIGHUP.
    #[serde(default)]
    #[schemars(with = "Option<bool>")]
    pub renewed_on_disk: Option<Spanned<bool>>,
    /// For `force-restore`: `false` unseals the nodes without restarting them first. Defaults to `true`.
    pub restart_sealed: Option<Spanned<bool>>,
    /// For `force-restore`: `true` leaves the cluster of the snapshot running, within reach of the nodes. Defaults to `false`.
    pub source_runs: Option<Spanned<bool>>,
    /// For `kill: leader`: `true` heals as soon as another node has acknowledged a write, and after `heal_after` at the latest.
    /// It has no effect while alerts are watched, or a load goes through a service.
    pub heal_on_failover: Option<Spanned<bool>>,
    /// For `join`: the node runs the version of `--from` (`old`) or of `--to` (`new`). For `stop` of `leader` or `follower`: it
    /// hits a node of this version, if need be one with the other role.
    #[schemars(extend("enum" = ["old", "new"]))]
    pub version: Option<Text>,
    /// For `upgrade`, `downgrade` and `restart` behind HAProxy: `wait` leaves the node down until the health check has taken it
    /// out, `drain` takes it out first, and `cheapest` tries what your file allows before the load. Defaults to `ignore`.
    #[schemars(extend("enum" = ["ignore", "wait", "drain", "cheapest"]))]
    pub balancer: Option<Text>,
    /// With applications: the fault waits until one of them renews or replaces a lease or a token, and hits that request. With
    /// `start`, they are ended before the fault and started during it. Later steps wait until the cluster is whole.
    #[schemars(extend("enum" = ["lease-renewal", "token-renewal", "start"]))]
    pub aim: Option<Text>,
}

impl<'de> Deserialize<'de> for RawStep {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct StepVisitor;

        impl<'de> Visitor<'de> for StepVisitor {
            type Value = RawStep;

            fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
                f.write_str("a mapping such as `{ at: 0s, kill: leader, heal_after: 15s }`")
            }

            fn visit_map<A: MapAccess<'de>>(self, keys: A) -> Result<RawStep, A::Error> {
                let mut faults = Vec::new();
                let sorter = Sorter { keys, faults: &mut faults };
                let mut options = RawOptions::deserialize(MapAccessDeserializer::new(sorter))?;
                if let [RawFault { kind: kind @ FaultKind::SlowDisk, .. }] = &mut faults[..]
                    && options.writes.take_if(|writes| writes.value == "0/s").is_some()
                {
                    *kind = FaultKind::HangDisk;
                }
                faults.sort_by_key(|fault| fault.kind);
                Ok(RawStep { options, faults })
            }
        }

        deserializer.deserialize_struct("step", &[], StepVisitor)
    }
}

/// Passes the options on and keeps the faults.
struct Sorter<'f, A> {
    keys: A,
    faults: &'f mut Vec<RawFault>,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Sorter<'_, A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        while let Some(key) = self.keys.next_key_seed(OneOf(RawStep::keys()))? {
            let Some(kind) = FaultKind::CATALOGUE.iter().copied().find(|kind| kind.name() == key) else {
                return seed.deserialize(StrDeserializer::<A::Error>::new(key)).map(Some);
            };
            if let Some(aim) = aim(&mut self.keys, kind)? {
                self.faults.push(RawFault { kind, aim });
            }
        }
        Ok(None)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.keys.next_value_seed(seed)
    }
}

/// The target after the key of a fault. `None` if there is none, which counts as a missing key.
fn aim<'de, A: MapAccess<'de>>(keys: &mut A, kind: FaultKind) -> Result<Option<Spanned<RawAim>>, A::Error> {
    Ok(match kind.aims().nodes {
        NodeIds::Map => keys.next_value::<Option<_>>()?.map(|map| placed(map, RawAim::Map)),
        NodeIds::Several => keys.next_value()?,
        NodeIds::No | NodeIds::One => keys.next_value::<Option<_>>()?.map(|word| placed(word, RawAim::Word)),
    })
}

/// Reads a word or a list.
impl<'de> Deserialize<'de> for RawAim {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct AimVisitor;

        impl<'de> Visitor<'de> for AimVisitor {
            type Value = RawAim;

            fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
                f.write_str("a target such as `leader`, or a list such as `[leader, follower]`")
            }

            fn visit_str<E: de::Error>(self, word: &str) -> Result<RawAim, E> {
                Ok(RawAim::Word(word.to_owned()))
            }

            // Numbers and `true` are read as text, so that the message can name the possible targets.
            visit_as_text!(visit_bool(bool), visit_u64(u64), visit_i64(i64), visit_f64(f64));

            fn visit_seq<A: SeqAccess<'de>>(self, items: A) -> Result<RawAim, A::Error> {
                Vec::<Text>::deserialize(SeqAccessDeserializer::new(items)).map(RawAim::List)
            }
        }

        deserializer.deserialize_any(AimVisitor)
    }
}

fn placed<T>(read: Spanned<T>, aim: fn(T) -> RawAim) -> Spanned<RawAim> {
    Spanned::new(aim(read.value), read.referenced)
}

impl JsonSchema for RawStep {
    fn schema_name() -> Cow<'static, str> {
        "step".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut schema = RawOptions::json_schema(generator);
        let about = "One fault. The key is the kind of the fault and the value is its target, such as \
                     `kill: leader`. Each step has exactly one kind.";
        schema.insert("description".to_owned(), about.into());
        if let Some(Value::Object(properties)) = schema.get_mut("properties") {
            let faults = FaultKind::CATALOGUE
                .iter()
                .copied()
                .map(|kind| (kind.name().to_owned(), property(generator, kind)));
            properties.extend(faults);
        }
        schema
    }
}

/// The schema of the target of a fault. Kinds with the same targets share a definition.
fn property(generator: &mut SchemaGenerator, kind: FaultKind) -> Value {
    let aims = kind.aims();
    let mut definition = match aims.nodes {
        NodeIds::No => json!({ "enum": aims.words }),
        NodeIds::One => one_of(aims.words),
        NodeIds::Several => {
            let several = json!({ "type": "array", "minItems": 1, "items": one_of(&Target::LISTED) });
            json!({ "anyOf": [one_of(aims.words), several] })
        }
        NodeIds::Map => {
            return json!({
                "type": ["object", "null"],
                "additionalProperties": { "type": "array", "items": { "type": "string" } },
                "default": null,
                "description": kind.description(),
            });
        }
    };
    definition["description"] = aims.description.into();
    generator.definitions_mut().insert(aims.name.to_owned(), definition);
    let definition = format!("#/$defs/{}", aims.name);
    json!({
        "anyOf": [{ "$ref": definition }, { "type": "null" }],
        "default": null,
        "description": kind.description(),
    })
}

/// One of these words, or a node.
fn one_of(words: &[&str]) -> Value {
    json!({ "type": "string", "pattern": format!("^({}|n[1-9][0-9]*)$", words.join("|")) })
}
