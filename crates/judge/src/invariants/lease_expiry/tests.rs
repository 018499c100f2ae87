//! Hand-built runs: twelve credentials with leases of 5 s, requested through each node in turn, and what the
//! database showed.

use super::*;
use crate::invariants::testing::{operation, run_of};
use vaultquake_model::record::SavedRun;
use vaultquake_model::testing::*;
use vaultquake_model::{
    DatabaseEngine, DatabaseRole, DatabaseUser, Engine, Entry, ErrorKind, FaultKind, Mount, Role, Route,
    Verdict,
};

const LEASES: u64 = 12;

/// What happens to one lease, in milliseconds on the run's clock.
struct Fate {
    asked: f64,
    gone: Option<f64>,
}

/// The row after the policy has applied its exemptions.
fn judged_row(run: &SavedRun) -> vaultquake_model::InvariantRow {
    let mut rows = crate::verdict::judge(run).invariants.into_iter();
    rows.find(|row| row.id == InvariantId::LeaseExpiry.name()).expect("the run has leases")
}

fn user(number: u64) -> String {
    format!("v-app-1a2b3c-{number}")
}

fn subject(number: u64) -> String {
    format!("readonly/{}", user(number))
}

fn op(op: Workload, subject: &str, sent_ms: f64, ttl_s: Option<u64>) -> Operation {
    Operation {
        id: sent_ms as u64,
        client: None,
        route: Route::Any,
        node: Some(node("n2")),
        due_us: (sent_ms * 1e3) as u64,
        sent_us: (sent_ms * 1e3) as u64,
        done_us: (sent_ms * 1e3) as u64 + 10_000,
        key: None,
        subject: Some(subject.into()),
        ttl_s,
        ..operation(op, 0, 0)
    }
}

fn fates() -> Vec<Fate> {
    // Dropped 60 ms late, as measured on an undisturbed server.
    (0..LEASES)
        .map(|n| 2_000.0 + n as f64 * 500.0)
        .map(|asked| Fate { asked, gone: Some(asked + 5_060.0) })
        .collect()
}

/// Twelve leases with these fates, and more requests.
fn run(fates: &[Fate], more: Vec<Operation>, events: RunBuilder) -> SavedRun {
    let mut builder = events
        .event(500.0, Event::DatabaseWatch { reachable: true, previous_ms: 400.0, said: String::new() });
    let mut operations = more;
    let mut left = Vec::new();
    for (number, fate) in (0..).zip(fates) {
        operations.push(op(Workload::DatabaseCreds, &subject(number), fate.asked, Some(5)));
        let appeared = vec![user(number)];
        let gone = vec![user(number)];
        let seen = fate.asked + 50.0;
        builder =
            builder.event(seen, Event::DatabaseRoles { previous_ms: seen - 100.0, appeared, gone: vec![] });
        match fate.gone {
            Some(t_ms) => {
                let event = Event::DatabaseRoles { previous_ms: t_ms - 100.0, appeared: vec![], gone };
                builder = builder.event(t_ms + 5.0, event);
            }
            None => left.push(user(number)),
        }
    }
    let mut run =
        builder.event(30_000.0, Event::DatabaseRolesLeft { sent_ms: 29_990.0, roles: left }).build();
    run.journal.sort_by(|a, b| a.t_ms.total_cmp(&b.t_ms));
    run.history = run_of(operations).history;
    run
}

fn quiet() -> RunBuilder {
    RunBuilder::new().phases(0.0, 1e3, 20e3, 29e3)
}

fn found(run: &SavedRun) -> (Verdict, Checked) {
    crate::invariants::testing::verdict(check, run)
}

/// The only violation of a run.
fn only(run: &SavedRun) -> String {
    let (_, found) = found(run);
    assert_eq!(found.violations.len(), 1, "{:#?}", found.violations);
    found.violations[0].summary.clone()
}

fn unknown(op: Operation) -> Operation {
    Operation { outcome: Outcome::Unknown, ..op }
}

#[test]
fn passes_when_every_role_goes_in_time() {
    let (verdict, found) = found(&run(&fates(), vec![], quiet()));
    assert_eq!((verdict, found.checked), (Verdict::Pass, LEASES), "{found:#?}");
    assert!(
        found.note.contains("12 expired") && found.note.contains("at most 0s after their lease ended"),
        "{}",
        found.note
    );
}

#[test]
fn a_lease_must_not_be_longer_than_its_role_allows() {
    for (role_ttl_s, expected) in [(5, Verdict::Pass), (4, Verdict::Fail)] {
        let mut run = run(&fates(), vec![], quiet());
        run.info.scenario.lease_ttl = Some(Span::from_secs(role_ttl_s));
        assert_eq!(found(&run).0, expected);
    }
}

#[test]
fn an_objective_limits_how_long_a_user_outlives_its_lease() {
    for (gone, limit, expected) in [
        (Some(9e3), "< 3 s", Verdict::Pass),
        (Some(11e3), "< 3 s", Verdict::Fail),
        (None, "< 60 s", Verdict::Inconclusive),
    ] {
        let mut fates = fates();
        fates[0].gone = gone;
        let run = run(&fates, vec![], quiet().promise("lease.overstay", limit));
        let facts = Facts::of(&run);
        let row = &crate::invariants::unjudged("", false, String::new());
        let promises = crate::objectives::promises(&facts);
        let lost = crate::objectives::LostWrites { row, lost: 0 };
        let mut rows = promises.iter().map(|promise| crate::objectives::judge(&facts, promise, &lost));
        let row = rows.find(|row| row.id == "lease.overstay").unwrap();
        assert_eq!(row.verdict, expected, "{row:?}");
    }
}

#[test]
fn a_role_that_stays_or_goes_too_soon_fails() {
    let with = |gone| {
        let mut fates = fates();
        fates[3].gone = gone;
        only(&run(&fates, vec![], quiet()))
    };
    assert!(with(Some(3_500.0 + 6_200.0)).contains("ms after its time"));
    assert!(with(Some(3_500.0 + 3_000.0)).contains("removed 1995 ms before its time"));
    assert!(with(None).contains("ms after its time"), "still there at the end");
}

fn copied(fates: &[Fate]) -> Vec<Fate> {
    fates.iter().map(|fate| Fate { asked: fate.asked, gone: fate.gone }).collect()
}

#[test]
fn late_by_what_a_request_took_at_that_moment_is_undecided() {
    let mut late = fates();
    late[3].gone = Some(9_900.0);
    let with = |sent_ms: f64| {
        let mut fates = copied(&late);
        fates[9].gone = Some(sent_ms + 5_760.0);
        let renewed = op(Workload::DatabaseRenew, &subject(9), sent_ms, Some(5));
        let slow = Operation { done_us: renewed.sent_us + 700_000, ..renewed };
        run(&fates, vec![slow], quiet())
    };
    // One request is under way when the lease ends. The other ended long before.
    assert_eq!(judged_row(&with(8_400.0)).verdict, Verdict::Inconclusive);
    assert!(only(&with(7_000.0)).contains("after its time"));
}

#[test]
fn a_slow_request_excuses_only_a_rare_and_short_delay() {
    use Verdict::{Fail, Inconclusive, Pass};
    for (late, gone_ms, took_ms, verdict) in
        [(1, 9e3, 4e3, Pass), (2, 9e3, 4e3, Inconclusive), (1, 11e3, 4e3, Inconclusive), (1, 9e3, 10.0, Fail)]
    {
        let asked = (0..24).map(|n| 2_000.0 + f64::from(n) * 300.0);
        let mut fates: Vec<_> = asked.map(|asked| Fate { asked, gone: Some(asked + 5_060.0) }).collect();
        fates[..late].iter_mut().for_each(|fate| fate.gone = Some(gone_ms));
        fates[15].gone = Some(12_100.0);
        let mut renewal = op(Workload::DatabaseRenew, &subject(15), 7_000.0, Some(5));
        renewal.done_us = renewal.sent_us + (took_ms * 1e3) as u64;
        let row = judged_row(&run(&fates, vec![renewal], quiet()));
        assert!(
            row.verdict == verdict && (verdict != Pass || row.note.contains("1 were overdue")),
            "{row:#?}"
        );
    }
}

#[test]
fn a_renewal_moves_the_end_both_ways() {
    let renewed = || vec![op(Workload::DatabaseRenew, &subject(3), 7_000.0, Some(5))];
    let mut prolonged = fates();
    prolonged[3].gone = Some(12_060.0);
    assert_eq!(found(&run(&prolonged, renewed(), quiet())).0, Verdict::Pass);
    // Dropped as if it had not been renewed.
    assert!(only(&run(&fates(), renewed(), quiet())).contains("before its time"));
    // A renewal without a response may have taken effect or not.
    let perhaps = || renewed().into_iter().map(unknown).collect();
    assert_eq!(found(&run(&prolonged, perhaps(), quiet())).0, Verdict::Pass);
    assert_eq!(found(&run(&fates(), perhaps(), quiet())).0, Verdict::Pass);
}

#[test]
fn a_renewal_that_comes_with_the_end_is_told_apart_and_counts() {
    let renewal = |sent_ms| Operation {
        done_us: 8_600_000,
        ..op(Workload::DatabaseRenew, &subject(3), sent_ms, Some(5))
    };
    let mut dropped = fates();
    dropped[3].gone = Some(8_700.0);
    let with = |renewal| only(&run(&dropped, vec![renewal], quiet()));
    assert!(
        with(renewal(8_400.0)).ends_with("before its time, after a renewal that was granted as it ran out")
    );
    for (sent_ms, violations) in [(9_500.0, 1), (5_000.0, 2)] {
        let next = op(Workload::DatabaseRenew, &subject(3), sent_ms, None);
        let refused = Operation { outcome: Outcome::Failed, status: Some(400), ..next };
        assert_eq!(
            found(&run(&dropped, vec![renewal(8_400.0), refused], quiet())).1.violations.len(),
            violations
        );
    }
    // Long before.
    let early = Operation { done_us: 7_100_000, ..renewal(7_000.0) };
    assert!(with(early).ends_with("before its time"));
    // Dropped before there was an end to wait for.
    dropped[3].gone = Some(6_000.0);
    let too_soon = only(&run(&dropped, vec![renewal(8_400.0)], quiet()));
    assert!(too_soon.ends_with("before its time"));
}

#[test]
fn a_renewal_refused_within_the_time_fails_and_after_it_does_not() {
    let refused = |sent_ms| Operation {
        outcome: Outcome::Failed,
        status: Some(400),
        ..op(Workload::DatabaseRenew, &subject(3), sent_ms, None)
    };
    assert!(only(&run(&fates(), vec![refused(5_000.0)], quiet())).contains("renewal of readonly/"));
    assert_eq!(found(&run(&fates(), vec![refused(8_400.0)], quiet())).0, Verdict::Pass);
    // A revocation needs the database, too.
    let watch = |reachable, previous_ms| Event::DatabaseWatch { reachable, previous_ms, said: String::new() };
    let away = quiet().event(4_950.0, watch(false, 4_850.0)).event(5_100.0, watch(true, 5_000.0));
    assert_eq!(found(&run(&fates(), vec![refused(5_000.0)], away)).0, Verdict::Pass);
}

#[test]
fn a_node_that_is_cut_off_may_refuse() {
    let refused = Operation {
        outcome: Outcome::Failed,
        status: Some(400),
        ..op(Workload::DatabaseRenew, &subject(3), 5_000.0, None)
    };
    let down = quiet()
        .requested(4_000.0, "f1", FaultKind::Pause, "n2", &["n2"])
        .applied(4_001.0, "f1")
        .healed(9_000.0, "f1");
    assert_eq!(found(&run(&fates(), vec![refused], down)).0, Verdict::Pass);
}

#[test]
fn what_is_revoked_ends_then_and_not_later() {
    let revoked = |workload, about: &str| vec![op(workload, about, 5_000.0, None)];
    let mut early = fates();
    early[3].gone = Some(5_080.0);
    let one = || revoked(Workload::DatabaseRevoke, &subject(3));
    let (verdict, report) = found(&run(&early, one(), quiet()));
    assert_eq!(verdict, Verdict::Pass, "{report:#?}");
    assert!(report.note.contains("1 were revoked through n2"), "{}", report.note);
    assert!(only(&run(&fates(), one(), quiet())).contains("after its revocation"));
    // The credentials of the role that had been issued by then: the first six, or seven.
    let all = || revoked(Workload::DatabaseRevokePrefix, "readonly/");
    let (_, found_late) = found(&run(&fates(), all(), quiet()));
    assert_eq!(found_late.violations.len(), 6, "{:#?}", found_late.violations);
    let other = revoked(Workload::DatabaseRevokePrefix, "readwrite/");
    assert_eq!(found(&run(&fates(), other, quiet())).0, Verdict::Pass);
    // A revocation without a response can explain an early end, but does not require one.
    let perhaps = || all().into_iter().map(unknown).collect();
    assert_eq!(found(&run(&fates(), perhaps(), quiet())).0, Verdict::Pass);
    assert_eq!(found(&run(&early, perhaps(), quiet())).0, Verdict::Pass);
}

#[test]
fn a_role_needs_a_request_that_may_have_made_it_and_goes_in_time() {
    let orphan = |until_ms: f64| {
        let role = || vec!["v-app-1a2b3c-orphan".to_owned()];
        let appeared = Event::DatabaseRoles { previous_ms: 4_000.0, appeared: role(), gone: vec![] };
        let gone = Event::DatabaseRoles { previous_ms: until_ms - 100.0, appeared: vec![], gone: role() };
        quiet().event(4_100.0, appeared).event(until_ms, gone)
    };
    let asked = || vec![unknown(op(Workload::DatabaseCreds, "readonly/", 3_900.0, None))];
    assert!(only(&run(&fates(), vec![], orphan(9_000.0))).contains("no request can have created it"));
    let (verdict, report) = found(&run(&fates(), asked(), orphan(9_000.0)));
    assert_eq!(verdict, Verdict::Pass, "{report:#?}");
    assert!(only(&run(&fates(), asked(), orphan(12_000.0))).contains("whose credentials no client received"));
    for (killed_ms, is_the_cause) in [(4_200.0, true), (7_000.0, false)] {
        let killed = orphan(19_000.0)
            .requested(killed_ms, "f1", FaultKind::Kill, "leader", &["n1"])
            .applied(killed_ms + 1.0, "f1");
        assert_eq!(only(&run(&fates(), asked(), killed)).contains("the leader was killed"), is_the_cause);
    }
}

#[test]
fn credentials_that_are_given_out_exist_and_work() {
    let mut built = run(&fates(), vec![], quiet());
    let tried = |t_ms: f64, worked| Entry {
        t_ms,
        event: Event::CredentialsTried { subject: subject(3), sent_ms: t_ms, worked, said: String::new() },
    };
    built.journal.extend([tried(4_000.0, None), tried(8_400.0, Some(false)), tried(9_000.0, Some(false))]);
    assert_eq!(found(&built).0, Verdict::Pass);
    built.journal.push(tried(4_000.0, Some(false)));
    assert!(only(&built).contains("rejected the credentials"));
    let never_made = vec![op(Workload::DatabaseCreds, "readonly/v-app-1a2b3c-none", 4_000.0, Some(5))];
    assert!(only(&run(&fates(), never_made, quiet())).contains("never had such a user"));
}

#[test]
fn a_renewal_that_loses_against_a_revocation_is_no_unexplained_error() {
    let verdicts = |is_revoked: bool| {
        let mut fates = fates();
        let mut requests = Vec::new();
        for (number, fate) in (0..3).zip(&mut fates) {
            let at_ms = fate.asked + 2_000.0;
            let renewal = op(Workload::DatabaseRenew, &subject(number), at_ms, None);
            let error = Some(ErrorKind::Status);
            requests.push(Operation { outcome: Outcome::Failed, error, status: Some(400), ..renewal });
            if is_revoked {
                requests.push(op(Workload::DatabaseRevoke, &subject(number), at_ms + 1.0, None));
                fate.gone = Some(at_ms + 10.0);
            }
        }
        let result =
            crate::verdict::judge(&run(&fates, requests, quiet().load("database.renew", "any", 1.0)));
        let declared: u64 = result.account.requests.iter().map(|it| it.declared).sum();
        (declared, result.invariants.iter().find(|row| row.id == "lease-expiry").unwrap().verdict)
    };
    assert_eq!([verdicts(true), verdicts(false)], [(3, Verdict::Pass), (3, Verdict::Fail)]);
}

#[test]
fn a_user_has_the_privileges_of_the_requested_role() {
    let with_user = |comment: &str, is_administrator| {
        let mut built = run(&fates(), vec![], quiet());
        let roles = ["readonly", "admin"].map(|name| DatabaseRole { name: name.into(), grants: None }).into();
        let ttl = Span::from_secs(5);
        let engine = DatabaseEngine { connection: "app".into(), default_ttl: ttl, max_ttl: ttl, roles };
        let mount = Mount { path: "database".into(), empty: false, engine: Engine::Database(engine) };
        built.info.scenario.blueprint.mounts.insert(0, mount);
        let user = DatabaseUser { comment: comment.into(), is_administrator };
        let event = Event::DatabaseUserSeen { subject: subject(3), user };
        built.journal.push(Entry { t_ms: 4e3, event });
        built
    };
    assert_eq!(found(&with_user("readonly", false)).0, Verdict::Pass);
    assert!(only(&with_user("", false)).contains("was not created by the statements of its role"));
    assert!(only(&with_user("admin", false)).contains("has the privileges of the role `admin`"));
    assert!(only(&with_user("readonly", true)).contains("has an administrator's privileges"));
}

#[test]
fn without_a_leader_the_grace_counts_from_the_next_one() {
    let outage = || {
        quiet()
            .requested(6_000.0, "f1", FaultKind::Kill, "leader", &["n1"])
            .applied(6_001.0, "f1")
            .role("n1", 6_020.0, Role::Unreachable, 6_000.0)
            .role("n2", 14_000.0, Role::Active, 13_980.0)
            .healed(16_000.0, "f1")
    };
    let until = |ms: f64| -> Vec<Fate> {
        fates().into_iter().map(|fate| Fate { gone: Some((fate.asked + 5_060.0).max(ms)), ..fate }).collect()
    };
    let (verdict, report) = found(&run(&until(14_900.0), vec![], outage()));
    assert_eq!(verdict, Verdict::Pass, "{report:#?}");
    assert!(report.note.contains("counted from when a new leader is active"), "{}", report.note);
    // A backlog of twelve has 2.1 s.
    assert_eq!(found(&run(&until(15_300.0), vec![], outage())).0, Verdict::Pass);
    assert_eq!(found(&run(&until(16_300.0), vec![], outage())).0, Verdict::Fail);
    for (each_ms, verdict) in [(80.0, Verdict::Pass), (400.0, Verdict::Fail)] {
        let mut queued = until(14_800.0);
        for (fate, index) in queued.iter_mut().zip(0..) {
            fate.gone = fate.gone.map(|gone| gone.max(14_800.0 + each_ms * f64::from(index)));
        }
        assert_eq!(found(&run(&queued, vec![], outage())).0, verdict);
    }
}

#[test]
fn without_a_database_the_servers_own_delay_is_granted() {
    let away = || {
        let watch =
            |reachable, previous_ms| Event::DatabaseWatch { reachable, previous_ms, said: String::new() };
        quiet().event(8_050.0, watch(false, 7_950.0)).event(12_000.0, watch(true, 11_900.0))
    };
    let until = |ms: f64| -> Vec<Fate> {
        let held = |fate: &Fate| (8_000.0..12_000.0).contains(&(fate.asked + 5_000.0));
        fates()
            .into_iter()
            .map(|fate| Fate { gone: Some(if held(&fate) { ms } else { fate.asked + 5_060.0 }), ..fate })
            .collect()
    };
    assert_eq!(found(&run(&until(25_000.0), vec![], away())).0, Verdict::Pass);
    assert!(found(&run(&until(43_500.0), vec![], away())).0 == Verdict::Fail);
}

#[test]
fn late_on_a_machine_that_was_too_busy_is_undecided_and_much_later_is_late() {
    let with = |gone: f64, busy: bool| {
        let mut late = fates();
        late[3].gone = Some(gone);
        let mut built = run(&late, vec![], quiet());
        if busy {
            for entry in built.journal.iter_mut() {
                if let Event::Control { stall_p99_ms, .. } = &mut entry.event {
                    *stall_p99_ms = 40.0;
                }
            }
        }
        judged_row(&built)
    };
    assert_eq!(with(11_000.0, false).verdict, Verdict::Fail);
    let row = with(11_000.0, true);
    assert_eq!((row.verdict, row.gating), (Verdict::Inconclusive, true), "{row:#?}");
    assert_eq!(row.violations[0].details.excused_by, Some(vaultquake_model::Excuse::BusyMachine));
    assert_eq!(with(21_000.0, true).verdict, Verdict::Fail);
}

#[test]
fn one_straggler_in_twenty_passes_with_a_listed_excuse() {
    let judged = |late: usize| {
        let asked = (0..20).map(|n| 2_000.0 + f64::from(n) * 250.0);
        let mut fates: Vec<Fate> = asked.map(|asked| Fate { asked, gone: Some(asked + 5_060.0) }).collect();
        for fate in &mut fates[..late] {
            fate.gone = Some(fate.asked + 7_000.0);
        }
        let mut built = run(&fates, vec![], quiet());
        for entry in &mut built.journal {
            if let Event::Control { stall_p99_ms, .. } = &mut entry.event {
                *stall_p99_ms = 40.0;
            }
        }
        let excuses = crate::verdict::judge(&built).excuses;
        (
            judged_row(&built).verdict,
            excuses.iter().any(|used| used.excuse == vaultquake_model::Excuse::FewStragglers),
        )
    };
    assert_eq!(
        [0, 1, 2].map(judged),
        [(Verdict::Pass, false), (Verdict::Pass, true), (Verdict::Inconclusive, false)]
    );
}

#[test]
fn inconclusive_without_the_databases_own_word_or_with_too_few_leases() {
    let mut blind = run(&fates(), vec![], quiet());
    blind.journal.retain(|entry| {
        !matches!(
            entry.event,
            Event::DatabaseWatch { .. } | Event::DatabaseRoles { .. } | Event::DatabaseRolesLeft { .. }
        )
    });
    let (verdict, report) = found(&blind);
    assert_eq!(verdict, Verdict::Inconclusive, "{report:#?}");
    assert!(report.note.contains("never reached"), "{}", report.note);
    let (verdict, report) = found(&run(&fates()[..9], vec![], quiet()));
    assert_eq!(verdict, Verdict::Inconclusive);
    assert!(report.note.contains("only 9 leases"), "{}", report.note);
    let mut unended = run(&fates(), vec![], quiet());
    unended.journal.retain(|entry| !matches!(entry.event, Event::DatabaseRolesLeft { .. }));
    assert_eq!(found(&unended).0, Verdict::Inconclusive);
}

#[test]
fn a_wrong_clock_moves_the_end_by_its_offset_and_no_more() {
    // n1 leads. The first lease is issued at 2 s, and should end at 7 s.
    for (node, by_s, from_ms, gone, expected, note) in [
        ("n1", 3, 3e3, Some(4e3), Verdict::Pass, "1 database users were removed up to 3.0 s early"),
        ("n1", -10, 3e3, Some(17.1e3), Verdict::Pass, "1 database users were removed up to 10.0 s late"),
        ("n1", -300, 3e3, None, Verdict::Inconclusive, "outlived their lease and the run"),
        ("n1", 2, 3e3, Some(4e3), Verdict::Fail, ""),
        ("n1", -10, 3e3, Some(19e3), Verdict::Fail, ""),
        ("n1", 300, 3e3, Some(17e3), Verdict::Fail, ""),
        ("n2", -300, 3e3, Some(17e3), Verdict::Fail, ""),
        // It was overdue before the clock went wrong.
        ("n1", -300, 10e3, Some(17e3), Verdict::Fail, ""),
    ] {
        let mut fates = fates();
        fates[0].gone = gone;
        let (verdict, found) =
            found(&crate::facts::with_clock(run(&fates, vec![], quiet()), node, by_s, from_ms..=20e3));
        assert!(verdict == expected && found.note.contains(note), "{node} {by_s} {gone:?}: {found:#?}");
    }
}

#[test]
fn a_logged_conflict_is_the_cause_of_one_late_user_of_its_role() {
    let mut fates = fates();
    fates[0].gone = Some(25e3);
    fates[1].gone = Some(25e3);
    for (role, logged_ms, explained) in
        [("readonly", 7_600.0, 1), ("other", 7_600.0, 0), ("readonly", 3e3, 0), ("readonly", 20e3, 0)]
    {
        let line =
            format!("failed to revoke lease: lease_id=db/creds/{role}/a error=tuple concurrently updated");
        let violations = found(&run(&fates, vec![], quiet().log("n1", logged_ms, &line))).1.violations;
        let with_cause = violations.iter().filter(|it| it.summary.contains("conflicted in PostgreSQL"));
        assert_eq!((violations.len(), with_cause.count()), (2, explained), "{role} {logged_ms}");
    }
}

#[test]
fn a_conflict_does_not_clear_a_user_that_was_never_seen_to_go() {
    let line = "failed to revoke lease: lease_id=db/creds/readonly/a error=tuple concurrently updated";
    for (gone, coverage) in [(Some(25e3), Verdict::Pass), (None, Verdict::Inconclusive)] {
        let mut fates = fates();
        fates[0].gone = gone;
        assert_eq!(found(&run(&fates, vec![], quiet().log("n1", 7_600.0, line))).1.coverage, coverage);
    }
}
