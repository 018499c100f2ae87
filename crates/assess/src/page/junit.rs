//! An assessment for CI: the verdict, each risk, and each drill.

use crate::assessment::Assessment;
use vaultquake_model::Verdict;
use vaultquake_report::{Check, junit_of_checks};

pub fn junit(assessment: &Assessment) -> String {
    let change = assessment.change.as_ref();
    let (standing, headline, undecided) = match change {
        Some(change) => (change.standing, &change.headline, &change.undecided),
        None => (assessment.standing, &assessment.headline, &assessment.undecided),
    };
    let mut checks = Vec::new();
    let mut add = |name: String, decides, verdict, text: &str, details: &[String]| {
        checks.push(Check { name, decides, verdict, text: text.to_owned(), detail: details.join("\n") });
    };
    add("verdict".to_owned(), true, standing.into(), headline, undecided);
    for risk in &assessment.risks {
        let decides = change.map_or(risk.is_grave(), |change| change.new_risks.contains(&risk.id));
        let detail: Vec<_> =
            risk.locations.iter().map(ToString::to_string).chain(risk.causes.iter().cloned()).collect();
        let verdict = if risk.question.is_some() { Verdict::Inconclusive } else { Verdict::Fail };
        add(format!("risk {}", risk.id), decides, verdict, &risk.describe(), &detail);
    }
    for cost in &assessment.forecast.events {
        let is_harmful =
            assessment.risks.iter().any(|risk| risk.is_grave() && risk.events.contains(&cost.event));
        let verdict = if is_harmful { Verdict::Fail } else { Verdict::Pass };
        let outage = cost.measured_s.as_duration();
        add(format!("drill {}", cost.event.name()), false, verdict, &format!("outage: {outage}"), &[]);
    }
    for drill in assessment.not_run.iter().filter(|drill| drill.is_needed) {
        let name = format!("drill {}", drill.event.name());
        add(name, change.is_none(), Verdict::Inconclusive, &drill.reason, &[]);
    }
    junit_of_checks(&format!("assess {}", assessment.deployment), &checks)
}
