//! What the sources say about an upgrade: its platform, and the files as they will be afterwards.

use super::Sources;
use super::files::{choose, refusal};
use crate::intake::{Deployment, Edit, edits_of_version, survey_upgraded, survey_with};
use vaultquake_input::configcheck::Release;
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::UpgradeMethod;
use vaultquake_model::rehearsal::platform::{Platform, StatefulSet, VersionLines};

impl Sources {
    pub fn deployment(&self) -> Option<&Deployment> {
        self.deployment.as_ref()
    }

    /// The files and folders from which the deployment was read.
    pub fn paths(&self) -> &[std::path::PathBuf] {
        &self.paths
    }

    /// A platform has commands only for the ways of upgrading that are usual on it.
    pub fn platform(&self) -> Platform {
        let Some(deployment) = &self.deployment else { return Platform::Machines { unit: None } };
        match (&deployment.platform, self.upgrade_method()) {
            (Platform::Machines { .. }, UpgradeMethod::Pods) => Platform::Kubernetes(StatefulSet {
                claims: vec!["data".to_owned()],
                ..StatefulSet::default()
            }),
            (platform @ (Platform::Machines { .. } | Platform::Other(_)), _)
            | (platform @ Platform::Compose(_), UpgradeMethod::InPlace)
            | (platform @ Platform::Kubernetes(_), UpgradeMethod::Pods)
            | (platform @ Platform::ScalingGroup(_), UpgradeMethod::Replacement) => platform.clone(),
            (_, method) => {
                Platform::Other(format!("{} with `upgrade_by: {}`", deployment.deployed_by, method.name()))
            }
        }
    }

    pub fn version_lines(&self) -> Option<VersionLines> {
        crate::intake::version_lines(|edits| self.edited(edits))
    }

    /// The deployment with another version wherever its files have this one.
    pub fn with_other_version(&self, version: &str) -> Option<Deployment> {
        self.edited(&edits_of_version(self.deployment.as_ref()?, version))
    }

    fn edited(&self, edits: &[Edit]) -> Option<Deployment> {
        let name = &self.deployment.as_ref()?.name;
        let survey = survey_with(&self.paths, edits, None).ok()?;
        Some(choose(survey, &self.paths, Some(name)).ok()?.0)
    }

    /// The deployment with the findings that it will have on this release. `None` without one.
    pub fn upgraded(&self, release: &Release) -> Result<Option<Deployment>> {
        let Some(today) = &self.deployment else { return Ok(None) };
        let survey = survey_upgraded(&self.paths, today.running.as_ref(), release);
        let survey = survey.map_err(|error| refusal(&error, &self.paths))?;
        Ok(Some(choose(survey, &self.paths, Some(&today.name))?.0))
    }
}
