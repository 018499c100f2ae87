//! Keeps the audit files of the copied cluster short. In the sandbox they are in memory, and a server whose
//! audit devices cannot write refuses every request.

use serde_json::Value;
use std::fs::{self, OpenOptions};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Cluster;

const LOOK_EVERY: Duration = Duration::from_secs(1);
const BYTES_MAX: u64 = 64 << 20;

/// Empties long files from now on, until the program ends. Nobody reads them.
pub async fn keep_audit_short(operator: &Client, cluster: &dyn Cluster) {
    let Ok(devices) = operator.get("sys/audit").await else { return };
    let named = files_of(&devices.body["data"]);
    let mut files = named.clone();
    for host in cluster.nodes().iter().filter_map(|node| cluster.host(&node.id)) {
        files.extend(named.iter().map(|file| host.files.outside(file)));
    }
    tokio::spawn(async move {
        loop {
            tokio::time::sleep(LOOK_EVERY).await;
            // A device that cannot be emptied is only a little more likely to fail.
            files.iter().for_each(|file| drop(shorten(file)));
        }
    });
}

fn files_of(devices: &Value) -> Vec<PathBuf> {
    let devices = devices.as_object().into_iter().flatten().filter(|(_, device)| device["type"] == "file");
    let paths = devices.filter_map(|(_, device)| device["options"]["file_path"].as_str());
    paths.filter(|path| path.starts_with('/')).map(PathBuf::from).collect()
}

/// Servers append to the file, so they go on at its new end. Touches only what is in the memory of the
/// sandbox, never a file of the machine.
fn shorten(file: &Path) -> io::Result<()> {
    let about = fs::symlink_metadata(file)?;
    let root = fs::metadata("/")?;
    if about.is_file() && about.dev() == root.dev() && about.len() > BYTES_MAX {
        OpenOptions::new().write(true).open(file)?.set_len(0)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_devices_that_write_files_are_kept_short() {
        let devices = json!({
            "file/": { "type": "file", "options": { "file_path": "/var/log/audit.log" } },
            "out/": { "type": "file", "options": { "file_path": "stdout" } },
            "system/": { "type": "syslog", "options": {} },
        });
        assert_eq!(files_of(&devices), [PathBuf::from("/var/log/audit.log")]);
        assert!(files_of(&Value::Null).is_empty());
    }
}
