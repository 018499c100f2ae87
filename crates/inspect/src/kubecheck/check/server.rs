//! What the rules know of the servers: their objects, their process and their parsed configuration.

use super::finding::{Change, Checked, Edit, Fix, IntoSubject, Subject};
use super::process::Process;
use super::process::environment::is_hidden;
use super::process::mounts::{File, is_claimed};
use crate::kubecheck::installation::{Installation, active_selector};
use crate::kubecheck::resources::{items, selects};
use k8s_openapi::Resource;
use k8s_openapi::api::core::v1::{ConfigMap, Service};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use vaultquake_input::configcheck::{Address, Config, ConfigLocation, Release, Stanza, Surroundings};
use vaultquake_input::{ConfigFile, ConfigText, Hcl};
use vaultquake_model::repository_and_tag;

/// The key of the ConfigMap in which the charts put the configuration of the values.
const FILE_OF_CHART: &str = "extraconfig-from-values.hcl";

/// What a process reads, parsed.
pub struct Parsed {
    pub texts: Vec<ConfigText>,
    /// Empty if one of them cannot be parsed.
    files: Vec<ConfigFile>,
    pub release: Release,
    pub is_release_guessed: bool,
    surroundings: Surroundings,
}

impl Parsed {
    pub fn new(installation: &Installation, process: &Process) -> Self {
        let text = |file: &File| ConfigText {
            path: path_of(file),
            text: file.text.clone(),
            has_byte_order_mark: file.text.starts_with('\u{feff}'),
        };
        let texts: Vec<ConfigText> = process.files.iter().map(text).collect();
        let parse =
            |it: &ConfigText| Some(ConfigFile { path: it.path.clone(), hcl: Hcl::parse(&it.text).ok()? });
        let files: Vec<ConfigFile> = texts.iter().map(parse).collect::<Option<_>>().unwrap_or_default();
        let server_variable = |(name, _): (&str, &str)| {
            Some(process.prefixes().iter().find_map(|it| name.strip_prefix(it))?.to_owned())
        };
        let surroundings = Surroundings {
            variables: process.environment.all().filter_map(server_variable).collect(),
            has_no_other_variables: process.environment.unseen.is_empty() && !process.does_more,
            has_other_files: files.is_empty() || !process.unseen.is_empty() || !process.missing.is_empty(),
            name_location: None,
        };
        let tagged = release_of(installation);
        let (repository, _) = repository_and_tag(installation.image());
        let release = tagged
            .unwrap_or(Release::newest(installation.product))
            .or_enterprise(repository.ends_with("vault-enterprise"));
        Self { texts, files, release, is_release_guessed: tagged.is_none(), surroundings }
    }

    pub fn config(&self) -> Config<'_> {
        Config::new(&self.files, &self.release, self.surroundings.clone())
    }
}

fn path_of(file: &File) -> PathBuf {
    format!("{}/{}", file.object, file.key).into()
}

/// From a tag such as `2.7.2`, `1.21.1-ent` or `1.19.0-ubi`.
fn release_of(installation: &Installation) -> Option<Release> {
    let (_, tag) = installation.image().split('@').next()?.rsplit('/').next()?.split_once(':')?;
    Release::new(installation.product, &tag.replacen("-ent", "+ent.", 1))
}

/// How the servers agree on a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Election {
    /// By a majority of the servers.
    Raft,
    /// By a lock in their storage, so that one server is enough.
    Lock,
    /// Not at all: each of them is active.
    None,
    Unknown,
}

pub struct Server<'s> {
    pub installation: Installation<'s>,
    pub process: &'s Process<'s>,
    pub parsed: &'s Parsed,
    pub config: Config<'s>,
}

impl<'s> Deref for Server<'s> {
    type Target = Installation<'s>;

    fn deref(&self) -> &Self::Target {
        &self.installation
    }
}

impl<'s> Server<'s> {
    /// Whether what is not in the configuration is missing for certain.
    pub fn is_config_complete(&self) -> bool {
        !self.config.surroundings.has_other_files
    }

    pub fn may_lock_memory(&self) -> bool {
        self.container.security_context.as_ref().is_some_and(|context| {
            let mut added = context.capabilities.iter().flat_map(|set| set.add.iter().flatten());
            context.privileged == Some(true) || added.any(|name| name.ends_with("IPC_LOCK") || name == "ALL")
        })
    }

    /// Whether a variable of the server is not set, for certain.
    pub fn lacks_variable(&self, name: &str) -> bool {
        self.process.variable(name).is_none() && self.config.surroundings.has_no_other_variables
    }

    pub fn election(&self) -> Election {
        let Some(stanza) = self.config.last("ha_storage").or(self.config.last("storage")) else {
            return Election::Unknown;
        };
        let by_variable = self.process.environment.all().any(|(name, _)| name.ends_with("_HA_ENABLED"));
        let election = match stanza.kind().unwrap_or_default().as_str() {
            "raft" => Election::Raft,
            "consul" | "zookeeper" => Election::Lock,
            "file" | "pebbledb" | "inmem" | "s3" | "azure" | "swift" | "cassandra" | "couchdb" | "mssql"
            | "alicloudoss" => Election::None,
            "postgresql" | "mysql" | "dynamodb" | "gcs" | "spanner" | "etcd" | "cockroachdb" | "oci" => {
                match stanza.is_on("ha_enabled") {
                    Some(true) => Election::Lock,
                    Some(false) if !by_variable && self.process.environment.unseen.is_empty() => {
                        Election::None
                    }
                    _ => Election::Unknown,
                }
            }
            _ => Election::Unknown,
        };
        // A file that cannot be seen may have `ha_storage`.
        if election == Election::None && !self.is_config_complete() { Election::Unknown } else { election }
    }

    /// Whether some servers are standbys.
    pub fn has_standbys(&self) -> bool {
        self.replicas() > 1 && self.election() != Election::None
    }

    /// Whether a server unseals without a person. `None` if that cannot be seen.
    pub fn unseals_itself(&self) -> Option<bool> {
        let is_automatic = |seal: &Stanza| !seal.is("shamir") && seal.is_on("disabled") != Some(true);
        let has_seal = self.config.all("seal").any(is_automatic)
            || self.process.variable("SEAL_TYPE").is_some_and(|kind| kind != "shamir" && !is_hidden(kind));
        if has_seal || self.is_config_complete() && self.lacks_variable("SEAL_TYPE") {
            Some(has_seal)
        } else {
            None
        }
    }

    /// The listeners that are or may be on this port. One whose address is a template may be on any.
    pub fn listeners_on(&self, port: u16) -> Vec<&Stanza<'s>> {
        let is_on_port =
            |listener: &&Stanza| Address::of_listener(listener).is_none_or(|it| it.port == Some(port));
        self.config.all("listener").filter(|listener| listener.is("tcp")).filter(is_on_port).collect()
    }

    /// Whether the listeners on this port have TLS, if they agree.
    pub fn has_tls_on(&self, port: u16) -> Option<bool> {
        let mut disabled = self.listeners_on(port).into_iter().map(|listener| listener.is_on("tls_disable"));
        let first = disabled.next()??;
        if disabled.all(|other| other == Some(first)) { Some(!first) } else { None }
    }

    /// Whether the chart is in its mode `ha`, and not `standalone`.
    pub fn is_chart_ha(&self) -> bool {
        self.replicas() != 1
            || self.services().into_iter().any(|service| active_selector(service).is_some())
            || self
                .near(&self.resources.budgets)
                .any(|budget| crate::kubecheck::resources::name(budget) == self.name())
    }

    pub fn file_at(&self, path: &Path) -> Option<&'s File> {
        self.process.files.iter().find(|file| path_of(file) == path)
    }

    /// The object that holds a file of the configuration.
    pub fn holder_of(&self, path: &Path) -> Subject {
        self.file_at(path)
            .map_or(self.set.into_subject(), |file| Subject { kind: file.kind, name: file.object.clone() })
    }

    /// The file to which a stanza is added.
    pub fn main_file(&self) -> &Path {
        self.parsed.texts.first().map_or(Path::new(""), |first| &first.path)
    }

    pub fn is_json(&self, path: &Path) -> bool {
        self.file_at(path).is_some_and(|file| file.text.trim_start().starts_with('{'))
    }

    /// An edit of the file at `path`, under the key of the values that the user has written it in.
    pub fn configure(&self, path: &Path, edit: Edit) -> Fix {
        let has_claim = is_claimed(self, "data");
        let key = match self.file_at(path) {
            Some(file) if file.key != FILE_OF_CHART => {
                &format!("{} of the {} {}", file.key, file.kind, file.object)
            }
            _ if !self.is_chart_ha() => "server.standalone.config",
            // Only with `raft.enabled` does the chart claim that volume.
            _ if has_claim || self.config.last("storage").is_some_and(|it| it.is("raft")) => {
                "server.ha.raft.config"
            }
            _ => "server.ha.config",
        };
        Fix::default().and(Change::Configure { key: key.to_owned(), edit })
    }

    /// An edit in words, of one line of the configuration.
    pub fn edit_at(&self, at: ConfigLocation, text: String) -> Fix {
        self.configure(at.path, Edit::Described { line: Some(at.line), text })
    }

    pub fn is_selected_by(&self, selector: &Option<LabelSelector>) -> bool {
        selector.as_ref().is_some_and(|selector| selects(selector, self.pod_labels()))
    }

    /// Whether all objects of a kind were read. If not, `what` is noted as unknown. Without the kinds that
    /// every chart makes and most findings depend on, the check is incomplete.
    pub fn has_read<K: Resource>(&self, what: &str, checked: &mut Checked) -> bool {
        let is_known = self.resources.knows::<K>();
        if !is_known && self.resources.is_live {
            let is_essential = [ConfigMap::KIND, Service::KIND, PodDisruptionBudget::KIND].contains(&K::KIND);
            let list = if is_essential { &mut checked.not_checked } else { &mut checked.unknown };
            list.push(format!("{what}, which needs the right to read objects of the kind {}", K::KIND));
        }
        is_known
    }

    pub fn grace_s(&self) -> i64 {
        self.pod_spec().termination_grace_period_seconds.unwrap_or(30)
    }

    /// How long the `preStop` hook sleeps before the server gets its signal.
    pub fn pre_stop_sleep_s(&self) -> Option<i64> {
        let hook = self.container.lifecycle.as_ref()?.pre_stop.as_ref()?;
        let command = hook.exec.as_ref().map(|exec| items(&exec.command).join(" ")).unwrap_or_default();
        // A sleep after the signal only waits for the end.
        let before_signal = command.split("kill").next().unwrap_or_default();
        let by_command = before_signal
            .split_once("sleep ")
            .and_then(|(_, rest)| rest.split([' ', ';', '&', '\n', 's']).next()?.parse().ok());
        hook.sleep.as_ref().map(|it| it.seconds).or(by_command)
    }

    /// Whether other containers may listen, label or prepare files for the server.
    pub fn has_sidecars(&self) -> bool {
        self.pod_spec().containers.len() > 1 || !items(&self.pod_spec().init_containers).is_empty()
    }

    /// A command for a person, such as `kubectl -n vault describe pod vault-0`.
    pub fn kubectl(&self, words: &[&str]) -> String {
        let quoted = |word: &&str| {
            if word.chars().all(|it| it.is_ascii_alphanumeric() || "-.=".contains(it)) {
                (*word).to_owned()
            } else {
                format!("'{}'", word.replace('\'', r"'\''"))
            }
        };
        ["kubectl", "-n", self.namespace()].iter().chain(words).map(quoted).collect::<Vec<_>>().join(" ")
    }
}
