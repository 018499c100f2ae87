//! The verdict on an application does not depend on how fast it is.

use super::script::*;
use super::*;
use crate::facts::Sizes;
use Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::record::SavedRun;
use vaultquake_model::{ApplicationEvent as Seen, RecordedRequest, Span};

const SHORT_THEN_LONG: [u32; 9] = [20, 20, 20, 20, 3600, 3600, 3600, 3600, 3600];

/// Logs in at this interval, and reads at these times after each login.
fn logs_in_every(interval_s: u32, reads_s: &[u32], ttls_s: &[u32]) -> Script {
    (0..).zip(ttls_s).fold(launched(), |script, (number, ttl_s)| {
        let t_s = 1 + interval_s * number;
        let reads_s = reads_s.iter().map(|after_s| t_s + after_s);
        script.issue(t_s, LOGIN, *ttl_s).send_as(reads_s, request(SECRET, 200, number), 1)
    })
}

fn revoked(script: Script, t_s: u32, credential: u32, by_fault: bool) -> Script {
    script.at(t_s, Seen::Revoked { credential, by_fault })
}

#[test]
fn a_leak_of_tokens_fails_however_late_or_often_they_are_used() {
    for (interval_s, reads_s, words) in [
        (8, &[3][..], "a new login for each read"),
        (30, &[15], "a new login for each read"),
        (30, &[0, 1], "a new login for each read"),
        (15, &[1, 5, 9, 13], "a new login every 15.0 s"),
    ] {
        let leaking = || logs_in_every(interval_s, reads_s, &SHORT_THEN_LONG);
        let end_s = 9 * interval_s;
        let log_out = |script, token| {
            revoked(script, 2 + reads_s[reads_s.len() - 1] + interval_s * token, token, false)
        };
        let reusing = logs_in_every(interval_s, reads_s, &SHORT_THEN_LONG[..5]);
        expect(
            no_pile_up::check,
            vec![
                (leaking().until(end_s), Fail, words),
                ((0..9).fold(leaking(), log_out).until(end_s), Pass, ""),
                (reusing.until(end_s), Pass, ""),
            ],
        );
    }
}

#[test]
fn a_leak_of_leases_fails_at_any_interval() {
    let fetches = |interval_s: u32, ttls_s: &[u32]| {
        let logged_in = launched().issue(1, LOGIN, 3600);
        (0..)
            .zip(ttls_s)
            .fold(logged_in, |script, (index, ttl_s)| script.issue(1 + interval_s * index, CREDS, *ttl_s))
    };
    for interval_s in [7, 15, 60] {
        let leaking = || fetches(interval_s, &SHORT_THEN_LONG);
        let end_s = 9 * interval_s;
        let give_back = |script, lease| revoked(script, interval_s * lease, lease, false);
        expect(
            no_pile_up::check,
            vec![
                (leaking().until(end_s), Fail, "got a new lease from db/creds/shop every"),
                ((1..9).fold(leaking(), give_back).until(end_s), Pass, ""),
                (fetches(interval_s, &SHORT_THEN_LONG[..5]).until(end_s), Pass, ""),
                (fetches(interval_s, &[20; 9]).until(end_s), Inconclusive, "without a database load"),
            ],
        );
    }
    // Three workers take turns, and each replaces its lease shortly before the end of its TTL.
    expect(no_pile_up::check, vec![(fetches(7, &SHORT_THEN_LONG[..7]).until(60), Pass, "")]);
}

#[test]
fn a_login_for_each_request_fails_even_if_its_token_is_revoked() {
    let serves = |is_during_probe| {
        let probed = |request| RecordedRequest { is_during_probe, ..request };
        (0..30).fold(launched(), |script, token| {
            let t_s = 1 + token;
            let read = script.issue(t_s, LOGIN, 20).send_as([t_s], probed(request(SECRET, 200, token)), 1);
            revoked(read.send_as([t_s], probed(request(LOGIN, 200, token)), 1), t_s, token, false)
        })
    };
    expect(
        no_pile_up::check,
        vec![
            (serves(true).until(31), Fail, "logged in for each request"),
            (serves(false).until(31), Pass, ""),
        ],
    );
}

#[test]
fn only_a_reaction_to_a_rejection_shows_that_it_logs_in_again() {
    // It logs in every 6 s and reads every 2 s. Its fourth token is revoked.
    let timed = || revoked(logs_in_every(6, &[1, 3, 5], &[20; 3]).issue(19, LOGIN, 3600), 19, 3, true);
    let rejected = |s: &[u32]| timed().send_as(s.iter().copied(), request(SECRET, 403, 3), 1);
    let reads_on = |script: Script, t_s: u32, end_s: u32| {
        let reads_s = (t_s + 1..end_s).step_by(2);
        script.issue(t_s, LOGIN, 3600).send_as(reads_s, request(SECRET, 200, 4), 1).until(end_s)
    };
    let crash = || Seen::Exited { how: "exit code 1".into(), is_restarted: true };
    expect(
        logs_in_again::check,
        vec![
            (reads_on(rejected(&[22, 24]), 25, 30), Inconclusive, "was due anyway"),
            // It keeps the next token, so it has no timer.
            (reads_on(rejected(&[22, 24]), 25, 60), Pass, ""),
            (reads_on(rejected(&[24]), 24, 30), Pass, ""),
            (reads_on(timed(), 25, 30), Inconclusive, "no rejected token made it log in again"),
            (rejected(&[20]).at(20, crash()).until(40), Pass, ""),
            (rejected(&[20, 22, 24, 26, 28]).at(30, crash()).until(40), Inconclusive, "only 10.0 s after"),
            (logs_in_every(8, &[3], &[20; 4]).until(32), Pass, ""),
        ],
    );
}

#[test]
fn a_slow_poller_may_log_in_at_its_next_poll() {
    let polled = launched().issue(1, LOGIN, 3600).send([1, 31, 61], SECRET, 200, 1);
    let rejected = || revoked(polled.clone(), 70, 0, true).send([91], SECRET, 403, 1);
    expect(
        logs_in_again::check,
        vec![
            (rejected().issue(121, LOGIN, 3600).until(130), Pass, ""),
            (rejected().send([121], SECRET, 403, 1).until(130), Fail, "did not log in again"),
        ],
    );
}

#[test]
fn a_fixed_interval_of_renewals_fails_only_if_it_is_too_long_for_the_real_ttl() {
    let with_real_ttl = |script: Script, ttl_s| {
        let mut run = script.send([31, 61], "sys/leases/renew", 400, 1).until(70);
        run.info.scenario.deployment.client_path.applications[0].real_ttls.lease =
            Some(Span::from_secs(ttl_s));
        run
    };
    expect(
        keeps_credentials::check,
        vec![
            (with_real_ttl(started(), 3600), Inconclusive, "raise `lease_ttl`"),
            (with_real_ttl(started(), 25), Fail, "neither renewed nor revoked"),
            (with_real_ttl(started().renew(8, 20), 3600), Fail, "stopped renewing"),
        ],
    );
}

#[test]
fn a_check_that_nothing_tests_has_no_data() {
    let checks = [backs_off::has_data, logs_in_again::has_data, starts::has_data];
    let with_data =
        |run: SavedRun| checks.map(|has_data| has_data(&Facts::in_memory(&run, Sizes::default())));
    assert_eq!(with_data(started().until(10)), [false; 3]);
    let refused = started().outage(10..15).send(10..15, SECRET, 503, 1);
    assert_eq!(with_data(refused.until(20)), [true, false, false]);
}
