//! Creates the container of a node. A team's image keeps its entrypoint, its user and its plugins.

use crate::engine::{Bind, ContainerPlan, DockerError, Engine, Extras, ImageConfig, Owner, StartTrial};
use rustix::process::{getegid, geteuid};
use std::fs::{self, Permissions};
use std::io;
use std::net::Ipv4Addr;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;
use vaultquake_cluster::backend::licence::{Licence, licence};
use vaultquake_cluster::backend::node_config::set_plugin_directory;
use vaultquake_cluster::backend::node_folders::NodeFolder;
use vaultquake_cluster::server::NO_CALLS_OUT;

/// The makers' entrypoints add what is there, which may name the seal and the peers of a real cluster.
const CONFIG_FOLDERS: [&str; 2] = ["/vault/config", "/openbao/config"];
/// They would override the run's configuration.
const CONFIG_VARIABLES: [&str; 7] =
    ["LOCAL_CONFIG", "SEAL_TYPE", "API_ADDR", "REDIRECT_ADDR", "CLUSTER_ADDR", "RAFT_NODE_ID", "RAFT_PATH"];
const PLUGIN_FOLDERS: [&str; 3] = ["/vault/plugins", "/openbao/plugins", "/usr/local/libexec/vault"];

pub(super) struct NodeImage {
    pub id: String,
    program: String,
    /// `None` if it is plain.
    config: Option<ImageConfig>,
    trial: StartTrial,
}

impl NodeImage {
    /// An entrypoint is bypassed only after a trial in which it has reached the server.
    pub async fn inspect(
        engine: &Engine,
        owner: &Owner,
        (id, program): (&str, &str),
    ) -> Result<Self, DockerError> {
        let config = Some(engine.image_config(id).await?).filter(|config| !config.is_plain(program));
        let mut trial = StartTrial::PassesArguments;
        if let Some(config) = &config {
            let plan = ContainerPlan {
                name: owner.name("trial"),
                image: id.to_owned(),
                command: [config.server_launcher(program), vec!["server".into(), "-h".into()]].concat(),
                user: config.user.clone(),
                working_dir: None,
                env: overrides().collect(),
                binds: Vec::new(),
                network: None,
            };
            trial = engine.try_start(owner, &plan).await?;
        }
        Ok(Self { id: id.to_owned(), program: program.to_owned(), config, trial })
    }

    /// Only root can read the files that another user's server writes. A start that fails does so for
    /// anybody.
    fn followed(&self) -> Option<&ImageConfig> {
        if geteuid().is_root() || self.trial == StartTrial::MissesServer {
            self.config.as_ref()
        } else {
            None
        }
    }

    pub fn is_plain(&self) -> bool {
        self.config.is_none()
    }

    pub fn runs_as_it_is(&self) -> bool {
        self.followed().is_some()
    }

    /// `which` begins the sentence.
    pub fn remark(&self, which: &str) -> Option<String> {
        let config = self.config.as_ref()?;
        // Its arguments may be secret.
        let launcher = &config.server_launcher(&self.program)[0];
        let user = if config.user.is_empty() { "root" } else { &config.user };
        let start = match self.trial {
StartTrial::MissesServer => format!("started no server in a trial of `{launcher}`, and the nodes start in the same way. If it only lacks its configuration, let it pass its arguments on, as `exec {} \"$@\"` does", self.program),
_ if !self.runs_as_it_is() => "reached its server in a trial, but the nodes run without its entrypoint and its user, because this scenario needs root for that".to_owned(),
StartTrial::IgnoresArguments => format!("started its server in a trial, but the nodes run as its user {user} without its entrypoint, which does not pass `server -config` on"),
StartTrial::PassesArguments => format!("starts with `{launcher}` as its user {user}, with IPC_LOCK, no route out, and the run's command and configuration in place of its own"),
};
        Some(format!("{which} {start}"))
    }

    pub async fn create(
        &self,
        engine: &Engine,
        owner: &Owner,
        name: &str,
        folder: &NodeFolder,
        network: (String, Ipv4Addr),
    ) -> Result<(), DockerError> {
        let failed = |error: io::Error| DockerError::Failed {
            doing: format!("prepare {name}"),
            why: error.to_string(),
            status: None,
        };
        let mut plan = ContainerPlan {
            name: name.to_owned(),
            image: self.id.clone(),
            command: vec![self.program.clone()],
            // The files that the server writes can then be read and removed without the engine.
            user: format!("{}:{}", geteuid(), getegid()),
            working_dir: Some(folder.root.clone()),
            env: environment(&folder.root).map_err(failed)?,
            binds: binds(folder),
            network: Some(network),
        };
        let mut extras = Extras::default();
        if let Some(config) = self.followed() {
            if self.trial != StartTrial::IgnoresArguments {
                plan.command = config.server_launcher(&self.program);
            }
            plan.user = config.user.clone();
            extras.emptied = &CONFIG_FOLDERS;
        }
        plan.command.extend(["server".to_owned(), format!("-config={}", folder.config().display())]);
        engine.create_with(owner, &plan, extras).await?;
        for plugins in PLUGIN_FOLDERS {
            if self.config.is_some() && engine.has_path(name, plugins).await {
                return set_plugin_directory(&folder.config(), Path::new(plugins)).map_err(failed);
            }
        }
        // The image before this one may have had plugins.
        let config = fs::read_to_string(folder.config()).map_err(failed)?;
        if PLUGIN_FOLDERS.iter().any(|plugins| config.contains(&format!("{plugins:?}"))) {
            set_plugin_directory(&folder.config(), Path::new("")).map_err(failed)?;
        }
        Ok(())
    }
}

/// Lets any user of a container use our files. The run's private folder keeps the users of this machine out.
pub(super) fn open_to_any_user(path: &Path) -> io::Result<()> {
    let about = fs::symlink_metadata(path)?;
    if about.uid() == geteuid().as_raw() && !about.is_symlink() {
        fs::set_permissions(path, Permissions::from_mode(if about.is_dir() { 0o777 } else { 0o666 }))?;
    }
    if about.is_dir() {
        fs::read_dir(path)?.try_for_each(|entry| open_to_any_user(&entry?.path()))?;
    }
    Ok(())
}

/// The environment of a server in a container. The file with the licence does not exist in the container, so
/// the text of the licence is passed instead.
fn environment(home: &Path) -> io::Result<Vec<String>> {
    let mut all = vec![format!("HOME={}", home.display()), "TZ=UTC".to_owned()];
    all.extend(overrides());
    all.extend(licence_variable()?);
    Ok(all)
}

fn overrides() -> impl Iterator<Item = String> {
    let emptied = CONFIG_VARIABLES.iter().flat_map(|name| [format!("VAULT_{name}="), format!("BAO_{name}=")]);
    emptied.chain(NO_CALLS_OUT.map(|(name, value)| format!("{name}={value}")))
}

/// As `NAME=TEXT`.
pub fn licence_variable() -> io::Result<Option<String>> {
    let text = match licence() {
        Some(Licence::Text(text)) => Some(text),
        Some(Licence::File(path)) => Some(fs::read_to_string(path)?.trim().to_owned()),
        None => None,
    };
    Ok(text.map(|text| format!("{}={text}", Licence::TEXT)))
}

/// The node's folder, and the files and folders that the server may only read.
fn binds(folder: &NodeFolder) -> Vec<Bind> {
    let read_only = |path: &Path| Bind { path: path.to_owned(), read_only: true };
    // The folder is mounted, not the files: a file that replaces a mounted file is not visible in the
    // container.
    let tls = folder.certificate.as_ref().and_then(|certificate| certificate.cert_file.parent());
    let mut binds = vec![Bind { path: folder.root.clone(), read_only: false }, read_only(&folder.config())];
    binds.extend(tls.map(read_only));
    binds
}
