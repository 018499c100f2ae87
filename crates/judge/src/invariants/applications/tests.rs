//! Each invariant passes, fails and stays undecided for a service with a lease.

use super::script::*;
use super::*;
use Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::{ApplicationEvent as Seen, RecordedRequest};

#[test]
fn a_lease_must_outlast_a_failed_renewal_its_maximum_ttl_and_its_token() {
    let refused = || started().renew(10, 20).outage(19..25).send([20], "sys/leases/renew", 503, 1);
    let pool = || refused().issue(1, CREDS, 20).at(10, Seen::Renewed { credential: 2, ttl_s: 99 });
    let capped = || started().renew(10, 20).renew(20, 15);
    let revoked =
        |credential, by_fault| started().renew(10, 20).at(12, Seen::Revoked { credential, by_fault });
    let old_token =
        started().at(2, Seen::Renewed { credential: 0, ttl_s: 20 }).renew(15, 20).issue(16, LOGIN, 99);
    let short_token = started()
        .at(2, Seen::Renewed { credential: 0, ttl_s: 20 })
        .at(9, Seen::Renewed { credential: 0, ttl_s: 15 });
    expect(
        keeps_credentials::check,
        vec![
            (
                refused().until(60),
                Fail,
                "shop stopped renewing its lease on db/creds/shop after 1 failed request",
            ),
            (refused().renew(26, 20).until(40), Pass, ""),
            (refused().issue(36, CREDS, 20).until(50), Pass, "for up to 6"),
            (refused().until(28), Inconclusive, "had not repeated"),
            (refused().until(40), Inconclusive, "before its time to recover"),
            (capped().issue(40, CREDS, 20).until(50), Fail, "at the maximum TTL"),
            (capped().issue(30, CREDS, 20).until(45), Pass, ""),
            (
                short_token.renew(15, 20).issue(20, LOGIN, 99).issue(30, CREDS, 20).until(40),
                Fail,
                "when its token reached",
            ),
            (revoked(0, true).issue(14, LOGIN, 99).until(60), Fail, "after its token was revoked"),
            (
                old_token.send([23], "sys/leases/renew", 400, 1).issue(23, CREDS, 20).until(30),
                Fail,
                "that had requested it expired",
            ),
            (revoked(LEASE, false).until(60), Pass, ""),
            (
                revoked(0, false).issue(12, LOGIN, 99).send([20], "sys/leases/renew", 400, 1).until(60),
                Fail,
                "went on using the lease",
            ),
            (pool().until(60), Fail, "stopped renewing its lease"),
            (pool().issue(27, CREDS, 99).until(60), Pass, ""),
            (
                started().at(1, Seen::Health { passes: true }).issue(30, CREDS, 20).until(40),
                Pass,
                "health check without a lease",
            ),
            (started().until(30), Fail, "neither renewed nor revoked"),
            (started().issue(30, CREDS, 20).until(40), Inconclusive, "--probe"),
            (started().outage(3..5).renew(10, 20).until(25), Inconclusive, "no renewal met a fault"),
            (refused().at(5, Seen::Bypassed).until(60), Inconclusive, "no recorder"),
        ],
    );
}

#[test]
fn a_lease_is_needed_even_if_none_of_its_renewals_succeeded() {
    let refused = || started().outage(9..15).send([10, 11], "sys/leases/renew", 429, 1);
    let pool = || {
        let second = RecordedRequest {
            path: "sys/leases/renew".into(),
            status: Some(429),
            renews: Some(LEASE + 1),
            ..Default::default()
        };
        refused().issue(1, CREDS, 20).send_as([10], second, 1)
    };
    expect(
        keeps_credentials::check,
        vec![
            (refused().issue(54, CREDS, 20).until(60), Fail, "after 2 failed requests"),
            (refused().issue(30, CREDS, 20).until(40), Pass, "for up to 9"),
            (pool().issue(16, CREDS, 99).until(60), Fail, "stopped renewing its lease"),
        ],
    );
}

#[test]
fn a_late_replacement_is_undecided_if_the_lease_may_not_have_been_needed() {
    let rotates = || started().issue(15, CREDS, 20).outage(29..33).send([30], CREDS, 503, 1);
    let renews_at_next_use = started().outage(9..15).send([70], "sys/leases/renew", 400, 1);
    expect(
        keeps_credentials::check,
        vec![
            (rotates().issue(70, CREDS, 20).until(80), Inconclusive, "--probe"),
            (rotates().issue(45, CREDS, 20).until(60), Pass, ""),
            (renews_at_next_use.issue(70, CREDS, 20).until(80), Inconclusive, "--probe"),
        ],
    );
}

#[test]
fn a_lapse_is_undecided_while_only_renewals_fail() {
    let tried = || started().outage(9..11).renew(10, 20).renew(15, 20);
    let failing = |s| tried().send(s, "sys/leases/renew", 500, 1);
    expect(
        keeps_credentials::check,
        vec![
            (failing(20..70).until(70), Inconclusive, "check its timeout"),
            (failing(20..70).issue(70, CREDS, 20).until(80), Inconclusive, "check its timeout"),
            (failing(20..22).until(70), Fail, "after 2 failed requests"),
            (failing(20..22).send(60..70, CREDS, 500, 1).until(70), Fail, "after 2 failed requests"),
            (failing(40..50).until(50), Fail, "stopped renewing"),
            (tried().send(20..50, "sys/leases/renew", 400, 1).until(50), Fail, "stopped renewing"),
            (tried().send(20..50, "kv/a", 500, 1).until(50), Fail, "stopped renewing"),
        ],
    );
}

#[test]
fn a_rejected_token_must_be_replaced() {
    let rejected =
        |s| started().at(9, Seen::Revoked { credential: 0, by_fault: true }).send(s, "kv/a", 403, 1);
    expect(
        logs_in_again::check,
        vec![
            (rejected(10..40).until(40), Fail, "did not log in again"),
            (rejected(10..40).issue(11, LOGIN, 99).until(40), Fail, "kept sending its old token"),
            (rejected(10..11).issue(11, LOGIN, 99).until(40), Pass, ""),
            (rejected(10..11).outage(11..38).issue(39, LOGIN, 99).until(40), Pass, ""),
            (rejected(10..20).issue(20, LOGIN, 99).until(40), Inconclusive, "a longer `token_ttl`"),
            (started().until(40), Inconclusive, "not put to the test"),
        ],
    );
}

#[test]
fn an_application_must_work_again_after_an_outage() {
    let reader = || started().at(1, Seen::Health { passes: true }).send(1..10, "kv/a", 200, 1).outage(10..15);
    let exit = |is_restarted| reader().at(11, Seen::Exited { how: "exit code 1".into(), is_restarted });
    expect(
        recovers::check,
        vec![
            (reader().send(16..50, "kv/a", 200, 1).until(50), Pass, ""),
            (reader().until(50), Fail, "was not served by kv/"),
            (reader().until(20), Inconclusive, "raise `recovery.hold`"),
            (reader().at(11, Seen::Health { passes: false }).until(50), Fail, "failed its health check"),
            (exit(false).until(50), Fail, "ended with exit code 1"),
            (
                exit(true)
                    .at(16, Seen::Started { during_fault: false })
                    .send(17..50, "kv/a", 200, 1)
                    .until(50),
                Pass,
                "1 restart",
            ),
            (started().send([2], "kv/b", 403, 1).until(50), Inconclusive, "`kv/b: { FIELD: VALUE }`"),
            (started().outage(10..15).until(50), Inconclusive, "not put to the test"),
        ],
    );
}

#[test]
fn a_storm_is_measured_against_the_usual_rate() {
    let rates = |usual, failing| {
        started().send(1..10, "kv/a", 200, usual).outage(10..15).send(10..15, "kv/a", 503, failing).until(20)
    };
    expect(
        backs_off::check,
        vec![
            (rates(1, 50), Fail, "50.0 failing requests a second"),
            (rates(50, 50), Pass, ""),
            (started().outage(10..15).send(10..15, "sys/health", 503, 50).until(20), Fail, "50.0 failing"),
            (started().outage(10..15).until(20), Inconclusive, "none of its requests failed"),
        ],
    );
}

#[test]
fn a_pool_is_no_pile() {
    let fetched = |s: &[u32]| s.iter().fold(started(), |script, t_s| script.issue(*t_s, CREDS, 20)).until(50);
    expect(
        no_pile_up::check,
        vec![
            (fetched(&[5, 10, 15, 20, 25, 30, 35]), Fail, "got 8 leases"),
            (fetched(&[[1; 5], [30; 5]].concat()), Pass, ""),
            (started().until(10), Inconclusive, "not put to the test"),
        ],
    );
}

#[test]
fn a_start_during_an_outage_must_catch_up() {
    let again = || started().outage(9..20).at(10, Seen::Started { during_fault: true }).issue(21, LOGIN, 99);
    expect(
        starts::check,
        vec![
            (again().issue(21, CREDS, 99).until(50), Pass, ""),
            (again().until(50), Fail, "had not read from db/"),
            (again().until(30), Inconclusive, "when the run ended"),
            (started().until(30), Inconclusive, "not put to the test"),
        ],
    );
}
