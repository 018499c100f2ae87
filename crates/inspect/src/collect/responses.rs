//! Takes the facts out of the server's responses. A response that is null gives unknown facts.

use crate::intake::running::options::{Options, Section, quantity};
use crate::intake::running::{AuditRecord, Disk, NodeReport, Record, Shares, Size};
use serde_json::Value;
use std::path::PathBuf;
use vaultquake_model::{Autopilot, Product, Span};

/// These are always full, or hold nothing of a server.
const OTHER_DISKS: [&str; 5] = ["/boot", "/snap", "/dev", "/etc", "/run"];
/// A record cannot hold a longer duration.
const SECONDS_MAX: f64 = 3650.0 * 86_400.0;

pub fn text(value: &Value) -> Option<String> {
    value.as_str().filter(|text| !text.is_empty()).map(|text| text.replace(char::is_control, " "))
}

pub fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

/// In whole seconds. `None` for 0, which stands for a default.
pub fn span(value: &Value) -> Option<Span> {
    Some(Span::from_secs(quantity(value)?.min(SECONDS_MAX).ceil() as u64))
}

pub fn identity(health: &Value, seal: &Value, config: &Value) -> Record {
    // Older versions report the type of the recovery seal.
    let hides_seal = seal["recovery_seal"] == true && seal["type"] == "shamir";
    let configured = items(&config["seals"]).iter().find(|seal| seal["disabled"] != true);
    let count = |key: &str| u8::try_from(seal[key].as_u64()?).ok().filter(|count| *count > 0);
    Record {
        shares: count("n").zip(count("t")).map(|(total, threshold)| Shares { total, threshold }),
        name: text(&health["cluster_name"]).unwrap_or_else(|| "cluster".to_owned()),
        product: Product::from_health(health).map(|product| product.name().to_owned()),
        version: text(&health["version"]),
        storage: text(&seal["storage_type"]).or(text(&config["storage"]["type"])),
        seal: if hides_seal { configured.and_then(|seal| text(&seal["type"])) } else { text(&seal["type"]) },
        ..Record::default()
    }
}

pub fn node(name: &str, config: &Value, host: &Value) -> NodeReport {
    let raft = &config["storage"]["raft"];
    let store = text(&raft["path"]).map(PathBuf::from);
    NodeReport {
        node: name.to_owned(),
        options: if config.is_object() { Some(options(config)) } else { None },
        has_retry_join: if store.is_some() { Some(raft.get("retry_join").is_some()) } else { None },
        store,
        disks: items(&host["disk"]).iter().filter_map(disk).collect(),
    }
}

fn options(config: &Value) -> Options {
    let port = |address: &Value| Some(address.as_str()?.rsplit_once(':')?.1.to_owned());
    let listeners = items(&config["listeners"]).iter().filter(|listener| listener["type"] == "tcp");
    let for_clients = listeners.map(|listener| &listener["config"]).min_by_key(|listener| {
        let is_local = listener["address"].as_str().is_none_or(|address| address.starts_with("127."));
        (is_local, port(&listener["address"]) != port(&config["api_addr"]))
    });
    let bodies = [config, &config["storage"]["raft"], for_clients.unwrap_or(&Value::Null)];
    let all = Section::ALL
        .into_iter()
        .zip(bodies)
        .flat_map(|(section, body)| section.names().map(move |name| (name, &body[name])));
    all.filter(|(_, value)| quantity(value).is_some())
        .map(|(name, value)| (name.to_owned(), value.clone()))
        .collect()
}

fn disk(disk: &Value) -> Option<Disk> {
    let path = PathBuf::from(text(&disk["path"])?);
    let mib = |key: &str| Some((disk[key].as_f64()? / 1_048_576.0) as u32);
    let is_other = disk["fstype"] == "squashfs" || OTHER_DISKS.iter().any(|folder| path.starts_with(folder));
    if is_other {
        return None;
    }
    Some(Disk { path, used_mib: mib("used")?, free_mib: mib("free")? })
}

/// A prefix and the name of the host can precede the name.
pub fn gauges<'m>(metrics: &'m Value, name: &'m str) -> impl Iterator<Item = &'m Value> {
    items(&metrics["Gauges"])
        .iter()
        .filter(move |gauge| gauge["Name"].as_str().is_some_and(|gauge_name| gauge_name.ends_with(name)))
}

/// Only the leader's gauges count.
pub fn size(metrics: &Value) -> Size {
    let values = |name| gauges(metrics, name).filter_map(|gauge| Some(gauge["Value"].as_f64()? as u32));
    if values(".core.active").max() == Some(0) {
        return Size::default();
    }
    Size {
        leases: values(".expire.num_leases").max(),
        irrevocable_leases: values(".expire.num_irrevocable_leases").max(),
        entities: values(".identity.num_entities")
            .max()
            .or(values(".identity.entity.count").reduce(u32::saturating_add)),
        mounts: values(".mount_table.num_entries").reduce(u32::saturating_add),
    }
}

pub fn autopilot(data: &Value) -> Option<Autopilot> {
    Some(Autopilot {
        cleanup_dead_servers: Some(data["cleanup_dead_servers"].as_bool()?),
        dead_server_last_contact_threshold: span(&data["dead_server_last_contact_threshold"]),
        last_contact_threshold: span(&data["last_contact_threshold"]),
        max_trailing_logs: quantity(&data["max_trailing_logs"]).map(|count| count as u32),
        // The server accepts less only while it removes no node.
        min_quorum: quantity(&data["min_quorum"]).map(|count| count as u8).filter(|count| *count >= 3),
        server_stabilization_time: span(&data["server_stabilization_time"]),
    })
}

pub fn audit(data: &Value) -> Option<Vec<AuditRecord>> {
    let device = |device: &Value| {
        let file = text(&device["options"]["file_path"]).or(text(&device["options"]["path"]));
        Some(AuditRecord { kind: text(&device["type"])?, file: file.map(PathBuf::from) })
    };
    data.as_object()?.values().map(device).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_quantities_of_known_options_are_kept() {
        let raft = json!({ "path": "/a", "performance_multiplier": "2", "retry_join": "CANARY", "trailing_logs": "CANARY" });
        let listener = json!({ "type": "tcp", "config": { "tls_disable": "true", "pin": 1234 } });
        let report =
            node("a", &json!({ "storage": { "raft": raft }, "listeners": [listener] }), &Value::Null);
        assert_eq!(
            report.options.as_ref().unwrap().keys().collect::<Vec<_>>(),
            ["performance_multiplier", "tls_disable"]
        );
        assert!(!format!("{report:?}").contains("CANARY"));
    }

    #[test]
    fn the_status_of_the_seal_tells_the_shares() {
        let shares = |seal| identity(&Value::Null, &seal, &Value::Null).shares;
        assert_eq!(shares(json!({ "n": 5, "t": 3 })), Some(Shares { total: 5, threshold: 3 }));
        assert_eq!(shares(json!({ "n": 0, "t": 0 })), None);
    }

    #[test]
    fn a_standby_and_a_recovery_seal_tell_nothing() {
        let leases = |active| {
            let role = json!({ "Name": "vault.a.core.active", "Value": active });
            size(&json!({ "Gauges": [role, { "Name": "vault.a.expire.num_leases", "Value": 7 }] })).leases
        };
        assert_eq!([leases(1), leases(0)], [Some(7), None]);
        assert_eq!(
            identity(&Value::Null, &json!({ "type": "shamir", "recovery_seal": true }), &Value::Null).seal,
            None
        );
    }
}
