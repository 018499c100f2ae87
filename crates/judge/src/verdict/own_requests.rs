//! Whether the user's own requests were a load at all. A request that is always refused costs the server
//! nothing, and tests nothing.

use crate::facts::Facts;
use vaultquake_model::Phase;

/// The loads of which most requests were rejected while nothing disturbed the cluster.
pub(super) fn rejected(facts: &Facts) -> Vec<String> {
    let Some(steady) = facts.phase(Phase::Steady) else { return Vec::new() };
    let loads =
        facts.loads.iter().filter(|it| it.load.workload.is_user_defined() || it.load.workload.is_preset());
    // A ramp goes on until requests fail.
    let loads = loads.filter(|it| it.load.rate.ramp_length().is_none());
    let reasons = loads.filter_map(|load| {
        let counts = facts.of_load(load).counts_within(steady.start_ms, steady.end_ms);
        let served = counts.all - counts.unserved;
        let all = counts.all;
        if served * 2 < all {
            Some(format!("only {served} of {all} requests of {} succeeded in the steady phase", load.name))
        } else {
            None
        }
    });
    reasons.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::kill_run;
    use vaultquake_model::{ErrorKind, Outcome, Workload};

    #[test]
    fn a_request_that_is_refused_does_not_hide_behind_another_of_its_kind() {
        let mut run = kill_run().build();
        let scenario = &mut run.info.scenario;
        let route = scenario.load[0].route.clone();
        for (at, name) in ["works", "refused"].into_iter().enumerate() {
            scenario.load[at].workload = Workload::RequestRead;
            scenario.load[at].route = route.clone();
            scenario.load[at].options.name = Some(name.into());
        }
        assert_eq!(rejected(&Facts::of(&run)), [""; 0]);
        for op in run.history.iter_mut().filter(|op| op.load == Some(1)) {
            op.outcome = Outcome::Failed;
            op.error = Some(ErrorKind::Status);
            op.status = Some(403);
        }
        let facts = Facts::of(&run);
        let reasons = rejected(&facts);
        assert!(matches!(&reasons[..], [only] if only.contains("request.read refused via")), "{reasons:?}");
        assert!(facts.outages.iter().any(|outage| outage.operation == "request.read refused"));
    }
}
