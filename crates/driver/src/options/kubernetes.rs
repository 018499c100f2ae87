//! The options for clusters in Kubernetes.

use crate::shell::shell_quote;
use std::path::PathBuf;

#[derive(Clone, Debug, Default)]
pub struct KubeLocation {
    pub context: Option<String>,
    pub namespace: Option<String>,
    pub statefulset: Option<String>,
}

#[derive(Clone, Debug, Default)]
pub struct KubeFeatures {
    pub chaos_mesh: bool,
    pub runners: Option<u8>,
}

#[derive(Clone, Debug, Default)]
pub struct KubeOptions {
    pub place: KubeLocation,
    pub token_file: Option<PathBuf>,
    pub unseal_keys_file: Option<PathBuf>,
    pub ca_cert: Option<PathBuf>,
    pub client_cert: Option<PathBuf>,
    pub client_key: Option<PathBuf>,
    pub tls_server_name: Option<String>,
    pub disposable: Option<String>,
    pub drain: Vec<String>,
    pub delete_emptydir_data: bool,
    pub lose_node: Option<String>,
    pub restore_node: Option<String>,
    pub to_image: Option<String>,
    pub delete_volumes: bool,
    pub features: KubeFeatures,
    pub load_from: LoadFrom,
    pub runner_image: Option<String>,
    pub runner_patch: Option<PathBuf>,
    /// What was found while the run was prepared, for its report.
    pub remarks: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LoadFrom {
    #[default]
    Pod,
    Here,
}

pub struct KubeHookOptions {
    pub hook: String,
    pub context: Option<String>,
    pub namespace: String,
    pub pod: String,
    pub nodes: Vec<String>,
    pub delete_emptydir_data: bool,
    pub image: Option<String>,
    pub chaos_mesh: bool,
}

impl KubeFeatures {
    pub fn runners(&self) -> u8 {
        self.runners.unwrap_or(1)
    }
}

impl KubeOptions {
    /// The commands that end and start a node of Kubernetes, by the names of their hooks.
    pub fn host_commands(&self) -> impl Iterator<Item = (&'static str, &String)> {
        let commands = [("lose-host", &self.lose_node), ("heal-host", &self.restore_node)];
        commands.into_iter().filter_map(|(hook, command)| Some((hook, command.as_ref()?)))
    }

    /// Whether the run was started with `--backend kubernetes`.
    pub fn is_named(&self) -> bool {
        self.place.context.is_some()
    }

    /// The options that repeat the run.
    pub fn as_typed(&self) -> String {
        self.words()
            .iter()
            .fold(" --backend kubernetes".to_owned(), |all, word| all + " " + &shell_quote(word))
    }

    /// The same as arguments of a command, without the backend.
    pub fn words(&self) -> Vec<String> {
        let path = |path: &Option<PathBuf>| path.as_ref().map(|path| path.to_string_lossy().into_owned());
        let options = [
            ("context", self.place.context.clone()),
            ("namespace", self.place.namespace.clone()),
            ("statefulset", self.place.statefulset.clone()),
            ("token-file", path(&self.token_file)),
            ("unseal-keys-file", path(&self.unseal_keys_file)),
            ("ca-cert", path(&self.ca_cert)),
            ("client-cert", path(&self.client_cert)),
            ("client-key", path(&self.client_key)),
            ("tls-server-name", self.tls_server_name.clone()),
            ("disposable", self.disposable.clone()),
            ("to-image", self.to_image.clone()),
            ("lose-node", self.lose_node.clone()),
            ("restore-node", self.restore_node.clone()),
            ("load-from", (self.load_from == LoadFrom::Here).then(|| "here".to_owned())),
            ("runners", self.features.runners.map(|runners| runners.to_string())),
            ("runner-image", self.runner_image.clone()),
            ("runner-patch", path(&self.runner_patch)),
        ];
        let drain = self.drain.iter().map(|node| ("drain", Some(node.clone())));
        let given =
            options.into_iter().chain(drain).filter_map(|(name, value)| Some([format!("--{name}"), value?]));
        let flags = [
            ("--delete-emptydir-data", self.delete_emptydir_data),
            ("--delete-volumes", self.delete_volumes),
            ("--chaos-mesh", self.features.chaos_mesh),
        ];
        let flags = flags.into_iter().filter(|(_, is_set)| *is_set).map(|(flag, _)| flag.to_owned());
        flags.chain(given.flatten()).collect()
    }
}
