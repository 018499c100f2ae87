//! `client.startup`: how long pods that started during a fault waited for their secret. The worst fault
//! counts.
//!
//! Pods start only every few seconds, and Kubernetes may delay or refuse them. One that started between two
//! of them could have waited longer. So the interval reaches up to the longest time of the fault in which no
//! pod got its secret.

use super::measurement::{Judged, Measurement, ms_in, not_a_time};
use super::verdict_of;
use crate::facts::{Facts, FaultFact, PodEnd, PodStart, deliveries};
use vaultquake_model::{Bound, Verdict, counted};

pub fn judge(facts: &Facts, bound: Bound) -> Judged {
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    if !facts.run.info.scenario.deployment.client_path.has_pods() {
        return Measurement::unknown("pods start only with `--backend kubernetes`").into();
    }
    let mut parts = Vec::new();
    let mut baselines = Vec::new();
    for seen in deliveries(facts.run) {
        let usual_ms = seen.pods.iter().find(|pod| pod.fault.is_none()).and_then(PodStart::waited_ms);
        let usual = usual_ms.map(|usual_ms| Measurement::exact(&bound, usual_ms * unit));
        baselines
            .extend(usual.iter().map(|usual| usual.breakdown(&format!("{} before the faults", seen.client))));
        for fault in facts.disturbing_faults() {
            let pods: Vec<_> = seen.pods.iter().filter(|pod| pod.fault == Some(&fault.id)).collect();
            let mut figure = during(fault, &pods, &bound, unit);
            if figure.measured.is_some()
                && let Some(usual_ms) = usual_ms
            {
                figure.note += &format!("; before the faults a pod waited {:.1} s", usual_ms / 1e3);
            }
            if usual.as_ref().is_some_and(|usual| usual.verdict == Verdict::Fail) {
                let reason = format!("{}, which already misses the limit", figure.note);
                figure = figure.doubted(reason);
            }
            parts.push((format!("{} during {}", seen.client, fault.id), figure));
        }
    }
    let mut judged = Judged::worst(&bound, parts, "no fault took effect");
    judged.breakdown.splice(..0, baselines);
    judged
}

fn during(fault: &FaultFact, pods: &[&PodStart], bound: &Bound, unit: f64) -> Measurement {
    let lost =
        |pod: &&PodStart<'_>| if let PodEnd::Lost(reason) = pod.end { Some(reason.to_owned()) } else { None };
    let lost: Vec<String> = pods.iter().filter_map(lost).collect();
    let waits: Vec<_> =
        pods.iter().filter_map(|pod| Some((*pod, pod.started_ms()?, pod.waited_ms()?))).collect();
    let Some(&(slowest, started_ms, waited_ms)) = waits.iter().max_by(|a, b| a.2.total_cmp(&b.2)) else {
        let reason = lost.first().map(|reason| format!(": {reason}")).unwrap_or_default();
        return Measurement::unknown(format!("no pod was seen to start{reason}"));
    };
    let served = pods.iter().filter(|pod| pod.served_ms().is_some()).count();
    let gap_ms = longest_gap_ms(fault, pods);
    let mut note = format!(
        "{served} of {} got the secret; the slowest started {:.1} s after the fault and {}",
        counted(waits.len() as u64, "new pod"),
        (started_ms - fault.requested_ms).max(0.0) / 1e3,
        describe_wait(slowest, waited_ms)
    );
    if let Some(reason) = lost.first() {
        note += &format!("; {} could not be measured ({reason})", counted(lost.len() as u64, "more pod"));
    }
    let interval = [waited_ms * unit, waited_ms.max(gap_ms) * unit];
    let healed_ms = if fault.kind.is_one_shot() { None } else { fault.healed_ms() };
    let uncertainty = match verdict_of(bound, interval) {
        Verdict::Fail => None,
        _ if healed_ms.is_some_and(|healed_ms| waits.iter().all(|wait| wait.1 > healed_ms)) => {
            Some("no pod started before the fault was healed".to_owned())
        }
        _ if served < pods.iter().filter(|pod| pod.started_ms().is_some()).count() => {
            Some("not every pod was watched until it had its secret".to_owned())
        }
        Verdict::Pass => None,
        Verdict::Inconclusive => {
            Some(format!("no pod got its secret for {:.1} s, so another might miss the limit", gap_ms / 1e3))
        }
    };
    let (verdict, note) = match uncertainty {
        Some(reason) => (Verdict::Inconclusive, format!("{reason}; {note}")),
        None => (verdict_of(bound, interval), note),
    };
    Measurement {
        measured: Some(interval[0]),
        interval: Some(interval),
        samples: waits.len() as u64,
        verdict,
        note,
    }
}

fn describe_wait(pod: &PodStart, waited_ms: f64) -> String {
    let seconds = waited_ms / 1e3;
    match pod.end {
        PodEnd::HasSecret { restarts: 0, .. } => format!("waited {seconds:.1} s"),
        PodEnd::HasSecret { restarts, .. } => {
            format!(
                "waited {seconds:.1} s, with {} of its init container",
                counted(restarts.into(), "restart")
            )
        }
        _ => format!("still waited after {seconds:.1} s"),
    }
}

fn longest_gap_ms(fault: &FaultFact, pods: &[&PodStart]) -> f64 {
    let mut times: Vec<f64> = pods.iter().filter_map(|pod| pod.served_ms()).collect();
    times.extend([fault.requested_ms].into_iter().chain(fault.over_ms()));
    times.sort_by(f64::total_cmp);
    times.windows(2).map(|pair| pair[1] - pair[0]).fold(0.0, f64::max)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::pod_testing::{Start, with_pods};

    /// The fault lasts from 12 to 22 s. Before it, a pod waits 0.5 s.
    fn judged(starts: &[Start], bound: &str) -> (Verdict, Option<f64>, String) {
        let figure = judge(&Facts::of(&with_pods(starts)), bound.parse().unwrap()).figure;
        (figure.verdict, figure.measured, figure.note)
    }

    #[test]
    fn the_slowest_pod_counts() {
        let starts = [Start::Served(13.0, 8.0), Start::Served(18.0, 2.0), Start::Served(23.0, 0.5)];
        let note = "app during f1: 3 of 3 new pods got the secret; the slowest started 1.0 s after the \
                    fault and waited 8.0 s; before the faults a pod waited 0.5 s";
        assert_eq!(judged(&starts, "< 10 s"), (Verdict::Pass, Some(8.0), note.to_owned()));
        assert_eq!(judged(&starts, "< 7 s"), (Verdict::Fail, Some(8.0), note.to_owned()));
    }

    #[test]
    fn a_pod_without_its_secret_never_passes() {
        let starts = [Start::Unserved(13.0), Start::Served(14.0, 0.5), Start::Served(19.0, 0.5)];
        let (verdict, _, note) = judged(&starts, "< 20 s");
        assert!(
            verdict == Verdict::Fail && note.contains("2 of 3") && note.contains("after 26.0 s"),
            "{note}"
        );
        assert_eq!(judged(&starts, "< 1 h").0, Verdict::Inconclusive);
    }

    #[test]
    fn what_kubernetes_did_is_neither_a_failure_nor_a_pass() {
        for (starts, reason) in [
            (&[][..], "no pod was seen to start"),
            (&[Start::Refused], "no pod was seen to start: exceeded quota"),
            (&[Start::Served(22.5, 0.5)], "no pod started before the fault was healed"),
            (&[Start::Evicted(13.0), Start::Served(18.0, 0.5)], "not every pod was watched"),
        ] {
            let (verdict, _, note) = judged(starts, "< 1 h");
            assert!(verdict == Verdict::Inconclusive && note.contains(reason), "{note}");
        }
    }

    #[test]
    fn quick_pods_do_not_pass_for_a_time_in_which_none_started() {
        for starts in [[Start::Refused, Start::Served(20.0, 0.5)], [Start::Served(13.0, 0.5), Start::Refused]]
        {
            let (verdict, _, note) = judged(&starts, "< 5 s");
            assert!(verdict == Verdict::Inconclusive && note.contains("for 8.5 s"), "{note}");
            assert_eq!(judged(&starts, "< 9 s").0, Verdict::Pass);
        }
    }

    #[test]
    fn a_limit_that_is_missed_without_a_fault_says_nothing_about_the_fault() {
        let (verdict, _, note) = judged(&[Start::Served(13.0, 0.6)], "< 400 ms");
        assert!(verdict == Verdict::Inconclusive && note.ends_with("already misses the limit"), "{note}");
    }
}
