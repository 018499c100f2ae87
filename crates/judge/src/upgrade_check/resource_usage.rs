//! Whether the new version needs more memory, goroutines or open files. That needs attention, but prevents nothing.

use vaultquake_model::{CopyFinding, NotTested, UpgradeReport, Verdict, VersionUsage};

pub(super) fn judge(usage: &VersionUsage, report: &mut UpgradeReport) {
    if usage.rows.iter().any(|row| row.needs_more) {
        let advice = "Check that the limits of your nodes leave room for it.".to_owned();
        report.findings.push(CopyFinding { verdict: Verdict::Pass, what: usage.summary.clone(), advice });
    } else if let Some(load) = report.load.as_mut().filter(|_| !usage.rows.is_empty()) {
        load.said = format!("{} {}", load.said, usage.summary);
    } else {
        report.not_tested.push(NotTested {
            what: "The memory that the new version needs".to_owned(),
            used_by: Vec::new(),
            why: usage.summary.clone(),
            advice: "Run one scenario five times on each version, and `compare` the runs.".to_owned(),
        });
    }
}
