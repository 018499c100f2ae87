//! Reads the sources of a twin. A flag counts before the key of `vaultquake.yaml` that names the same.

use super::files::{choose, existing, named_files, refusal, saved_records};
use crate::intake::running::Record;
use crate::intake::{Configuration, Deployment, Located, survey_with};
use std::path::PathBuf;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::options::{CopyOptions, LikeOptions};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::rehearsal::UpgradeMethod;
use vaultquake_model::rehearsal::platform::Platform;
use vaultquake_model::{Blueprint, PlannedNode, Scenario, ServerConfig, bail};
use vaultquake_run::site::planned_nodes;
use vaultquake_scenario::{FileKind, load_blueprint, read_config};

/// What a command line says about the cluster.
#[derive(Clone, Default)]
pub struct TwinFlags {
    pub like: LikeOptions,
    pub config: Vec<PathBuf>,
    /// What the cluster runs now, as `--server` takes it.
    pub server: Option<String>,
    pub copy: CopyOptions,
    pub audit_logs: Vec<PathBuf>,
}

#[derive(Default)]
pub struct Sources {
    /// With what `vaultquake.yaml` names, once [`Self::with_named_data`] has added it.
    pub flags: TwinFlags,
    pub(super) config: Option<ServerConfig>,
    pub(super) deployment: Option<Deployment>,
    /// The files and folders from which the deployment was read.
    pub(super) paths: Vec<PathBuf>,
    pub(super) record: Option<Record>,
    pub(super) blueprint: Option<(PathBuf, Blueprint)>,
    pub(super) overruled: Vec<String>,
}

impl Sources {
    pub fn read(flags: TwinFlags) -> Result<Self, CommandError> {
        let config = (!flags.config.is_empty()).then(|| read_config(&flags.config)).transpose();
        let config = config.context("--config").map_err(usage)?;
        let mut sources = Self { flags, config, ..Self::default() };
        sources.read_like().context("--like").map_err(usage)?;
        Ok(sources)
    }

    fn read_like(&mut self) -> Result<()> {
        let LikeOptions { like, env } = self.flags.like.clone();
        let is_blueprint =
            |path: &PathBuf| path.is_file() && FileKind::detect(path) == Some(FileKind::Blueprint);
        let (mut blueprints, typed): (Vec<_>, Vec<_>) = like.into_iter().partition(is_blueprint);
        let (mut records, paths) = saved_records(&typed, &named_files(&typed, env.as_deref())?, false)?;
        if records.len() > 1 || blueprints.len() > 1 {
            bail!("a twin is that of one cluster; name at most one record and one blueprint");
        }
        self.record = records.pop();
        if !typed.is_empty() {
            // The dead voters need their hosts too.
            let mut whole = self.record.clone();
            for member in whole.iter_mut().flat_map(|record| &mut record.members) {
                member.is_alive = Some(true);
            }
            let survey = survey_with(&paths, &[], whole.as_ref()).map_err(|error| refusal(&error, &paths))?;
            self.deployment = Some(choose(survey, &paths, env.as_deref())?.0);
            self.paths = paths;
        }
        let named = self.deployment.as_ref().and_then(|deployment| deployment.twin.blueprint.as_ref());
        let mut path = blueprints.pop();
        complete(&mut path, "the blueprint of --like", named, &mut self.overruled)?;
        if let Some(path) = path {
            self.blueprint = Some((path.clone(), load_blueprint(&path)?));
        }
        Ok(())
    }

    /// Adds the snapshot that the sources name, and what belongs to it. One that merely lies in a folder is
    /// never opened.
    pub fn with_named_data(mut self) -> Result<Self, CommandError> {
        self.add_named_data().map_err(usage)?;
        self.flags.copy.check().map_err(usage)?;
        Ok(self)
    }

    /// For a twin whose store stays empty.
    pub fn without_data(mut self) -> Self {
        self.record.iter_mut().for_each(|record| record.size = Default::default());
        let named = self.deployment.iter().flat_map(|deployment| &deployment.twin.snapshot);
        self.overruled.extend(
            named.map(|file| {
                format!("the snapshot of {} is opened only in the sandbox of a run", file.location)
            }),
        );
        self
    }

    fn add_named_data(&mut self) -> Result<()> {
        let Self { flags: TwinFlags { like, copy, audit_logs, .. }, deployment, overruled, .. } = self;
        let Some(deployment) = deployment else { return Ok(()) };
        let is_typed =
            |file: &&PathBuf| like.like.iter().any(|path| path.strip_prefix(".").unwrap_or(path) == *file);
        copy.snapshot = copy.snapshot.take().or(deployment.snapshots.iter().find(is_typed).cloned());
        copy.keys = copy.keys.take().or(deployment.keys.iter().find(is_typed).cloned());
        audit_logs.extend(deployment.audit_logs.iter().filter(is_typed).cloned());
        let named = &deployment.twin;
        complete(&mut copy.snapshot, "--snapshot", named.snapshot.as_ref(), overruled)?;
        if copy.snapshot.is_none() {
            return Ok(());
        }
        complete(&mut copy.keys, "--keys", named.keys.as_ref(), overruled)?;
        complete(&mut copy.plugins, "--plugins", named.plugins.as_ref(), overruled)?;
        if copy.more_keys.unwrap.is_none() {
            complete(&mut copy.seal, "--seal", named.seal_file.as_ref(), overruled)?;
        }
        if audit_logs.is_empty() {
            *audit_logs = named.audit_logs.iter().map(existing).collect::<Result<_>>()?;
        } else {
            overruled.extend(
                named.audit_logs.first().map(|log| format!("--audit-log counts, not {}", log.location)),
            );
        }
        Ok(())
    }

    pub fn record(&self) -> Option<&Record> {
        self.record.as_ref()
    }

    /// The scenario must have been placed.
    pub fn planned_nodes(&self, scenario: &Scenario) -> Vec<PlannedNode> {
        let services = match self.platform() {
            Platform::Compose(project) => project.services,
            _ => Vec::new(),
        };
        let mut nodes = planned_nodes(scenario, self.text_of_hosts(), &services);
        // The bare name of a pod does not resolve.
        for node in nodes
            .iter_mut()
            .filter(|node| self.upgrade_method() == UpgradeMethod::Pods && !node.host.contains('.'))
        {
            node.address = PlannedNode::placeholder(node.host.clone()).address;
        }
        nodes
    }

    /// All that the files of `--like` say about the nodes. Pods have no lasting address, so theirs are made
    /// up.
    fn text_of_hosts(&self) -> Option<String> {
        if self.config.is_some() {
            return None;
        }
        let deployment = self.deployment.as_ref()?;
        if deployment.facts.configuration.value() == Some(&Configuration::Defaults) {
            return Some(String::new());
        }
        let texts = deployment.server.hosts.iter().flat_map(|host| {
            host.configuration
                .iter()
                .map(|file| &file.text)
                .chain(&host.names)
                .chain(host.process.environment.values())
        });
        let text = texts.map(String::as_str).collect::<Vec<_>>().join("\n");
        Some(if deployment.is_on_kubernetes { text.replace("192.0.2.", "") } else { text })
    }

    pub fn upgrade_method(&self) -> UpgradeMethod {
        self.deployment.as_ref().map(Deployment::upgrade_method).unwrap_or_default()
    }

    /// The longest time for a restore, and the oldest backup, that the team promises.
    pub fn rto_and_rpo(&self) -> [Option<vaultquake_model::Span>; 2] {
        self.deployment
            .as_ref()
            .map_or([None; 2], |deployment| [deployment.promises.rto, deployment.promises.rpo])
    }
}

fn complete(
    flag: &mut Option<PathBuf>,
    name: &str,
    named: Option<&Located<PathBuf>>,
    overruled: &mut Vec<String>,
) -> Result<()> {
    match (&flag, named) {
        (None, Some(named)) => *flag = Some(existing(named)?),
        (Some(typed), Some(named)) if typed.canonicalize().ok() != named.value.canonicalize().ok() => {
            overruled.push(format!("{name} counts, not {}", named.location));
        }
        _ => {}
    }
    Ok(())
}
