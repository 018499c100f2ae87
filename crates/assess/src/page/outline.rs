//! What is said before anything starts: the risks, the facts, the drills that follow, and the first
//! questions.

use super::summary::locations_of;
use super::{cluster, facts, total_loss};
use crate::assessment::{Risk, TotalLoss};
use crate::forecast::forecast;
use crate::inputs::{command_for_sheet, missing};
use crate::options::AssessOptions;
use crate::plan::unread_of_cluster;
use crate::questions;
use crate::statements::Statements;
use crate::total_loss::Evidence;
use crate::variant::Variant;
use crate::words::{duration, listed};
use serde_json::{Value, json};
use vaultquake_core::accept_file::AcceptedFinding;
use vaultquake_core::schedule::{AROUND_THE_FAULT, time_for};
use vaultquake_core::shell::shell_quote;
use vaultquake_model::counted;
use vaultquake_report::document::ParagraphKind::{Hanging, Line, Normal};
use vaultquake_report::document::SectionKind::Main;
use vaultquake_report::document::Shape::Short;
use vaultquake_report::document::{Block, Format, Table, group, list, more, row, terminal};

const FILES_SHOWN: usize = 20;
const FILES_SHOWN_BRIEFLY: usize = 5;

pub struct Outline<'o> {
    pub variant: &'o Variant,
    pub options: &'o AssessOptions,
    pub accepted: &'o [AcceptedFinding],
    /// The facts of the files that `--against` names.
    pub old_facts: Option<Vec<vaultquake_inspect::intake::SheetRow>>,
    /// The number of files of no known kind.
    pub ignored: usize,
    pub server: &'o str,
    pub at_once: u16,
    /// Without `-v`, the plan is about one screen.
    pub is_verbose: bool,
    /// What the logins of the audit log add up to.
    pub growth: Option<String>,
}

fn section(title: &str, items: impl IntoIterator<Item = String>) -> Option<Block> {
    let items: Vec<_> = items.into_iter().collect();
    if items.is_empty() { None } else { Some(Main.titled(title, list(items))) }
}

impl Outline<'_> {
    pub fn before_drills(&self) -> String {
        terminal::render(&group![self.title(), self.facts(), self.drills(), self.questions()], false)
    }

    pub fn whole(&self, risks: &[Risk], colour: bool) -> String {
        let Variant { deployment, plan, .. } = self.variant;
        let risk = |risk: &Risk| {
            format!("{} [{}] {}", risk.describe(), risk.code.name(), locations_of(&risk.locations))
        };
        let source = if deployment.running.is_some() { "Read" } else { "Read from the files" };
        let no_risk = if risks.is_empty() {
            Some("No risk was found so far. The drills may show some.".to_owned())
        } else {
            None
        };
        let shown = if self.is_verbose { FILES_SHOWN } else { FILES_SHOWN_BRIEFLY };
        let details = group![
            (!deployment.files.is_empty() || self.ignored > 0).then(|| self.files()),
            section("Your promises and rates", self.promises()),
            section("What more files would add", missing(deployment)),
        ];
        let hint = "With -v: the files, each unknown loss, and the drills that are not needed.";
        let text = group![
            self.title(),
            section(&format!("{source}, and not tried"), risks.iter().map(risk).chain(no_risk)),
            total_loss::section(&self.total_loss(), Format::Terminal, self.is_verbose),
            self.facts(),
            (!deployment.not_understood.is_empty()).then(|| Main
                .titled(facts::NOT_UNDERSTOOD, facts::not_understood(&deployment.not_understood, shown))),
            self.is_verbose.then_some(details),
            section("Changed from the old files", self.changed_facts()),
            section("Growth", self.growth.clone()),
            section("Assumed", plan.assumptions.iter().chain(&deployment.assumptions).cloned()),
            self.drills(),
            self.questions(),
            (!self.is_verbose).then(|| group![Block::Gap, Normal.text(hint)]),
        ];
        terminal::render(&text, colour)
    }

    fn changed_facts(&self) -> impl Iterator<Item = String> {
        let rows = self.old_facts.iter().flatten().zip(self.variant.deployment.facts.sheet());
        rows.filter(|(old, new)| old.value != new.value).map(|(old, new)| {
            let [from, to] = [&old.value, &new.value].map(|value| value.as_deref().unwrap_or("unknown"));
            format!("{}: from {from} to {to}", new.fact.describe().label)
        })
    }

    pub fn json(&self, risks: &[Risk]) -> Value {
        let Variant { deployment, plan, .. } = self.variant;
        json!({
            "deployment": deployment.name,
            "facts": deployment.facts.sheet(),
            "questions": questions::sentences(deployment),
            "risks": risks,
            "total_loss": self.total_loss(),
            "files": deployment.files,
            "unread": deployment.unread,
            "not_understood": deployment.not_understood,
            "drills": plan.drills.iter().chain(&plan.of_cluster).map(|drill| drill.event).collect::<Vec<_>>(),
            "not_run": plan.not_run,
            "gaps": plan.gaps,
            "growth": self.growth,
            "collected": deployment.running,
        })
    }

    pub fn total_loss(&self) -> TotalLoss {
        Evidence { variant: self.variant, restore: None, without_key: None }
            .judge()
            .with_accepted(self.accepted)
    }

    fn title(&self) -> Block {
        let deployment = &self.variant.deployment;
        Block::Title(format!("{}: {} at {}", deployment.name, deployment.deployed_by, deployment.location))
    }

    fn facts(&self) -> Block {
        let deployment = &self.variant.deployment;
        let unread = deployment.unread.iter().map(|file| format!("{}: {}", file.path.display(), file.reason));
        let (rows, unknown): (Vec<_>, Vec<_>) =
            deployment.facts.sheet().into_iter().partition(|row| self.is_verbose || row.value.is_some());
        let unknown = listed(unknown.iter().map(|row| row.fact.describe().label), "and");
        let unknown =
            if unknown.is_empty() { None } else { Some(Normal.text(format!("Unknown: {unknown}."))) };
        group![
            Main.titled("Facts", group![facts::sheet(&rows, Format::Terminal), unknown]),
            self.cluster(),
            section("Not used", unread),
        ]
    }

    fn cluster(&self) -> Option<Block> {
        let record = self.variant.deployment.running.as_ref()?;
        let mut statements = Statements::default();
        let summary = crate::running::judge(
            self.variant,
            &forecast(self.variant, self.options.slo),
            &[],
            &mut statements,
        )?
        .summary;
        let past = if record.history.is_some() { statements.all } else { Vec::new() };
        let past = past.into_iter().map(|statement| statement.text);
        let unknown = unread_of_cluster(record).into_iter().map(|difference| difference.done);
        Some(Main.titled(
            "The running cluster",
            group![
                Normal.text(summary),
                self.is_verbose.then(|| Block::from(cluster::told(record))),
                list(past.chain(unknown).chain(statements.undecided))
            ],
        ))
    }

    fn files(&self) -> Block {
        let deployment = &self.variant.deployment;
        let files =
            deployment.files.iter().map(|file| row![file.taken_for.name(), file.path.to_string_lossy()]);
        let files = Table::new(&[("", Short), ("", Short)], files).cut(FILES_SHOWN, "files");
        let ignored = self.ignored.saturating_sub(deployment.not_understood.len()) as u64;
        let ignored = if ignored > 0 {
            Some(Normal.text(format!("Left aside, as not about this cluster: {}.", counted(ignored, "file"))))
        } else {
            None
        };
        Main.titled("Files", group![files, ignored])
    }

    fn drills(&self) -> Block {
        let Variant { deployment, plan, .. } = self.variant;
        let length = time_for(plan.drills.iter().map(|drill| AROUND_THE_FAULT + drill.hold.0), self.at_once)
            + plan.of_cluster.iter().map(|drill| AROUND_THE_FAULT + drill.hold.0).max().unwrap_or_default();
        let names: Vec<_> =
            plan.drills.iter().chain(&plan.of_cluster).map(|drill| drill.event.name()).collect();
        let left_out = plan.not_run.iter().filter(|drill| self.is_verbose || drill.is_needed);
        let left_out = left_out.map(|drill| format!("not {}: {}", drill.event.name(), drill.reason));
        let title =
            format!("{}, about {}", counted(names.len() as u64, "drill"), duration(length.as_secs_f64()));
        let cluster = format!(
            "They run on {} of {} with the storage {}, and send requests {}.",
            plan.nodes,
            self.server,
            crate::plan::storage(deployment).name(),
            plan.route
        );
        Main.titled(
            title,
            group![
                Normal.text(cluster),
                Hanging.text(names.join(", ")),
                list(left_out.chain(plan.gaps.iter().cloned()))
            ],
        )
    }

    fn questions(&self) -> Option<Block> {
        let questions = questions::sentences(&self.variant.deployment);
        let mut command = command_for_sheet(&self.options.paths, self.options.env.as_deref());
        if self.options.cluster.is_some()
            && let Some(record) = &self.variant.deployment.running
        {
            command += &format!(" --cluster {}", shell_quote(&record.address));
        }
        for (option, file) in [("ca-cert", &self.options.ca_cert), ("token-file", &self.options.token_file)] {
            command.extend(
                file.as_ref().map(|file| format!(" --{option} {}", shell_quote(&file.to_string_lossy()))),
            );
        }
        let way_out = if self.options.write.is_none() {
            Some(group![
                Normal.text("ON TRACK needs an answer to each. This command writes them all into a file:"),
                Line.text(format!("  {command}"))
            ])
        } else {
            None
        };
        let shown = if self.is_verbose { questions.len() } else { questions::QUESTIONS_SHOWN };
        let content =
            group![list(questions.iter().take(shown)), more(questions.len(), shown, "with -v"), way_out];
        if questions.is_empty() { None } else { Some(Main.titled("Open questions", content)) }
    }

    fn promises(&self) -> Vec<String> {
        let promises = &self.variant.deployment.promises;
        let limits = [
            ("failover", promises.failover),
            ("RTO", promises.rto),
            ("RPO", promises.rpo),
            ("time to respond", promises.time_to_respond),
        ];
        let slo = match self.options.slo.or(promises.slo_percent) {
            Some(percent) => format!("SLO {percent} %"),
            None => format!("no SLO, so the forecast takes {} %", crate::forecast::SLO_DEFAULT),
        };
        let limits = limits.into_iter().filter_map(|(name, limit)| Some(format!("{name} {}", limit?)));
        let rates =
            promises.events_per_month.iter().map(|(event, rate)| format!("{}: {rate} a month", event.name()));
        [slo].into_iter().chain(limits).chain(rates).collect()
    }
}
