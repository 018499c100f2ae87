//! Reads a bundle of `vault debug` or `bao debug`, packed or as a folder. Nothing is unpacked to a disk.

use crate::collect::responses::{self, gauges, items, text};
use crate::intake::running::{Member, Record, Size, Unknown};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

const STATUS: &str = "server_status.json";
const PARTS: [&str; 5] = ["index.json", STATUS, "config.json", "host_info.json", "metrics.json"];
const BLOCK_BYTES: u64 = 512;
const PART_MIB_MAX: u64 = 64;
const UNPACKED_BYTES_MAX: u64 = 4 << 30;

/// `None` if the path is no bundle.
pub fn read_bundle(path: &Path) -> Option<Result<Record>> {
    let is_packed =
        path.is_file() && [".tar.gz", ".tgz"].iter().any(|ending| path.to_string_lossy().ends_with(ending));
    if !is_packed && !path.join(STATUS).is_file() {
        return None;
    }
    // A snapshot can have such a name too, and begins with this file.
    let first = File::open(path).and_then(|file| next_entry(&mut flate2::read::GzDecoder::new(file)));
    if matches!(first, Ok(Some((name, _))) if name.ends_with("meta.json")) {
        return None;
    }
    let record = match read_parts(path) {
        Ok(parts) if parts[0]["vault_address"].is_null() && parts[1].is_null() => return None,
        parts => parts.and_then(record),
    };
    Some(
        record.explain(|error| {
            format!("{}: {error}; make the bundle again with `vault debug`", path.display())
        }),
    )
}

/// A part that is missing is null.
fn read_parts(path: &Path) -> Result<[Value; 5]> {
    let mut parts = <[Value; 5]>::default();
    let mut take = |index: usize, size: u64, file: &mut dyn Read| -> Result<()> {
        if size > PART_MIB_MAX << 20 {
            bail!("{} is larger than {PART_MIB_MAX} MiB, so it needs a shorter `-duration`", PARTS[index]);
        }
        parts[index] = serde_json::from_str(&std::io::read_to_string(file)?).context(PARTS[index])?;
        Ok(())
    };
    if path.is_dir() {
        for (index, part) in
            PARTS.iter().map(|name| path.join(name)).enumerate().filter(|(_, part)| part.is_file())
        {
            take(index, part.metadata()?.len(), &mut File::open(part)?)?;
        }
    } else {
        let mut archive = flate2::read::GzDecoder::new(File::open(path)?).take(UNPACKED_BYTES_MAX);
        while let Some((name, size)) =
            next_entry(&mut archive).map_err(|_| "it is no whole tar.gz file of up to 4 GiB")?
        {
            let mut blocks =
                archive.by_ref().take(size.min(UNPACKED_BYTES_MAX).next_multiple_of(BLOCK_BYTES));
            if let Some(index) = PARTS.iter().position(|part| name.ends_with(part)) {
                take(index, size, &mut blocks.by_ref().take(size))?;
            }
            std::io::copy(&mut blocks, &mut std::io::sink())?;
        }
    }
    Ok(parts)
}

/// OpenBao gives each folder a size without content, which `tar::Archive` would skip. An error may quote the
/// archive.
fn next_entry(archive: &mut impl Read) -> std::io::Result<Option<(PathBuf, u64)>> {
    let mut header = tar::Header::new_old();
    archive.read_exact(header.as_mut_bytes())?;
    if header.as_bytes().iter().all(|byte| *byte == 0) {
        return Ok(None);
    }
    Ok(Some((
        header.path()?.into_owned(),
        if header.entry_type().is_dir() { 0 } else { header.entry_size()? },
    )))
}

fn record([index, statuses, configs, hosts, metrics]: [Value; 5]) -> Result<Record> {
    let [status, config, host] =
        [&statuses, &configs, &hosts].map(|samples| items(samples).last().unwrap_or(&Value::Null));
    let Some(collected_at) = text(&status["timestamp"]).and_then(|time| time.parse().ok()) else {
        bail!("it lacks the target `server-status`");
    };
    let size = items(&metrics).iter().map(responses::size).fold(Size::default(), |old, new| Size {
        leases: new.leases.or(old.leases),
        irrevocable_leases: new.irrevocable_leases.or(old.irrevocable_leases),
        entities: new.entities.or(old.entities),
        mounts: new.mounts.or(old.mounts),
    });
    // The gauges do not say who votes, and Enterprise often has nodes that do not.
    let members = if status["health"]["enterprise"] == true { Vec::new() } else { members(items(&metrics)) };
    let lacking = [
        ("audit devices, roles, certificates, autopilot's options and which members vote", true),
        ("the members", members.is_empty()),
        ("the number of leases", size.leases.is_none()),
        ("the number of entities", size.entities.is_none()),
        ("the disks", host.is_null()),
    ];
    let unknown = |(what, _): (&str, bool)| Unknown {
        path: what.to_owned(),
        reason: "the bundle does not show that".to_owned(),
        can_be_known: true,
    };
    // The address may have a password.
    let address = text(&index["vault_address"]).and_then(|url| reqwest::Url::parse(&url).ok());
    let name = text(&host["host"]["hostname"]).unwrap_or_else(|| "the node".to_owned());
    Ok(Record {
        address: address.map_or_else(|| "the bundle".to_owned(), |url| url.origin().ascii_serialization()),
        collected_at,
        listed_by: if members.is_empty() { None } else { Some("sys/metrics".to_owned()) },
        members,
        size,
        nodes: vec![responses::node(&name, &config["config"], host)],
        unknown: lacking.into_iter().filter(|(_, lacks)| *lacks).map(unknown).collect(),
        ..responses::identity(&status["health"], &status["seal"], &config["config"])
    })
}

/// A member is dead or alive only if all samples agree.
fn members(samples: &[Value]) -> Vec<Member> {
    let mut health = BTreeMap::new();
    for gauge in samples.iter().flat_map(|metrics| gauges(metrics, ".autopilot.node.healthy")) {
        let is_healthy = gauge["Value"].as_f64() == Some(1.0);
        let id = text(&gauge["Labels"]["node_id"]).unwrap_or_default();
        health.entry(id).or_insert(Some(is_healthy)).take_if(|earlier| *earlier != is_healthy);
    }
    health
        .into_iter()
        .map(|(id, is_alive)| Member { id, votes: true, is_alive, version: None, address: None })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_with_a_size_hides_no_file() {
        let file = tempfile::NamedTempFile::with_suffix(".tar.gz").unwrap();
        let mut archive = tar::Builder::new(flate2::write::GzEncoder::new(&file, Default::default()));
        let status = r#"[{ "timestamp": "2026-01-01T00:00:00Z", "seal": { "type": "transit" } }]"#;
        for (name, kind, text) in
            [("a", tar::EntryType::Directory, ""), (STATUS, tar::EntryType::Regular, status)]
        {
            let mut header = tar::Header::new_ustar();
            header.set_entry_type(kind);
            header.set_size(status.len() as u64);
            archive.append_data(&mut header, name, text.as_bytes()).unwrap();
        }
        drop(archive);
        assert_eq!(read_bundle(file.path()).unwrap().unwrap().seal.unwrap(), "transit");
    }

    #[test]
    fn a_damaged_bundle_is_refused_and_another_folder_is_none() {
        let folder = tempfile::tempdir().unwrap();
        assert!(read_bundle(folder.path()).is_none());
        for (text, expected) in [("[{", "server_status.json: EOF"), ("[]", "lacks the target")] {
            std::fs::write(folder.path().join(STATUS), text).unwrap();
            assert!(read_bundle(folder.path()).unwrap().unwrap_err().to_string().contains(expected));
        }
    }
}
