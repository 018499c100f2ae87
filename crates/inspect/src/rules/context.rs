//! What a rule is, and its view of a deployment.

use crate::rules::details::*;
use crate::rules::facts::*;
use crate::rules::running::Record;
use crate::rules::uncertain::{Guesses, Uncertain};
use crate::rules::{Code, Finding, Harm, Located, OnUpgrade, SourceLocation};
use vaultquake_model::Product;

pub struct Rule {
    /// The usual harm. A finding can have another.
    pub harm: Harm,
    pub on_upgrade: OnUpgrade,
    /// One sentence, which is also that of a finding without words of its own.
    pub summary: &'static str,
    pub explanation: &'static str,
    /// A part of a file or of a result that has this problem.
    pub example: &'static str,
    pub advice: &'static str,
    pub checks: &'static [Check],
}

pub enum Check {
    One(fn(&Context) -> Option<Finding>),
    Many(fn(&Context) -> Vec<Finding>),
    /// A reader has seen this property, which is a finding by itself.
    Has(Property),
    /// A drill or a linter makes the finding, and is given these facts.
    External(&'static [FactName]),
}

impl Rule {
    pub fn help_as_markdown(&self) -> String {
        let Self { summary, explanation, example, advice, .. } = self;
        let harm = match self.harm {
            Harm::LosesData => "data can be lost",
            Harm::DoesNotStart => "the cluster does not come up",
            Harm::NeedsPerson => "an outage lasts until a person acts",
            Harm::BreaksPromise => "a promise is missed",
            Harm::Outage => "an outage that ends by itself",
            Harm::Unnoticed => "a failure goes unnoticed",
            Harm::LessReserve => "less reserve than it seems",
        };
        let on_upgrade = self.on_upgrade.in_words().map(|effect| format!("* **In an upgrade:** {effect}.\n"));
        let on_upgrade = on_upgrade.unwrap_or_default();
        format!(
            "{summary} {explanation}\n\n```text\n{example}\n```\n\n* **Usual harm:** {harm}.\n{on_upgrade}* **Advice:** {advice}\n"
        )
    }

    pub(crate) fn finding(&self, code: Code) -> Finding {
        Finding::of_harm(code, self.harm, self.summary).advising(self.advice)
    }

    pub(crate) fn run(&self, code: Code, input: &Input, findings: &mut Vec<Finding>) {
        for check in self.checks {
            let Input { details, record, .. } = *input;
            let guesses = Guesses::default();
            let context = Context { details, record, input, earlier: findings, code, rule: self, guesses };
            let found = match check {
                Check::One(check) => check(&context).into_iter().collect::<Vec<_>>(),
                Check::Many(check) => check(&context),
                Check::Has(property) => {
                    context.report_property(*property, self.summary).into_iter().collect::<Vec<_>>()
                }
                Check::External(_) => continue,
            };
            let guesses = context.guesses.all();
            findings.extend(found.into_iter().map(|finding| Finding { guesses: guesses.clone(), ..finding }));
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Input<'d> {
    pub facts: &'d Facts,
    pub sheet: &'d [SheetRow],
    pub details: &'d Details,
    pub record: Option<&'d Record>,
}

/// Each check gets its own, which notes the guesses that the check reads.
pub struct Context<'d> {
    pub details: &'d Details,
    /// What a running cluster has told.
    pub record: Option<&'d Record>,
    input: &'d Input<'d>,
    earlier: &'d [Finding],
    code: Code,
    rule: &'d Rule,
    guesses: Guesses,
}

impl<'d> Context<'d> {
    fn facts(&self, read: FactName) -> &'d Facts {
        guess_about(read, self.input.sheet).iter().for_each(|guess| self.guesses.note(guess));
        self.input.facts
    }

    pub fn read<'v, T>(&self, detail: &'v Uncertain<T>) -> &'v T {
        detail.open(&self.guesses)
    }

    pub fn product(&self) -> Option<Product> {
        self.facts(FactName::Product).product.value().copied()
    }

    pub fn may_report_lost_leader(&self) -> bool {
        self.facts(FactName::Product);
        self.nodes() > 1 && self.facts(FactName::Version).may_report_lost_leader()
    }

    pub fn nodes(&self) -> u8 {
        self.facts(FactName::Nodes).node_count()
    }

    /// The nodes that may lead.
    pub fn voting_nodes(&self) -> u8 {
        self.facts(FactName::Nodes).voter_count()
    }

    /// Only if the product and the version are known.
    pub fn is_community_vault(&self) -> bool {
        let facts = self.input.facts;
        facts.product.known() == Some(&Product::Vault)
            && facts.version.known().is_some_and(|version| !version.contains("ent"))
    }

    /// Where the files or a statement say that nodes do not vote. `None` if all vote.
    pub fn location_of_non_voters(&self) -> Option<&'d SourceLocation> {
        let facts = self.input.facts;
        if facts.non_voter_count() > 0 { facts.non_voters.location() } else { None }
    }

    /// `None` without Raft, or if their number is not known. A redundancy zone of Vault Enterprise has one
    /// voter.
    pub fn voters(&self) -> Option<u8> {
        if self.storage() != "raft" || self.record.is_some_and(|record| record.dead_voters().next().is_some())
        {
            return None;
        }
        let zones = &self.details.redundancy_zones;
        let is_community =
            || self.facts(FactName::Version).version.value().is_some_and(|version| !version.contains("ent"));
        if zones.is_empty() || self.record.is_some() || is_community() {
            return Some(self.voting_nodes());
        }
        if zones.iter().flatten().count() == usize::from(self.nodes()) {
            Some(zones.iter().collect::<std::collections::BTreeSet<_>>().len() as u8)
        } else {
            None
        }
    }

    pub fn nodes_in_largest_zone(&self) -> Option<u8> {
        self.nodes();
        self.facts(FactName::Zones).nodes_in_largest_zone()
    }

    pub fn storage(&self) -> &'d str {
        self.facts(FactName::Storage).storage_type()
    }

    pub fn seal(&self) -> Option<&'d str> {
        self.facts(FactName::Seal).seal.value().map(String::as_str)
    }

    pub fn has_auto_unseal(&self) -> bool {
        self.seal().is_some_and(|seal| seal != SHAMIR)
    }

    pub fn is_unsealed_by_people(&self) -> bool {
        self.facts(FactName::Unseal).unseal.value() == Some(&Unsealer::People)
    }

    pub fn restarts(&self) -> Option<bool> {
        self.facts(FactName::Restarts).restarts.value().copied()
    }

    pub fn audit_devices(&self) -> &'d [Located<AuditDevice>] {
        self.facts(FactName::Audit).audit.value().map_or(&[], Vec::as_slice)
    }

    pub fn backup(&self) -> Option<Backup> {
        self.facts(FactName::Backup).backup.value().copied()
    }

    /// The job that backs the store up, unless there are several.
    pub fn only_backup_job(&self) -> Option<&'d BackupJob> {
        let [job] = &self.details.backup.jobs[..] else { return None };
        Some(self.read(job))
    }

    /// A job that runs less often is not the backup that counts.
    pub fn most_frequent_backup_jobs(&self) -> &'d [BackupJob] {
        self.read(&self.details.backup.most_frequent).as_slice()
    }

    pub fn backup_bucket(&self) -> Option<&'d Bucket> {
        self.only_backup_job()?;
        Some(self.read(self.details.backup.bucket.as_ref()?))
    }

    pub fn seal_key(&self) -> Option<&'d KmsKey> {
        Some(self.read(self.details.seal_key.as_ref()?)).filter(|key| self.seal() == Some(key.seal))
    }

    pub fn options(&self) -> &'d ServerOptions {
        self.read(&self.details.options)
    }

    pub fn balancer(&self) -> Option<&'d Balancer> {
        Some(self.read(self.details.balancer.as_ref()?))
    }

    /// The balancer, if it has a working check and several nodes to choose from.
    pub fn choosing_balancer(&self) -> Option<&'d Balancer> {
        self.balancer().filter(|balancer| {
            balancer.failure.is_none()
                && balancer.listed_nodes != Some(1)
                && (balancer.listed_nodes.is_some() && self.location_of(FactName::Nodes).is_none()
                    || self.nodes() > 1)
        })
    }

    pub fn alerts(&self) -> &'d [Alert] {
        self.read(&self.details.alerts).as_slice()
    }

    pub fn alerts_on(&self, metric: &'static str) -> impl Iterator<Item = &'d Alert> + use<'d> {
        self.alerts().iter().filter(move |alert| alert.watches.contains(metric))
    }

    pub fn for_clients(&self, check: impl Fn(&ClientOptions) -> Option<Finding>) -> Vec<Finding> {
        self.details.clients.iter().filter_map(check).collect()
    }

    /// `None` unless the fact was stated or read.
    pub fn location_of(&self, name: FactName) -> Option<SourceLocation> {
        self.input.sheet.iter().find(|row| row.fact == name)?.location.clone()
    }

    /// `None` if a linter or an earlier rule has reported one of these.
    pub fn unless_reported(&self, codes: &[Code]) -> Option<()> {
        if self.earlier.iter().all(|finding| !codes.contains(&finding.code)) { Some(()) } else { None }
    }

    /// The same for codes by which `kube check` speaks of a service. They say nothing of an HAProxy or nginx.
    pub fn unless_reported_for_service(&self, codes: &[Code]) -> Option<()> {
        if let BalancerKind::Other(_) = self.balancer()?.kind {
            self.unless_reported(codes)
        } else {
            Some(())
        }
    }

    /// A finding with the summary, the harm and the advice of the rule.
    pub fn finding(&self, location: &SourceLocation) -> Finding {
        self.report(self.rule.summary, location)
    }

    /// The same in other words.
    pub fn report(&self, what: impl Into<String>, location: &SourceLocation) -> Finding {
        self.report_at(what, [location.clone()])
    }

    pub fn report_at(
        &self,
        what: impl Into<String>,
        locations: impl IntoIterator<Item = SourceLocation>,
    ) -> Finding {
        Finding { what: what.into(), ..self.rule.finding(self.code).at(locations) }
    }

    /// One finding for all places that have the property. `{name}` in `what` stands for the name of the
    /// first.
    pub fn report_property(&self, property: Property, what: &str) -> Option<Finding> {
        let all = self.details.observations.iter().filter(|observation| observation.property == property);
        let first = all.clone().min_by_key(|observation| !observation.location.is_certain())?;
        let as_certain =
            all.filter(|observation| observation.location.is_certain() == first.location.is_certain());
        let mut locations: Vec<_> =
            as_certain.map(|observation| self.read(&observation.location).clone()).collect();
        let mut seen = std::collections::BTreeSet::new();
        locations.retain(|location| seen.insert(location.clone()));
        let finding = self.report_at(what.replace("{name}", &first.name), locations);
        Some(finding.advising(format!("{} {}", self.rule.advice, first.effect_of_edit).trim_end()))
    }
}
