//! The risks of files with which a program does not work, before any fault.

use crate::assessment::Risk;
use crate::variant::{FailedSetup, Variant};
use crate::words::capitalised;
use vaultquake_inspect::intake::{Code, Harm};

/// One risk for each cause. The same mistake often shows under the name of each node.
pub fn risks(variant: &Variant) -> Vec<Risk> {
    let mut failures = variant.confirmed_failures();
    failures.sort_by_key(|failed| (failed.failure.file.clone(), failed.first_host));
    failures.dedup_by(|one, other| one.failure.file == other.failure.file);
    let mut risks: Vec<Risk> = Vec::new();
    for FailedSetup { failure, run, .. } in failures {
        let location = variant.plan.given_file(&failure.file).map(|file| file.source.location(1));
        let what = format!("{}.", capitalised(&failure.what));
        let risk = Risk::new(Code::FileDoesNotWork, Harm::DoesNotStart, what).at(location);
        let id = if risks.is_empty() { risk.id.clone() } else { format!("{}#{}", risk.id, risks.len() + 1) };
        let causes = vec![format!("The cause: {}.", failure.cause.trim_end_matches('.'))];
        risks.push(Risk { id, causes, evidence: vec![run.join("report.html")], ..risk });
    }
    risks
}
