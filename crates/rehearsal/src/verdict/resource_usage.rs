//! Whether the new version needs more memory or goroutines. That needs attention, but prevents nothing.

use vaultquake_model::{CopyFinding, NotTested, UpgradeReport, Verdict, VersionUsage};

pub(super) fn judge(usage: &VersionUsage, report: &mut UpgradeReport) {
    if usage.rows.iter().any(|row| row.needs_more) {
        let advice = "Check that the limits of your nodes leave room for it.".to_owned();
        report.findings.push(CopyFinding { verdict: Verdict::Pass, what: usage.summary.clone(), advice });
    } else {
        report.not_tested.push(NotTested {
            what: "Memory over hours".to_owned(),
            used_by: Vec::new(),
            why: usage.summary.clone(),
            advice: "Run a steady scenario with `--for 2h` on the new version.".to_owned(),
        });
    }
}
