//! The user's files with stand-ins spliced in. Everything else stays as it was written, on the same line.

use super::host::{CERTIFICATE, CONTROL_ADDRESS, FOLDER, Host, KEY, Start};
use super::stand_ins::{self, API_ADDR, CLUSTER_ADDR, Edit, STORE, StandIns};
use crate::configcheck::checked::{ConfigLocation, Uncertainty};
use crate::configcheck::options::{Section, is_of_every_storage};
use crate::configcheck::stanza::{Config, Setting, Stanza};
use crate::{ConfigText, Form};
use serde_json::json;
use std::ops::Range;
use std::path::Path;

/// Stanzas that are left out as a whole, because they make the server contact something.
const OF_SERVICES: [&str; 4] = ["seal", "service_registration", "audit", "plugin"];
const LOCAL_STORAGE: [&str; 8] = [
    "raft",
    "file",
    "pebbledb",
    "inmem",
    "inmem_ha",
    "file_transactional",
    "inmem_transactional",
    "inmem_transactional_ha",
];

/// A setting that the server is tried with.
pub struct Item<'c> {
    pub stanza: &'c Stanza<'c>,
    pub setting: Setting<'c>,
    pub tried: Edit,
    pub uncertainty: Option<Uncertainty>,
    neutral: Edit,
}

#[derive(Clone)]
struct Splice<'c> {
    path: &'c Path,
    span: Range<usize>,
    text: String,
}

pub struct Plan<'c> {
    pub items: Vec<Item<'c>>,
    /// The stanzas that are replaced or left out as a whole.
    pub replaced: Vec<(ConfigLocation<'c>, &'static str)>,
    texts: &'c [ConfigText],
    /// What every start has.
    splices: Vec<Splice<'c>>,
    base: Start,
}

impl<'c> Plan<'c> {
    pub fn new(config: &'c Config<'c>, texts: &'c [ConfigText], host: &dyn Host) -> Self {
        let mut items = Vec::new();
        let mut replaced = Vec::new();
        let mut splices = Vec::new();
        let mut stand_ins = StandIns::new(host);
        for stanza in &config.stanzas {
            let is_remote_storage =
                stanza.name.ends_with("storage") && !LOCAL_STORAGE.iter().any(|kind| stanza.is(kind));
            if is_remote_storage || OF_SERVICES.contains(&stanza.name) {
                replaced.push((stanza.at, stanza.name));
            }
            if OF_SERVICES.contains(&stanza.name) {
                continue;
            }
            splices.extend(of_stanza(config, stanza, is_remote_storage));
            for setting in config.values(stanza) {
                if !is_remote_storage || is_of_every_storage(setting.key) {
                    let (tried, uncertainty) = stand_ins.choose(config, stanza, setting, items.len());
                    let neutral = stand_ins::neutral(stanza, setting, items.len());
                    items.push(Item { stanza, setting, tried, uncertainty, neutral });
                }
            }
        }
        // It decides whether the other options of a listener count, so it must not be the last to come back.
        items.sort_by_key(|item| !item.setting.key.eq_ignore_ascii_case("tls_disable"));
        let listener = format!("listener \"tcp\" {{ address = \"{CONTROL_ADDRESS}\", tls_disable = true }}");
        let in_json = format!(
            "\"listener\": {}",
            json!({ "tcp": { "address": CONTROL_ADDRESS, "tls_disable": true } })
        );
        splices.extend(config.all("").filter_map(|top| append(top, &listener, &in_json)).last());
        let base = Start { variables: variables(config), shown: stand_ins.shown, ..Start::default() };
        Self { items, replaced, texts, splices, base }
    }

    /// A start with the first `kept` items as they are tried, and with neutral values for the others.
    pub fn start(&self, kept: usize, unseals: bool) -> Start {
        let of_item = |(index, item): (usize, &Item<'c>)| {
            let path = item.setting.at.path;
            let written = item.setting.written;
            match if index < kept { &item.tried } else { &item.neutral } {
                Edit::Keep => None,
                Edit::LeaveOut => {
                    Some(Splice { path, span: written.key_span.clone(), text: left_out(index) })
                }
                Edit::Replace(value) => {
                    Some(Splice { path, span: written.value_span.clone(), text: value.to_string() })
                }
            }
        };
        let mut splices: Vec<_> =
            self.items.iter().enumerate().filter_map(of_item).chain(self.splices.clone()).collect();
        splices.sort_by_key(|splice| std::cmp::Reverse(splice.span.start));
        let file = |(index, file): (usize, &ConfigText)| {
            let mut text = file.text.clone();
            for Splice { span, text: new, .. } in splices.iter().filter(|splice| splice.path == file.path) {
                let line_ends = "\n".repeat(text[span.clone()].matches('\n').count());
                text.replace_range(span.clone(), &format!("{new}{line_ends}"));
            }
            (path_in_sandbox(index), text)
        };
        Start { files: self.texts.iter().enumerate().map(file).collect(), unseals, ..self.base.clone() }
    }
}

/// A start that has nothing of the user's.
pub fn minimal_start() -> Start {
    let text = format!(
        "disable_mlock = true\nstorage \"inmem\" {{}}\nlistener \"tcp\" {{ address = \"{CONTROL_ADDRESS}\", \
         tls_disable = true }}\n"
    );
    Start { files: vec![(path_in_sandbox(0), text)], unseals: true, ..Start::default() }
}

pub fn path_in_sandbox(index: usize) -> String {
    format!("{FOLDER}/{index}.hcl")
}

/// Vault refuses a key that is assigned twice.
fn left_out(number: usize) -> String {
    format!("\"left_out_{number}\"")
}

fn of_stanza<'c>(config: &Config, stanza: &Stanza<'c>, is_remote_storage: bool) -> Vec<Splice<'c>> {
    let path = stanza.at.path;
    let add = |key: &str, value: &str| {
        let is_missing = stanza.get(key).is_none();
        if !is_missing {
            return None;
        }
        append(stanza, &format!("{key} = \"{value}\""), &format!("\"{key}\": \"{value}\""))
    };
    match (stanza.section, stanza.label) {
        (Section::Top, _) => {
            let is_replaced =
                |key: &str| OF_SERVICES.iter().any(|name| key == *name && config.last(name).is_some());
            let keys = stanza
                .settings()
                .filter(|it| is_replaced(&it.written.name()))
                .map(|it| it.written.key_span.clone());
            let values = config.values(stanza);
            let keys = keys.filter(|span| values.iter().all(|value| value.written.key_span != *span));
            keys.map(|span| Splice { path, text: left_out(10_000 + span.start), span }).collect()
        }
        (_, Some(label)) if is_remote_storage => {
            let elects = stanza.name == "ha_storage"
                || config.last("ha_storage").is_none()
                    && (["consul", "zookeeper"].iter().any(|kind| stanza.is(kind))
                        || stanza.is_on("ha_enabled") == Some(true));
            let text = if elects { "\"inmem_ha\"" } else { "\"inmem\"" };
            vec![Splice { path, span: label.key_span.clone(), text: text.to_owned() }]
        }
        (Section::Raft, _) => add("performance_multiplier", "1").into_iter().collect::<Vec<_>>(),
        // Without a certificate, OpenBao would order one by ACME.
        (Section::Listener, _) if !config.release.is_vault() && stanza.get("tls_cert_file").is_none() => {
            [add("tls_cert_file", CERTIFICATE), add("tls_key_file", KEY)].into_iter().flatten().collect()
        }
        _ => Vec::new(),
    }
}

/// Adds an attribute after the last one of a stanza.
fn append<'c>(stanza: &Stanza<'c>, in_hcl: &str, in_json: &str) -> Option<Splice<'c>> {
    let last = stanza.settings().last()?.written;
    let text = if last.form == Form::Json { format!(", {in_json}") } else { format!(" {in_hcl} ") };
    Some(Splice { path: stanza.at.path, span: last.value_span.end..last.value_span.end, text })
}

/// The sandbox may not lock memory, and what the files leave out may be in the environment of the real
/// server.
fn variables(config: &Config) -> Vec<(String, String)> {
    let raft = config.raft();
    let variables = [
        ("DISABLE_MLOCK", "true", true),
        ("API_ADDR", API_ADDR, config.get("api_addr").is_none()),
        ("CLUSTER_ADDR", CLUSTER_ADDR, raft.is_some() && config.get("cluster_addr").is_none()),
        ("RAFT_PATH", STORE, raft.is_some_and(|raft| raft.get("path").is_none())),
    ];
    let set = variables.into_iter().filter(|(.., is_set)| *is_set);
    set.map(|(name, value, _)| (config.release.variable(name), value.to_owned())).collect()
}
