//! What is said before anything starts: what each file was taken for, and which drills follow.

use super::summary::places;
use crate::inputs::missing;
use crate::plan::{Plan, storage};
use crate::schedule::{AROUND_THE_FAULT, time_for};
use crate::words::duration;
use vaultquake_intake::Deployment;
use vaultquake_model::counted;
use vaultquake_report::document::ParagraphKind::{Hanging, Normal};
use vaultquake_report::document::SectionKind::Main;
use vaultquake_report::document::Shape::Short;
use vaultquake_report::document::{Block, Table, group, list, row, terminal};

const FILES_SHOWN: usize = 30;

pub struct Outline<'o> {
    pub deployment: &'o Deployment,
    pub plan: &'o Plan,
    /// The number of files of no known kind.
    pub ignored: usize,
    pub server: &'o str,
    pub at_once: u16,
    pub slo_percent: Option<f64>,
}

impl Outline<'_> {
    /// `is_all` adds what an assessment says on its page.
    pub fn terminal(&self, is_all: bool, colour: bool) -> String {
        let Self { deployment, plan, .. } = self;
        let config = &deployment.server.config;
        let title = format!(
            "{}: {} of {}, {}, seal {}",
            deployment.name,
            counted(deployment.server.nodes.into(), "node"),
            self.server,
            config
                .untested_storage
                .clone()
                .unwrap_or_else(|| format!("storage {}", storage(deployment).name())),
            config.seal.as_deref().unwrap_or("shamir"),
        );
        let files = deployment.files.iter().map(|file| row![file.taken_for, file.path.to_string_lossy()]);
        let files = Table::new(&[("", Short), ("", Short)], files).cut(FILES_SHOWN, "files");
        let ignored = (self.ignored > 0).then(|| {
            Normal.text(format!("Left aside, as of no known kind: {}.", counted(self.ignored as u64, "file")))
        });
        let unread = deployment.unread.iter().map(|file| format!("{}: {}", file.path.display(), file.why));
        let length = time_for(plan.drills.iter().map(|drill| AROUND_THE_FAULT + drill.hold.0), self.at_once);
        let names = Vec::from_iter(plan.drills.iter().map(|drill| drill.event.name())).join(", ");
        let left_out = plan
            .not_run
            .iter()
            .filter(|it| is_all || it.is_needed)
            .map(|it| format!("not {}: {}", it.event.name(), it.why));
        let drills = format!(
            "{} with requests {}, about {}",
            counted(plan.drills.len() as u64, "drill"),
            plan.route,
            duration(length.as_secs_f64())
        );
        let weaknesses =
            deployment.weaknesses.iter().map(|it| format!("{} ({})", it.what, places(&it.places)));
        let section =
            |title: &str, items: Vec<String>| (!items.is_empty()).then(|| Main.titled(title, list(items)));
        let text = group![
            Block::Title(title),
            Main.titled("Files", group![files, ignored]),
            section("Your promises and rates", self.promises()),
            section("Not used", unread.collect()),
            section("What more files would add", missing(deployment)),
            section(
                "Assumed",
                plan.assumptions.iter().chain(&deployment.assumptions).filter(|_| is_all).cloned().collect()
            ),
            section("Read from the files, and not tried", weaknesses.filter(|_| is_all).collect()),
            Main.titled(drills, group![Hanging.text(names), list(left_out.chain(plan.gaps.iter().cloned()))]),
        ];
        terminal::render(&text, colour)
    }

    fn promises(&self) -> Vec<String> {
        let own = &self.deployment.promises;
        let limits = [
            ("failover", own.failover),
            ("RTO", own.rto),
            ("RPO", own.rpo),
            ("time to respond", own.time_to_respond),
        ];
        let slo = self.slo_percent.or(own.slo_percent).map(|percent| format!("SLO {percent} %"));
        let limits = limits.into_iter().filter_map(|(name, limit)| Some(format!("{name} {}", limit?)));
        let rates =
            own.events_per_month.iter().map(|(event, rate)| format!("{}: {rate} a month", event.name()));
        slo.into_iter().chain(limits).chain(rates).collect()
    }
}
