//! Puts a scenario on a twin, or says why it makes no sense there.

use super::alerts::use_rules_of_team;
use super::copy_limits::refusal;
use super::ingress::rewriting_error;
use super::origins::Origins;
use crate::intake::Rules;
use std::path::Path;
use vaultquake_core::cluster_description::ClusterDescription;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{Placement, Provenance, Scenario, SealKind, Server, SuiteBackend, TwinSettings, bail};
use vaultquake_run::runner::refusal_on;
use vaultquake_scenario::{
    ClusterData, ClusterSpec, RuleSet, fit_config_to_copy, load_scenario_given, shipped_name,
};

#[derive(Clone, Default)]
pub struct Twin {
    pub spec: ClusterSpec,
    /// `None` if nothing is the user's.
    pub(super) origins: Option<Origins>,
    /// Why no load can take the team's route.
    pub(super) untested_route: Option<String>,
    pub(super) alert_rules: Option<Rules>,
}

impl ClusterDescription for Twin {
    fn spec(&self) -> &ClusterSpec {
        &self.spec
    }

    fn name(&self) -> Option<&str> {
        if self.is_whole() { self.origins.as_ref().map(|origins| &*origins.settled.name) } else { None }
    }

    fn load(&self, path: &Path, rules: Option<&RuleSet>) -> Result<Option<Scenario>> {
        if let Some(reason) = &self.untested_route {
            bail!(
                "its load cannot take your route. {reason} With `route: direct` in vaultquake.yaml it goes to the nodes"
            );
        }
        if !self.is_whole() && self.spec.config.is_none() {
            return Ok(None);
        }
        let mut scenario = load_scenario_given(path, Some(&self.spec), rules).map_err(|errors| {
            let mut problems: Vec<_> = errors.diagnostics.into_iter().map(|error| error.message).collect();
            problems.dedup();
            let problems = problems.join("; ");
            if self.is_whole() {
                problems
            } else {
                format!("it does not work with your configuration: {problems}")
            }
        })?;
        let has_named_rules = rules.is_some() || self.spec.blueprint.is_some() && self.alert_rules.is_none();
        if self.is_whole() && !has_named_rules && shipped_name(path).is_some() {
            use_rules_of_team(&mut scenario, self.alert_rules.as_ref())?;
        }
        Ok(Some(scenario))
    }

    fn fit(&self, scenario: &mut Scenario, backend: SuiteBackend) -> Result<()> {
        if let ClusterData::Snapshot { has_auto_unseal, traffic } = &self.spec.data {
            let refused = match backend {
                SuiteBackend::Process => {
                    refusal(scenario, *has_auto_unseal, rustix::process::geteuid().is_root())
                }
                SuiteBackend::Docker => Some("the sandbox runs its nodes as processes".to_owned()),
            };
            let fitted =
                fit_config_to_copy(scenario).and(refused.map_or(Ok(()), |reason| Err(reason.into())));
            fitted.context("it cannot run on the copy of a snapshot")?;
            scenario.deployment.from_snapshot = true;
            scenario.deployment.traffic.clone_from(traffic);
            scenario.note_own_files();
            scenario.blueprint.audit.clear();
            // Vaultquake starts no KMS. That of `--seal` is no part of the scenario.
            scenario.blueprint.seal.kind = SealKind::Shamir;
        }
        self.check_start(scenario, backend)
    }

    fn provenance(&self, scenario: &Scenario, server: &Server) -> Option<Provenance> {
        self.origins.as_ref().map(|origins| origins.of_run(scenario, server))
    }
}

impl Twin {
    /// Refuses at once what the run on a whole twin would refuse. Other runs keep their own exit code for
    /// that.
    pub fn check_start(&self, scenario: &Scenario, backend: SuiteBackend) -> Result<()> {
        if !self.is_whole() {
            return Ok(());
        }
        let mut scenario = scenario.clone();
        let server = self.named_server();
        self.place(&mut scenario, backend == SuiteBackend::Process, &server);
        if let Some(reason) = refusal_on(backend, &scenario, &server) {
            bail!("{reason}");
        }
        if let Placement::Rewritten(reason) = &scenario.deployment.hosts.placement
            && let Some(error) = scenario
                .deployment
                .client_path
                .balancers
                .iter()
                .find_map(|balancer| rewriting_error(&balancer.kind))
        {
            bail!(
                "your balancer's file must be rewritten, because {reason}, and line {} cannot be: {}; {}",
                error.line,
                error.reason,
                error.help
            );
        }
        Ok(())
    }

    /// Whether nothing shows for certain which product the cluster runs.
    pub fn has_guessed_product(&self) -> bool {
        self.origins.as_ref().is_some_and(|origins| origins.server.has_guessed_product())
    }

    /// Lets the load go to the nodes if it cannot take the team's route, and returns why it cannot.
    pub fn take_untested_route(&mut self) -> Option<String> {
        self.untested_route.take()
    }

    /// For what a copy of the team's platform leaves to test: the servers, their options and their data.
    pub fn with_servers_alone(self) -> Self {
        let spec = ClusterSpec { balancer: None, sites: None, is_rewritten: true, ..self.spec };
        Self { spec, ..self }
    }

    /// For runs on a copy of the team's platform, which has the real files and balancer: only their targets
    /// and the shape of their cluster are left.
    pub fn for_copied_platform(self) -> Self {
        let ClusterSpec { server, twin, voters, timing, promises, promised_failover, .. } = self.spec;
        let spec = ClusterSpec {
            server,
            twin: Some(TwinSettings { is_relayed: true, ..twin.unwrap_or_default() }),
            voters,
            timing,
            promises,
            promised_failover,
            ..ClusterSpec::default()
        };
        Self { spec, ..Self::default() }
    }

    /// An upgrade begins only once the dead voters are back.
    pub fn with_all_voters_alive(mut self) -> Self {
        self.spec.voters.iter_mut().for_each(|voters| voters.dead = 0);
        if let Some(origins) = &mut self.origins {
            for id in std::mem::take(&mut origins.dead_voters) {
                origins.stand_in(format!("a living node for the dead {id}"));
            }
        }
        self
    }

    /// For a rehearsal that starts nodes of its own, and sends no load: the version, the options and the
    /// data.
    pub fn without_surroundings(self) -> Self {
        let ClusterSpec { server, config, data, .. } = self.spec;
        let origins = self.origins.map(|origins| Origins {
            route: None,
            voters: None,
            dead_voters: Vec::new(),
            ..origins
        });
        Self {
            spec: ClusterSpec { server, config, data, ..ClusterSpec::default() },
            origins,
            ..Self::default()
        }
    }
}
