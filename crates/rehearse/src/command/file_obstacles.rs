//! What the team's files have against an upgrade. The rules of `assess` run on them as they will be
//! afterwards.

use super::obstacles::{Obstacle, obstacle};
use std::collections::BTreeSet;
use vaultquake_input::configcheck::Release;
use vaultquake_inspect::intake::{
    Code, Deployment, Finding, HazardScope, OnUpgrade, UpgradeHazard, refused_change, rule,
};
use vaultquake_inspect::twin::Sources;
use vaultquake_model::Verdict::{Fail, Inconclusive};
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::platform::{Platform, VersionLines};
use vaultquake_model::{Product, Server, counted};

/// A copy of the platform does not show their harm. It lies in the team's own cluster, needs more time, or
/// shows only while one particular node leads.
const BEYOND_A_COPY: [Code; 11] = [
    Code::AutopilotRemovesNode,
    Code::BalancerCheckNeverPasses,
    Code::BalancerLacksNodes,
    Code::LivenessOfSealed,
    Code::ClusterPortDenied,
    Code::LimitRange,
    Code::NodesGoTogether,
    Code::PodSecurity,
    Code::Quota,
    Code::SealTokenExpires,
    Code::VersionNotPinned,
];
const OF_THE_SEAL: [Code; 4] =
    [Code::NeedsItself, Code::SealWithoutToken, Code::SealsDiffer, Code::UnsupportedType];

#[derive(Default)]
pub(super) struct FileReview {
    pub obstacles: Vec<Obstacle>,
    /// What a copy of the platform can show. Each comes with whether it takes the cluster's own seal for
    /// that.
    pub predictions: Vec<(Obstacle, bool)>,
    pub cautions: Vec<String>,
    pub version_lines: Option<VersionLines>,
}

pub(super) struct Files<'f> {
    pub today: &'f Sources,
    /// The files that `--to-files` names.
    pub next: Option<&'f Sources>,
    pub from: &'f Server,
    pub to: &'f Server,
    pub hides_names: bool,
}

impl Files<'_> {
    pub fn review(&self) -> Result<FileReview> {
        let mut review = FileReview::default();
        let platform = self.today.platform();
        if let Platform::Other(name) = &platform {
            review.obstacles.push(lacking_commands(name));
        }
        let product = Product::from_name(&self.to.product).unwrap_or(Product::OpenBao);
        let release = Release::new(product, &self.to.version).unwrap_or(Release::newest(product));
        if release.is_newer_than_known() {
            review.cautions.push(format!(
                "{release} is newer than {}, the newest release that Vaultquake knows. Read the release notes for \
                 what has changed since then, because this plan cannot warn of it.",
                Release::newest_known(product)
            ));
        }
        let Some(upgraded) = self.today.upgraded(&release)? else { return Ok(review) };
        let next = self.next.map(|next| next.upgraded(&release)).transpose()?.flatten();
        review.version_lines = self.today.version_lines();
        let edited = self.today.with_other_version(&self.from.version);
        let refused = edited.and_then(|edited| refused_change(&upgraded, &edited));
        for finding in refused.into_iter().chain(findings(&upgraded, next.as_ref())) {
            self.add(&finding, &mut review);
        }
        let whole_next = next.as_ref().filter(|next| is_whole(next, &upgraded));
        let after = whole_next.unwrap_or(&upgraded);
        if self.from.product != self.to.product {
            review.obstacles.extend(lacking_image(&platform, after, product));
        }
        review.cautions.extend(self.unread(after));
        // The rollback runs on today's files.
        let mut hazards: Vec<_> = after.upgrade_hazards.iter().collect();
        if whole_next.is_some() {
            hazards.extend(
                upgraded
                    .upgrade_hazards
                    .iter()
                    .filter(|it| matches!(it.scope, HazardScope::WayBack | HazardScope::Seal)),
            );
        }
        if self.today.flags.copy.snapshot.is_some() {
            hazards.retain(|hazard| hazard.scope != HazardScope::Data);
        }
        for hazard in hazards {
            match hazard.scope {
                HazardScope::Data => review.obstacles.push(self.obstacle_of(hazard)),
                scope => review.predictions.push((self.obstacle_of(hazard), scope == HazardScope::Seal)),
            }
        }
        Ok(review)
    }

    fn unread(&self, deployment: &Deployment) -> Option<String> {
        let unread = deployment.unread.iter().map(|file| &file.path);
        let paths: BTreeSet<_> =
            unread.chain(deployment.not_understood.iter().map(|file| &file.path)).collect();
        let first = paths.first()?;
        let such_as = if self.hides_names { String::new() } else { format!(", such as {}", first.display()) };
        Some(format!(
            "The rules could not judge all of {}{such_as}. `vaultquake assess --plan` says why.",
            counted(paths.len() as u64, "file")
        ))
    }

    fn obstacle_of(&self, hazard: &UpgradeHazard) -> Obstacle {
        let UpgradeHazard { name, what, advice, location, .. } = hazard;
        let what = if self.hides_names { (*what).to_owned() } else { format!("{what} See {location}.") };
        obstacle(*name, if hazard.is_certain { Fail } else { Inconclusive }, what, advice)
    }

    fn add(&self, finding: &Finding, review: &mut FileReview) {
        let rule = rule(finding.code);
        let code = finding.code.name();
        let what = match finding.locations().first() {
            _ if self.hides_names => format!("{} (`{code}`)", rule.summary),
            Some(location) => format!("{} (`{code}` at {location})", finding.what),
            None => format!("{} (`{code}`)", finding.what),
        };
        let has_steps_for_group = matches!(self.today.platform(), Platform::ScalingGroup(_));
        if !rule.on_upgrade.bars(finding.harm, has_steps_for_group) {
            if rule.on_upgrade.cautions() && finding.guesses.is_empty() {
                review.cautions.push(what);
            }
            return;
        }
        let what = match rule.on_upgrade {
            OnUpgrade::BarsWayBack => format!("The rollback would fail. {what}"),
            _ => what,
        };
        let (verdict, what) = match &finding.guesses[..] {
            [] => (Fail, what),
            _ if self.hides_names => (Inconclusive, format!("{what} That rests on a guess.")),
            guesses => (Inconclusive, format!("{what} That holds if {}.", guesses.join(", and if "))),
        };
        let advice = match finding.code {
            Code::ReplacedNodesVote => Some(
                "Remove the instance refresh from the group first. The steps replace its machines one by one, and \
                 remove each from Raft.",
            ),
            _ if self.hides_names => None,
            _ => finding.fix.advice.as_deref(),
        };
        let found = obstacle(format!("risk {code}"), verdict, what, advice.unwrap_or(rule.advice));
        if BEYOND_A_COPY.contains(&finding.code) {
            review.obstacles.push(found);
        } else {
            review.predictions.push((found, OF_THE_SEAL.contains(&finding.code)));
        }
    }
}

/// Whether the next files have the deployment too, and not only the servers' configuration.
fn is_whole(next: &Deployment, today: &Deployment) -> bool {
    next.deployed_by == today.deployed_by
}

fn findings(upgraded: &Deployment, next: Option<&Deployment>) -> Vec<Finding> {
    let Some(next) = next else { return upgraded.findings.clone() };
    if is_whole(next, upgraded) {
        return refused_change(upgraded, next).into_iter().chain(next.findings.clone()).collect();
    }
    let is_of_configuration = |finding: &&Finding| Code::CONFIGURATION.contains(&finding.code);
    let of_deployment = upgraded.findings.iter().filter(|finding| !is_of_configuration(finding));
    of_deployment.chain(next.findings.iter().filter(is_of_configuration)).cloned().collect()
}

/// `platform` is a noun phrase, such as `a Nomad job`.
fn lacking_commands(platform: &str) -> Obstacle {
    obstacle(
        "platform",
        Inconclusive,
        format!("The servers are deployed as {platform}, for which the plan has no commands."),
        "Write your own steps, which restart one standby at a time and the leader last. Try them on a test \
         cluster, and then accept this.",
    )
}

/// In a container, the other product needs more than another image.
fn lacking_image(platform: &Platform, after: &Deployment, product: Product) -> Option<Obstacle> {
    let (harm, change) = match platform {
        Platform::Kubernetes(_) => (
            "the service `vault-active` loses all its pods for good",
            "`server.extraLabels: { vault-active: \"true\" }` and `server.service.publishNotReadyAddresses: false`",
        ),
        Platform::Compose(_) => (
            "the server does not find its configuration",
            "the configuration in `/openbao/config` or a command that names it",
        ),
        _ => return None,
    };
    if after.images.iter().any(|image| image.product() == Some(product)) {
        return None;
    }
    let title = product.title();
    let what = format!("No files for {title} were given. If only the image changes, {harm}.");
    let advice =
        format!("Copy your files, give them the image of {title}, {change}, and name them with --to-files.");
    Some(obstacle("files of the move", Fail, what, &advice))
}

#[cfg(test)]
mod tests;
