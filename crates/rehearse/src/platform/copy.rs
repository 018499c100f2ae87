//! What the copy of a platform does for a trial, whichever platform it is.

use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::{CopyServer, PlannedCluster};
use vaultquake_model::{bail, counted};

#[derive(Clone)]
pub struct Upgrade {
    pub cluster: PlannedCluster,
    pub from: CopyServer,
    pub to: CopyServer,
}

/// An address at which clients may reach the cluster.
#[derive(Clone)]
pub struct Entrance {
    /// Such as `lb:8200`.
    pub name: String,
    /// The URLs that may lead there from this machine, without `/v1`. A client tries each in turn.
    pub urls: Vec<String>,
    /// The service that passes the requests on. `None` if they go to the nodes themselves.
    pub balancer: Option<String>,
}

pub trait Copy: Send {
    /// Such as `your Compose project`.
    fn name(&self) -> &'static str;

    /// With the paths and names of the copy in place of those of production.
    fn upgrade(&self) -> &Upgrade;

    /// Sentences on how it differs from the team's files.
    fn differences(&self) -> Vec<String>;

    /// Lines for Bash that direct the commands of a page to the copy, and set the variables that it knows.
    fn prelude(&self) -> String;

    /// Takes over what a command has changed in the copied files.
    fn refresh(&mut self) -> Result<()> {
        Ok(())
    }

    /// The command that starts a node with all that it depends on. `node` is a word for the shell.
    fn start(&self, node: &str) -> String;

    /// The command that restarts a node on its store.
    fn restart(&self, node: &str) -> String;

    /// The command that starts whatever else belongs to the platform.
    fn start_rest(&self) -> String;

    fn entrances(&mut self) -> Result<Vec<Entrance>>;

    /// The services through which the files send the clients.
    fn balancers(&self) -> Vec<String>;

    /// The commands that disturb and heal a node, as an attach file has them.
    fn hooks(&self, _node: &str) -> serde_json::Value {
        serde_json::json!({})
    }

    /// The folders of the servers that start empty in the copy, and outlast a container in production.
    fn empty_folders(&self) -> &[String] {
        &[]
    }

    /// Whether a server has exited, and does not run again yet.
    fn has_exited(&self) -> bool;

    /// What the servers have logged in these last seconds.
    fn logs(&self, seconds: u64) -> String;
}

impl Upgrade {
    /// The steps are written for the nodes that the snapshot or the record has, and would leave others out.
    pub(crate) fn require_nodes(&self, in_files: usize) -> Result<()> {
        let planned = self.cluster.nodes.len();
        if in_files != planned {
            bail!("your files have {}, and the cluster has {planned}", counted(in_files as u64, "server"));
        }
        Ok(())
    }

    /// The tag of an image for the new version. It keeps an ending such as `-ubi`.
    pub(crate) fn new_tag(&self, tag: Option<&str>) -> String {
        let [old, new] = [&self.from, &self.to].map(|it| it.version.split('+').next().unwrap_or_default());
        match tag {
            Some(tag) if tag.contains(new) => tag.to_owned(),
            Some(tag) if tag.contains(old) => tag.replace(old, new),
            _ => self.to.version.replace('+', "-"),
        }
    }
}
