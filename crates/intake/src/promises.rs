//! Reads the file with what no other file says: the SLO, the RTO, the RPO, and how often things happen.

use crate::{AuditDevice, Event, Place, Placed, Promises};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use vaultquake_configcheck::nearest;
use vaultquake_model::input::{InputError, line_and_message, read_text};
use vaultquake_model::{Product, Span, Version};

const KEYS: [&str; 11] = [
    "kind",
    "slo",
    "failover",
    "rto",
    "rpo",
    "time_to_respond",
    "events_per_month",
    "server",
    "nodes",
    "audit",
    "backup_every",
];
const DEVICES: [&str; 4] = ["file", "stdout", "socket", "syslog"];
const NODES_MAX: u64 = 99;

/// What a team promises for a deployment, and facts that override its other files. Every key is optional.
#[derive(Deserialize, JsonSchema)]
#[schemars(title = "Vaultquake deployment", deny_unknown_fields)]
struct RawPromises {
    /// Marks the file. It may be left out if there is an `slo`.
    #[schemars(with = "Option<String>", extend("const" = "deployment"))]
    kind: Option<Value>,
    /// The promised availability in percent, such as `99.95` or `"99.95 %"`.
    #[schemars(extend("type" = ["number", "string"]))]
    slo: Option<Value>,
    /// The longest outage that one event may cause, such as `30s`.
    #[schemars(with = "Option<String>")]
    failover: Option<Value>,
    /// The longest time for a restore from the backup, such as `1h`.
    #[schemars(with = "Option<String>")]
    rto: Option<Value>,
    /// The longest time of which the writes may be lost, such as `6h`.
    #[schemars(with = "Option<String>")]
    rpo: Option<Value>,
    /// From a page until a person has repaired what does not recover by itself, such as `15m`.
    #[schemars(with = "Option<String>")]
    time_to_respond: Option<Value>,
    /// How often each kind of event happens in a month. Fractions are allowed.
    #[schemars(with = "Option<BTreeMap<Event, f64>>")]
    events_per_month: Option<Value>,
    /// The product and its version, such as `vault@1.21.4`.
    #[schemars(with = "Option<String>")]
    server: Option<Value>,
    /// The number of servers.
    #[schemars(with = "Option<u8>", range(min = 1, max = NODES_MAX))]
    nodes: Option<Value>,
    /// The type of each audit device.
    #[schemars(with = "Option<Vec<String>>", extend("items" = { "enum": DEVICES }))]
    audit: Option<Value>,
    /// The longest time between two backups, such as `6h`.
    #[schemars(with = "Option<String>")]
    backup_every: Option<Value>,
}

/// The promises of a team, and the facts that override its other files.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PromisesFile {
    pub promises: Promises,
    /// With its version, if the file has one.
    pub server: Option<(Product, Option<String>)>,
    pub nodes: Option<Placed<u8>>,
    pub audit: Option<Vec<Placed<AuditDevice>>>,
    pub backup_every: Option<Placed<Span>>,
}

impl PromisesFile {
    /// Takes from `shared` what this file does not say.
    pub(crate) fn or(self, shared: Self) -> Self {
        let (own, mut other) = (self.promises, shared.promises);
        other.events_per_month.extend(own.events_per_month);
        Self {
            promises: Promises {
                slo_percent: own.slo_percent.or(other.slo_percent),
                failover: own.failover.or(other.failover),
                rto: own.rto.or(other.rto),
                rpo: own.rpo.or(other.rpo),
                time_to_respond: own.time_to_respond.or(other.time_to_respond),
                events_per_month: other.events_per_month,
            },
            server: self.server.or(shared.server),
            nodes: self.nodes.or(shared.nodes),
            audit: self.audit.or(shared.audit),
            backup_every: self.backup_every.or(shared.backup_every),
        }
    }
}

pub fn promises_schema() -> Value {
    schemars::schema_for!(RawPromises).into()
}

/// Whether the text is meant as such a file, even if it has errors or misspelt keys.
pub fn is_promises_file(text: &str) -> bool {
    let text = text.trim_start_matches('\u{feff}');
    if !["slo", "rto", "rpo", "deployment"].iter().any(|word| text.contains(word)) {
        return false;
    }
    let word =
        |text: &str| text.split('#').next().unwrap_or_default().trim().trim_matches(['"', '\'']).into();
    let by_line = || {
        let lines = text.lines().filter(|line| !line.starts_with([' ', '\t', '#', '-']));
        lines.filter_map(|it| it.split_once(':')).map(|it| (word(it.0), Value::String(word(it.1)))).collect()
    };
    let in_braces = text.trim_start().starts_with('{').then(|| serde_saphyr::from_str(text).ok());
    let keys: Map<String, Value> = in_braces.flatten().unwrap_or_else(by_line);
    keys.get("kind").is_some_and(|kind| kind == "deployment")
        || ["slo", "rto", "rpo"].iter().any(|key| keys.contains_key(*key))
            && keys.keys().all(|key| nearest(key, KEYS).is_some())
}

/// # Errors
/// The file cannot be read, or it has an unknown key or a bad value.
pub fn read_promises(path: &Path) -> Result<PromisesFile, InputError> {
    from_text(path, &read_text(path)?)
}

pub(crate) fn from_text(path: &Path, text: &str) -> Result<PromisesFile, InputError> {
    let file = File { path, text };
    let keys: Map<String, Value> = serde_saphyr::from_str(text).map_err(|error| {
        let (line, why) = line_and_message(error);
        InputError::at(path, line as usize, format!("this is not valid YAML: {why}; write `key: value`"))
    })?;
    if let Some(unknown) = keys.keys().find(|key| !KEYS.contains(&key.as_str())) {
        return Err(file.error(unknown, unknown_word("key", unknown, &KEYS)));
    }
    let raw = RawPromises::deserialize(Value::Object(keys))
        .map_err(|why| InputError::new(path, why.to_string()))?;
    if raw.kind.is_some_and(|kind| kind != "deployment") {
        return Err(file.error("kind", "this is another kind of file; write `kind: deployment`"));
    }
    let span = |key, value: Option<Value>| value.map(|value| file.span(key, &value)).transpose();
    Ok(PromisesFile {
        promises: Promises {
            slo_percent: raw.slo.map(|value| file.slo(&value)).transpose()?,
            failover: span("failover", raw.failover)?,
            rto: span("rto", raw.rto)?,
            rpo: span("rpo", raw.rpo)?,
            time_to_respond: span("time_to_respond", raw.time_to_respond)?,
            events_per_month: raw
                .events_per_month
                .map(|it| file.events(&it))
                .transpose()?
                .unwrap_or_default(),
        },
        server: raw.server.map(|value| file.server(&value)).transpose()?,
        nodes: raw.nodes.map(|value| file.nodes(&value)).transpose()?,
        audit: raw.audit.map(|value| file.audit(&value)).transpose()?,
        backup_every: span("backup_every", raw.backup_every)?.map(|it| file.placed("backup_every", it)),
    })
}

struct File<'f> {
    path: &'f Path,
    text: &'f str,
}

impl File<'_> {
    fn line(&self, key: &str) -> usize {
        let has_key = |line: &str| {
            let mut pairs = line.split('#').next().unwrap_or_default().split([',', '{']);
            pairs.any(|it| it.split_once(':').is_some_and(|it| it.0.trim().trim_matches(['"', '\'']) == key))
        };
        self.text.lines().position(has_key).map_or(1, |index| index + 1)
    }

    fn error(&self, key: &str, why: impl Into<String>) -> InputError {
        InputError::at(self.path, self.line(key), why)
    }

    fn placed<T>(&self, key: &str, value: T) -> Placed<T> {
        Placed { value, place: Place { file: self.path.to_owned(), line: self.line(key) } }
    }

    fn slo(&self, value: &Value) -> Result<f64, InputError> {
        let percent = written(value).trim_end_matches('%').trim().parse().ok();
        // 0.9995 is meant as a ratio, and as a percentage it would be met by any deployment.
        percent.filter(|it| *it > 1.0 && *it < 100.0).ok_or_else(|| {
            self.error(
                "slo",
                "`slo` must be a percentage above 1 and below 100; write for example `slo: 99.95`",
            )
        })
    }

    fn span(&self, key: &str, value: &Value) -> Result<Span, InputError> {
        let text = if value == 0 { "0s".to_owned() } else { written(value) };
        text.parse().map_err(|why| self.error(key, format!("`{key}`: {why}")))
    }

    fn events(&self, value: &Value) -> Result<BTreeMap<Event, f64>, InputError> {
        let form = "`events_per_month` must have an event and a number on each line; write for example \
                    `leader-lost: 2` below it";
        let rates = value.as_object().ok_or_else(|| self.error("events_per_month", form))?;
        let read = |(name, rate): (&String, &Value)| {
            let event = Event::ALL.into_iter().find(|event| event.name() == name);
            let unknown = || self.error(name, unknown_word("event", name, &Event::ALL.map(Event::name)));
            let event = event.ok_or_else(unknown)?;
            let bad =
                || self.error(name, format!("`{name}` needs a number from 0; 0.25 is once in four months"));
            let rate = rate.as_f64().or_else(|| rate.as_str()?.trim().parse().ok());
            Ok((event, rate.filter(|rate| rate.is_finite() && *rate >= 0.0).ok_or_else(bad)?))
        };
        rates.iter().map(read).collect()
    }

    fn server(&self, value: &Value) -> Result<(Product, Option<String>), InputError> {
        let text = written(value);
        let (name, version) = text.split_once('@').map_or((text.as_str(), None), |it| (it.0, Some(it.1)));
        let product = Product::ALL.into_iter().find(|product| product.name().eq_ignore_ascii_case(name));
        let product = product.filter(|_| version.is_none_or(|version| Version::parse(version).is_some()));
        let form = "`server` must be `vault` or `openbao`, with or without a version; write for example \
                    `server: vault@1.21.4`";
        let version = version.map(|version| version.trim_start_matches('v').to_owned());
        Ok((product.ok_or_else(|| self.error("server", form))?, version))
    }

    fn nodes(&self, value: &Value) -> Result<Placed<u8>, InputError> {
        let nodes = written(value).parse::<u64>().ok().filter(|nodes| (1..=NODES_MAX).contains(nodes));
        let bad =
            || self.error("nodes", format!("`nodes` must be the number of servers, from 1 to {NODES_MAX}"));
        Ok(self.placed("nodes", nodes.ok_or_else(bad)? as u8))
    }

    fn audit(&self, value: &Value) -> Result<Vec<Placed<AuditDevice>>, InputError> {
        let read = |(index, device): (usize, &Value)| {
            let device = match written(device).as_str() {
                // The file names no folders, so two files are not claimed to share a disk.
                "file" => AuditDevice::File(PathBuf::from(format!("audit-{}", index + 1))),
                "stdout" => AuditDevice::Stdout,
                "socket" => AuditDevice::Socket,
                "syslog" => AuditDevice::Syslog,
                other => return Err(self.error("audit", unknown_word("audit device", other, &DEVICES))),
            };
            Ok(self.placed("audit", device))
        };
        value
            .as_array()
            .map_or(std::slice::from_ref(value), Vec::as_slice)
            .iter()
            .enumerate()
            .map(read)
            .collect()
    }
}

fn written(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), |text| text.trim().to_owned())
}

fn unknown_word(what: &str, word: &str, known: &[&'static str]) -> String {
    let is_name = word.len() <= 24 && word.chars().all(|c| c.is_ascii_alphabetic() || "_- ".contains(c));
    let named = if is_name { format!("the {what} `{word}`") } else { format!("this {what}") };
    match nearest(word, known.iter().copied()) {
        Some(near) => format!("{named} is unknown; did you mean `{near}`?"),
        None => format!("{named} is unknown; write one of {}", known.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<PromisesFile, InputError> {
        from_text(Path::new("vaultquake.yaml"), text)
    }

    #[test]
    fn every_key_is_read() {
        let text = "kind: deployment\nslo: 99.95 %\nfailover: 30s\nrto: 1h\nrpo: 0\ntime_to_respond: 15m\n\
                    events_per_month:\n  leader-lost: 2\n  power-loss: 0.1\nserver: vault@1.21.4\nnodes: 5\n\
                    audit: [file, socket]\nbackup_every: 6h\n";
        let file = read(text).unwrap();
        assert_eq!(file.promises.slo_percent, Some(99.95));
        assert_eq!(file.promises.rpo, Some(Span::from_secs(0)));
        assert_eq!(file.promises.events_per_month[&Event::PowerLoss], 0.1);
        assert_eq!(file.server, Some((Product::Vault, Some("1.21.4".into()))));
        assert_eq!(file.nodes.map(|it| (it.value, it.place.line)), Some((5, 11)));
        assert_eq!(file.audit.unwrap()[1].value, AuditDevice::Socket);
        assert_eq!(promises_schema()["properties"].as_object().unwrap().len(), KEYS.len());
    }

    #[test]
    fn errors_have_the_line_and_a_way_out() {
        for (text, part) in [
            ("slo: 99.9\nfailovr: 3s", ":2: the key `failovr` is unknown; did you mean `failover`?"),
            ("kind: Deployment\nslo: 99", ":1: this is another kind of file"),
            ("slo: 0.999", ":1: `slo` must be a percentage"),
            ("slo: 99.9\nrto: 5", ":2: `rto`: `5` is not a duration"),
            (
                "slo: 99.9\nevents_per_month:\n  leader_lost: 1",
                ":3: the event `leader_lost` is unknown; did you",
            ),
            ("slo: 99.9\nevents_per_month:\n  partition: -1", ":3: `partition` needs a number"),
            ("slo: 99.9\nserver: consul", ":2: `server` must be"),
            ("slo: 99.9\nnodes: 0", ":2: `nodes` must be"),
            ("slo: 99.9\naudit: [sockt]", "did you mean `socket`?"),
            ("slo: [99.9\n", "not valid YAML"),
        ] {
            assert!(is_promises_file(text), "{text}");
            let message = read(text).unwrap_err().to_string();
            assert!(message.contains(part), "{message}");
        }
    }

    #[test]
    fn other_files_are_not_taken_for_one() {
        assert!(
            is_promises_file("kind: deployment # ours\nanything: 1") && is_promises_file("{ \"slo\": 99.9 }")
        );
        for text in ["kind: Deployment\nname: deployment", "slo: 99\nservice: shop", "nodes: 3 # slo", ""] {
            assert!(!is_promises_file(text), "{text}");
        }
    }
}
