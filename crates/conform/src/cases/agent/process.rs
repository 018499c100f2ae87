//! An agent as a child process, with the files that it needs to log in.

use crate::{CaseContext, CaseError, Checked, Response};
use rustix::process::Signal;
use serde_json::json;
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use vaultquake_cluster::machine::ChildProcess;
use vaultquake_cluster::server::NO_CALLS_OUT;

/// Time to start, log in and render on a busy machine.
pub const RENDERS_WITHIN: Duration = Duration::from_secs(25);

/// An agent that belongs to one case. It ends when this value is dropped.
pub struct Agent {
    ctx: CaseContext,
    process: ChildProcess,
    folder: PathBuf,
}

/// How an agent logs in.
pub struct Method {
    pub kind: &'static str,
    /// The method's mount below `auth/`.
    pub mount: String,
    /// Its settings, one per line, in the language of the configuration file.
    pub settings: String,
}

impl CaseContext {
    /// Starts an agent that uses this case's node. `more` is a sink or templates; relative paths in it are in
    /// the agent's folder.
    pub fn agent(&self, method: &Method, more: &str) -> Checked<Agent> {
        let folder = self.folder()?;
        let authority = self.ca_file().map(|path| format!("  ca_cert = {:?}\n", path.display().to_string()));
        let config = format!(
            "vault {{\n  address = {:?}\n{}  retry {{\n    num_retries = 12\n  }}\n}}\nauto_auth {{\n  \
             method {{\n    type = {:?}\n    mount_path = \"auth/{}\"\n    config = {{\n{}\n    }}\n  }}\n  \
             sink {{\n    type = \"file\"\n    config = {{\n      path = {:?}\n    }}\n  \
             }}\n}}\ntemplate_config {{\n  static_secret_render_interval = \"1s\"\n}}\n{more}\n",
            self.node().endpoint.url,
            authority.unwrap_or_default(),
            method.kind,
            method.mount,
            method.settings,
            folder.join("token").display().to_string(),
        );
        fs::write(folder.join("agent.hcl"), config).map_err(CaseError::broken)?;
        let log = private_file(&folder.join("agent.log")).map_err(CaseError::broken)?;
        let mut command = Command::new(self.server_program()?);
        command
            .args(["agent", "-config=agent.hcl"])
            .stdout(log.try_clone().map_err(CaseError::broken)?)
            .stderr(log)
            // The user's own client settings must not affect the agent.
            .env_clear()
            .envs(NO_CALLS_OUT)
            .env("HOME", &folder)
            .current_dir(&folder);
        let process = ChildProcess::spawn(command, Signal::KILL).map_err(CaseError::broken)?;
        Ok(Agent { ctx: self.clone(), process, folder })
    }

    /// Creates an AppRole with this policy, and writes the files that an agent needs to log in. `secret_id`
    /// replaces the right one.
    pub async fn approle_for_agent(&self, policy: &str, secret_id: Option<&str>) -> Checked<Method> {
        let quiet = self.quietly();
        let path = quiet.auth("approle", "approle", json!({})).await?;
        let role = format!("auth/{path}/role/service");
        let body = json!({ "token_policies": policy, "token_ttl": "1h", "token_max_ttl": "4h" });
        quiet.post(&role, body).await?.succeeds()?;
        let role_id = quiet.get(&format!("{role}/role-id")).await?.text("/data/role_id")?;
        let right = self.usable_secret_id(&role).await?;
        self.write("role-id", &role_id)?;
        self.write("secret-id", secret_id.unwrap_or(&right))?;
        let settings = "role_id_file_path = \"role-id\"\nsecret_id_file_path = \"secret-id\"".to_owned();
        Ok(Method { kind: "approle", mount: path, settings })
    }

    /// Writes a file that only the agent's user can read.
    pub fn write(&self, name: &str, text: &str) -> Checked<PathBuf> {
        let path = self.folder()?.join(name);
        private_file(&path)
            .and_then(|mut file| file.write_all(text.as_bytes()))
            .map_err(CaseError::broken)?;
        Ok(path)
    }
}

fn private_file(path: &Path) -> std::io::Result<fs::File> {
    OpenOptions::new().create(true).truncate(true).write(true).mode(0o600).open(path)
}

/// A template with one line, rendered into `file`.
pub fn template(line: &str, file: &str) -> String {
    format!("template {{\n  contents = <<EOT\n{line}EOT\n  destination = {file:?}\n  perms = \"0600\"\n}}\n")
}

/// A template for one field of a KV version 2 secret.
pub fn kv_template(path: &str, field: &str, file: &str) -> String {
    template(&format!("{{{{ with secret {path:?} }}}}{{{{ .Data.data.{field} }}}}{{{{ end }}}}\n"), file)
}

impl Agent {
    /// The text of one of its files, if the file exists.
    pub fn file(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.folder.join(name)).ok()
    }

    /// A rendered file, as a response that cases can check. They choose its content, so it may be shown.
    pub fn rendered(&self, name: &str) -> Response {
        let text = self.file(name);
        self.ctx.seen(
            &format!("the rendered file {name}"),
            json!({ "there": text.is_some(), "text": text.map(|text| text.trim().to_owned()) }),
        )
    }

    /// Whether the agent's log contains these words, in upper or lower case.
    pub fn says(&self, phrase: &str) -> Response {
        let log = self.file("agent.log").unwrap_or_default().to_lowercase();
        let logged = if log.contains(&phrase.to_lowercase()) { "yes" } else { "not yet" };
        self.ctx.seen("the agent's log", json!({ "logged": logged }))
    }

    /// Whether the agent runs. Its output is not shown, because it may contain secrets.
    pub fn runs(&mut self) -> Response {
        let ended = self.process.ended();
        self.ctx.seen("the agent's process", json!({ "running": ended.is_none() }))
    }

    /// Waits until the file contains this text.
    pub async fn renders(&self, name: &str, text: &str) -> Checked {
        self.ctx
            .eventually(RENDERS_WITHIN, || async { self.rendered(name).has("/text", text).map(drop) })
            .await
    }
}
