//! Tests of the timeline, on scripted nodes.

use super::*;
use crate::fault::testing::{context, journal, keep_seeing};
use serde_json::json;
use vaultquake_client::testing::Scripted;
use vaultquake_cluster::bootstrap::Quiet;
use vaultquake_load::{Keyspace, KeyspacePlan};
use vaultquake_model::Role;

fn timeline(faults: Arc<FaultContext>) -> Arc<Timeline> {
    let plan = KeyspacePlan { shared: 1, cas: 0 };
    let keys = Arc::new(Keyspace::new(plan, "secret".into(), Vec::new(), "canary".into()));
    let history = std::sync::mpsc::channel().0;
    let engine = LoadEngine::new(faults.view.clone(), keys, faults.journal.clone(), Vec::new(), history);
    let settle_within = Duration::from_millis(200);
    Arc::new(Timeline {
        recorded: Default::default(),
        faults,
        engine,
        stop: Stop::default(),
        progress: Arc::new(Quiet),
        pods: PodStarter::default(),
        settle_within,
        long_run: None,
        damage_checks: DamageChecks::default(),
        other_cluster: None,
        haproxy: None,
        kubelet: None,
        ends_at_failure: false,
    })
}

#[tokio::test]
async fn no_further_node_is_hit_when_one_could_not_be_healed() {
    let node = Scripted::start(|_, _| None).await;
    let (faults, folder) = context(&[&node, &node, &node], None);
    faults.view.saw(2, Role::Active);
    let step = Step::plain(Span::default(), FaultKind::Kill, Target::Each, Some(Span::from_ms(1)));
    timeline(faults).run(&[step], 1).await;
    let events: Vec<_> = journal(&folder).into_iter().map(|entry| entry.event).collect();
    let requested = events.iter().filter(|event| matches!(event, Event::FaultRequested { .. }));
    assert_eq!(requested.count(), 1, "{events:?}");
    assert!(matches!(events.last(), Some(Event::HealFailed { fault, .. }) if fault == "f1.1"), "{events:?}");
}

#[tokio::test]
async fn a_step_that_waits_for_recovery_is_skipped_with_all_later_steps_if_there_is_none() {
    let node = Scripted::start(|_, _| None).await;
    let (faults, folder) = context(&[&node, &node, &node], None);
    faults.view.saw(2, Role::Active);
    let step = |at, when| {
        let target = Target::Node(NodeId::new("n1"));
        Step { when, ..Step::plain(Span::from_ms(at), FaultKind::Kill, target, Some(Span::from_ms(1))) }
    };
    // The first step finds no node to kill, so it is over at once.
    timeline(faults).run(&[step(0, When::Led), step(5, When::Whole), step(10, When::Whole)], 1).await;
    let requested = |event: &Event| match event {
        Event::FaultRequested { fault, .. } => Some(fault.clone()),
        _ => None,
    };
    let events: Vec<_> = journal(&folder).into_iter().map(|entry| entry.event).collect();
    assert_eq!(events.iter().filter_map(requested).collect::<Vec<_>>(), ["f1", "f2"], "{events:?}");
    let Some(Event::FaultNotApplied { fault, reason }) = events.last() else { panic!("{events:?}") };
    assert!(fault == "f2" && reason.contains("had not recovered"), "{reason}");
}

#[tokio::test]
async fn a_long_run_keeps_its_length_and_reports_a_cluster_that_stays_broken_once() {
    let node = Scripted::start(|_, _| None).await;
    let (faults, folder) = context(&[&node, &node, &node], None);
    let step = |at| Step {
        when: When::Whole,
        ..Step::plain(Span::from_ms(at), FaultKind::StepDown, Target::Leader, None)
    };
    let length = Duration::from_millis(600);
    let began = Instant::now();
    timeline(faults).run_long(occurrences(&[0, 10, 20].map(step), 1), &LongRun::default(), length).await;
    assert!(began.elapsed() >= length);
    let events: Vec<_> = journal(&folder).into_iter().map(|entry| entry.event).collect();
    assert!(
        matches!(events[..], [Event::FaultRequested { .. }, Event::FaultNotApplied { .. }]),
        "{events:?}"
    );
}

#[tokio::test]
async fn only_a_long_run_restarts_a_node_that_does_not_come_back() {
    for is_long in [false, true] {
        let mut unseals = 0;
        let node = Scripted::start(move |what, _| {
            unseals += u32::from(what == "PUT sys/unseal");
            Some(match (what, unseals) {
                ("PUT sys/unseal", 1) => (400, json!({ "errors": ["invalid key"] })),
                _ => (200, json!({ "sealed": unseals < 2 })),
            })
        })
        .await;
        let (faults, folder) = context(&[&node], Some(Ok("process 7 responds".into())));
        keep_seeing(&faults, 0, Role::Standby);
        let mut timeline = timeline(faults);
        Arc::get_mut(&mut timeline).unwrap().long_run = is_long.then(Default::default);
        let step = Step::plain(Span::default(), FaultKind::Stop, Target::Follower, Some(Span::from_ms(1)));
        assert_eq!(timeline.one("f1", &step, vec![NodeId::new("n1")], 0).await, is_long);
        let events: Vec<_> = journal(&folder).into_iter().map(|entry| entry.event).collect();
        match (is_long, &events[..]) {
            (false, [.., Event::NotBack(_), Event::HealFailed { .. }]) => {}
            (true, [.., Event::NotBack(_), Event::HealFailed { .. }, Event::Healed { evidence, .. }]) => {
                assert!(evidence.starts_with("n1 needed a forced restart: Kill done"), "{evidence}");
            }
            _ => panic!("{events:?}"),
        }
    }
}

#[tokio::test]
async fn a_cluster_has_settled_only_when_it_reports_redundancy() {
    for healthy in [true, false] {
        let state = json!({ "data": { "voters": ["n1"], "healthy": healthy, "failure_tolerance": 0 } });
        let node = Scripted::start(move |_, _| Some((200, state.clone()))).await;
        let (faults, _folder) = context(&[&node], None);
        faults.view.saw(0, Role::Active);
        assert_eq!(timeline(faults).settle().await, healthy);
    }
}

#[test]
fn repetitions_are_ordered_numbered_and_the_same_for_the_same_seed() {
    let at = Span::from_secs(1);
    let step = Step {
        jitter: Span::from_secs(2),
        times: 3,
        every: Span::from_secs(10),
        ..Step::plain(at, FaultKind::Kill, Target::Leader, Some(at))
    };
    let at =
        |seed| -> Vec<_> { occurrences(std::slice::from_ref(&step), seed).iter().map(|o| o.at).collect() };
    assert_eq!(at(1), at(1));
    assert_ne!(at(1), at(2));
    for (time, at) in at(1).iter().enumerate() {
        let earliest = Duration::from_secs(1 + 10 * time as u64);
        assert!(*at >= earliest && *at <= earliest + Duration::from_secs(2));
    }
    let ids: Vec<_> = occurrences(&[step], 1).into_iter().map(|o| o.id).collect();
    assert_eq!(ids, ["f1", "f2", "f3"]);
}
