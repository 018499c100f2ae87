//! Whether the new version needs more memory or goroutines. That needs attention, but prevents nothing.

use super::untested::not_tested;
use vaultquake_model::rehearsal::{CopyFinding, UpgradeReport};
use vaultquake_model::{Verdict, VersionUsage};

pub(super) fn judge(usage: &VersionUsage, report: &mut UpgradeReport) {
    if usage.rows.iter().any(|row| row.needs_more) {
        let advice = "Check that the limits of your nodes leave room for it.".to_owned();
        report.findings.push(CopyFinding { verdict: Verdict::Pass, what: usage.summary.clone(), advice });
    } else {
        let advice = "Run a steady scenario with `--for 2h` on the new version.";
        report.not_tested.push(not_tested("Memory over hours", &usage.summary, advice));
    }
}
