//! A hand-built run whose client is a pod.

use vaultquake_model::record::SavedRun;
use vaultquake_model::testing::{RunBuilder, with_client};
use vaultquake_model::{ClientSeen, Entry, Event, FaultKind, PodStep};

/// The first number is the second in which its init container starts.
#[derive(Clone, Copy)]
pub enum Start {
    /// With the seconds that it waits.
    Served(f64, f64),
    Unserved(f64),
    Evicted(f64),
    Refused,
}

/// The fault `f1` lasts from 12 to 22 s, and the run 40 s. Each start is seen a second later.
pub fn with_pods(during_the_fault: &[Start]) -> SavedRun {
    let killed = RunBuilder::new()
        .phases(2e3, 12e3, 23e3, 40e3)
        .requested(12e3, "f1", FaultKind::Kill, "leader", &["n1"])
        .applied(12_001.0, "f1")
        .healed(22e3, "f1");
    let mut run = with_client(killed.build(), |_| true, true);
    run.info.scenario.deployment.client_path.clients[0].in_pod = true;
    for (pod, start) in (0..).zip([&[Start::Served(0.0, 0.5)], during_the_fault].concat()) {
        let mut add = |second: f64, step| {
            let event = Event::Client { client: "app".into(), seen: ClientSeen::Pod { pod, step } };
            run.journal.push(Entry { t_ms: second * 1e3, event });
        };
        add(0.0, PodStep::Requested { fault: if pod > 0 { Some("f1".into()) } else { None } });
        if let Start::Served(second, _) | Start::Unserved(second) | Start::Evicted(second) = start {
            add(second + 1.0, PodStep::Started { started_ms: second * 1e3 });
        }
        let end = match start {
            Start::Served(_, waited) => PodStep::HasSecret { waited_ms: waited * 1e3, restarts: 0 },
            Start::Unserved(_) => PodStep::WithoutSecret { errors: "Vault is sealed".into() },
            Start::Evicted(_) => PodStep::Lost { reason: "it was evicted".into() },
            Start::Refused => PodStep::Lost { reason: "exceeded quota".into() },
        };
        add(40.0, end);
    }
    run
}
