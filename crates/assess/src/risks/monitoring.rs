//! The risks of scrape jobs and alerts that do not work with a healthy cluster.

use crate::assessment::Risk;
use crate::plan::SCRAPE_FILE;
use crate::variant::Variant;
use crate::words::capitalised;
use std::collections::BTreeMap;
use vaultquake_inspect::intake::{Code, Harm};

/// A busy machine or a single fault can look the same, so three of four runs must agree.
pub fn risks(variant: &Variant) -> Vec<Risk> {
    let Some(rules) = &variant.deployment.rules else { return Vec::new() };
    let readings = variant.all_readings();
    let watched: Vec<_> = readings.filter_map(|reading| Some((reading.run, reading.monitoring?))).collect();
    let mut by_words = BTreeMap::<_, Vec<_>>::new();
    for (run, failures) in &watched {
        failures.iter().for_each(|failure| by_words.entry(&failure.what).or_default().push((run, failure)));
    }
    let mut risks = Vec::new();
    for seen in by_words.values().filter(|seen| seen.len() * 4 >= watched.len() * 3) {
        let (run, failure) = seen[0];
        let job = if failure.file.ends_with(SCRAPE_FILE) { rules.scrape.as_ref() } else { None };
        let alert = rules.alerts.iter().find(|alert| failure.what.contains(&format!(" {} ", alert.value.0)));
        let location =
            job.map(|job| &job.location).or(alert.or(rules.alerts.first()).map(|alert| &alert.location));
        let what = format!("{}.", capitalised(&failure.what));
        risks.push(Risk {
            id: format!("monitoring#{}", risks.len() + 1),
            causes: vec![format!("The cause: {}.", failure.cause.trim_end_matches(['.', ' ']))],
            evidence: vec![run.join("report.html")],
            ..Risk::new(Code::FileDoesNotWork, Harm::Unnoticed, what).at(location.cloned())
        });
    }
    risks
}
