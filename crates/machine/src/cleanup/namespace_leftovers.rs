//! Removes the namespace in which a rehearsal has installed a chart. Only one with the run's label is found.

use serde::{Deserialize, Serialize};
use std::process::{Command, Stdio};
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::RunFolder;

/// In the private folder.
const RECORD: &str = "namespace.json";

#[derive(Serialize, Deserialize)]
pub struct OwnedNamespace {
    pub context: String,
    pub run_id: String,
}

impl OwnedNamespace {
    /// Its value is the id of the run.
    pub const LABEL: &str = "vaultquake.run";

    /// To be called before the namespace is created.
    pub fn expect(&self, folder: &RunFolder) -> Result<()> {
        Ok(folder.write_secret(RECORD, &serde_json::to_vec(self)?).map(drop)?)
    }

    /// Returns the names of the namespaces that it has removed.
    pub fn remove(folder: &RunFolder) -> Result<Vec<String>> {
        let path = folder.private().join(RECORD);
        let Ok(json) = std::fs::read(&path) else { return Ok(Vec::new()) };
        let owned: Self = serde_json::from_slice(&json)?;
        let label = format!("{}={}", Self::LABEL, owned.run_id);
        let names =
            owned.kubectl(&["get", "namespaces", "-l", &label, "-o", "jsonpath={.items[*].metadata.name}"]);
        let names = names.context(&format!("a namespace with the label {label} may be left"))?;
        for name in &names {
            owned.remove_one(name).context(&format!("parts of the namespace {name} may be left"))?;
        }
        std::fs::remove_file(path)?;
        Ok(names)
    }

    /// The namespace is deleted even if an earlier part fails.
    fn remove_one(&self, name: &str) -> Result<()> {
        let released = self.release_volumes(name);
        let uninstalled = self.uninstall(name);
        self.kubectl(&["delete", "namespace", name, "--timeout=3m"])?;
        released.context("its volumes").and(uninstalled.context("the objects of its release"))
    }

    /// A storage class can keep a volume with the restored data after its claim is gone.
    fn release_volumes(&self, name: &str) -> Result<()> {
        let claims =
            ["get", "persistentvolumeclaims", "-n", name, "-o", "jsonpath={.items[*].spec.volumeName}"];
        let policy = r#"{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}"#;
        let delete =
            |volume: &String| self.kubectl(&["patch", "persistentvolume", volume, "-p", policy]).map(drop);
        self.kubectl(&claims)?.iter().try_for_each(delete)
    }

    /// A release also has objects outside its namespace.
    fn uninstall(&self, name: &str) -> Result<()> {
        let helm = |arguments: &[&str]| {
            words(Command::new("helm").args(["--kube-context", &self.context, "-n", name]).args(arguments))
        };
        let releases = helm(&["list", "--short", "--deployed", "--failed", "--pending", "--uninstalling"])?;
        releases.iter().try_for_each(|release| helm(&["uninstall", release, "--no-hooks"]).map(drop))
    }

    fn kubectl(&self, arguments: &[&str]) -> Result<Vec<String>> {
        words(Command::new("kubectl").args(["--context", &self.context]).args(arguments))
    }
}

fn words(command: &mut Command) -> Result<Vec<String>> {
    let output =
        command.stdin(Stdio::null()).output().context(&command.get_program().display().to_string())?;
    if !output.status.success() {
        bail!("{}", String::from_utf8_lossy(&output.stderr).trim());
    }
    Ok(String::from_utf8_lossy(&output.stdout).split_whitespace().map(str::to_owned).collect())
}
