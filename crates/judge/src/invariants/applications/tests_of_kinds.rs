//! Applications that read once, poll, run as a job, hold a certificate, or are refused a login.

use super::script::*;
use super::*;
use crate::facts::Sizes;
use Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::record::SavedRun;
use vaultquake_model::{
    ApplicationEvent as Seen, Dependency, DependencyKind, IssuedCredential, RecordedRequest, Refusal, Span,
};

fn refusal(path: &str) -> Seen {
    let cause = Some("its JWT had expired".into());
    Seen::Refused(Refusal { path: path.into(), status: 403, error: "permission denied".into(), cause })
}

fn exit(is_restarted: bool) -> Seen {
    Seen::Exited { how: "exit code 1".into(), is_restarted }
}

fn reads_once() -> Script {
    launched().issue(1, LOGIN, 20).send([1], SECRET, 200, 1)
}

/// Logs in for each read, and gets these TTLs.
fn poller(ttls_s: &[u32]) -> Script {
    (0..).zip(ttls_s).fold(launched(), |script, (number, ttl_s)| {
        let t_s = 1 + 10 * number;
        script.issue(t_s, LOGIN, *ttl_s).send_as([t_s], request(SECRET, 200, number), 1)
    })
}

fn irrelevant(run: &SavedRun) -> Vec<&'static str> {
    let facts = Facts::in_memory(run, Sizes::default());
    Application::INVARIANTS.into_iter().filter(|id| does_not_apply(*id, &facts)).map(|id| id.name()).collect()
}

fn dependency(run: &SavedRun) -> Dependency {
    dependency::all(&Facts::in_memory(run, Sizes::default())).remove(0)
}

#[test]
fn a_program_that_reads_once_is_spared_only_after_a_long_silence() {
    let run = reads_once().until(40);
    assert_eq!(irrelevant(&run), ["app-logs-in-again", "app-keeps-credentials"]);
    let found = dependency(&run);
    assert_eq!((found.kind, found.sees_changed_secrets), (DependencyKind::Start, Some(false)));
    assert!(found.summary.contains("in the next 39 s") && found.summary.contains("outage of any length"));

    let short = reads_once().until(20);
    assert_eq!(irrelevant(&short), [""; 0]);
    assert!(!dependency(&short).summary.contains("any length"));
    assert_eq!(irrelevant(&reads_once().send([31], SECRET, 403, 1).until(70)), ["app-keeps-credentials"]);
    assert_eq!(irrelevant(&started().send([1], SECRET, 200, 1).until(40)), [""; 0]);
}

#[test]
fn a_token_that_ends_unused_is_a_note_unless_it_is_held_for_others() {
    let gives_up = |script: Script| {
        let renewed = script.send_as([10], request(RENEW, 200, 0), 1);
        let renewed = renewed.at(10, Seen::Renewed { credential: 0, ttl_s: 20 });
        renewed.outage(19..22).send_as([20], request(RENEW, 503, 0), 1)
    };
    expect(
        keeps_credentials::check,
        vec![
            (gives_up(reads_once()).until(70), Inconclusive, "which ended unused at 30.0 s"),
            (gives_up(launched().issue(1, LOGIN, 20)).until(70), Fail, "stopped renewing its token"),
            (gives_up(reads_once()).send([40], SECRET, 403, 1).until(70), Fail, "stopped renewing its token"),
        ],
    );
    assert!(irrelevant(&gives_up(reads_once()).until(70)).contains(&"app-keeps-credentials"));
}

#[test]
fn the_dependency_has_the_interval_and_the_outage_at_the_real_ttl() {
    let polling = dependency(&poller(&[20; 5]).until(50));
    assert_eq!((polling.kind, polling.interval_ms), (DependencyKind::Polling, Some(10e3)));
    assert_eq!(polling.sees_changed_secrets, Some(true));

    let probed = RecordedRequest { is_during_probe: true, ..request(SECRET, 200, 0) };
    assert_eq!(
        dependency(&reads_once().send_as(2..15, probed, 1).until(15)).kind,
        DependencyKind::EachRequest
    );
    assert_eq!(dependency(&reads_once().send(2..15, SECRET, 200, 1).until(15)).kind, DependencyKind::Polling);

    let mut run = started().renew(16, 20).until(30);
    run.info.scenario.deployment.client_path.applications[0].real_ttls.lease =
        Some(Span::from_secs(4 * 3600));
    let leases = dependency(&run);
    assert_eq!((leases.kind, leases.survives_ms), (DependencyKind::Leases, Some(3600e3)));
    assert!(
        leases.summary.contains("At your lease TTL of 4h, it survives an outage of 60 min"),
        "{leases:?}"
    );

    let lost = dependency(&started().renew(16, 20).until(70));
    assert!(lost.survives_ms.is_none() && lost.summary.contains("fails app-keeps-credentials"), "{lost:?}");
}

#[test]
fn a_login_for_each_read_fails_only_if_a_long_lived_token_does_not_stop_it() {
    let leaking = || poller(&[20, 20, 20, 3600, 3600, 3600]);
    let revoked = |script: Script, token| {
        script.at(2 + 10 * token, Seen::Revoked { credential: token, by_fault: false })
    };
    let reusing = poller(&[20, 20, 20, 3600]).send_as([41, 51], request(SECRET, 200, 3), 1);
    expect(
        no_pile_up::check,
        vec![
            (leaking().until(55), Fail, "276,480 tokens at the server's default"),
            ((0..6).fold(leaking(), revoked).until(55), Pass, ""),
            (poller(&[20; 5]).until(50), Inconclusive, "unless it reuses a token that lives longer"),
            (reusing.clone().until(55), Pass, ""),
        ],
    );
    assert_eq!(crate::invariants::testing::verdict(no_pile_up::check, &reusing.until(55)).1.note, "");
}

#[test]
fn a_redirect_that_leads_nowhere_has_failed() {
    let flood = || reads_once().outage(10..15).send(10..15, SECRET, 307, 50);
    expect(
        backs_off::check,
        vec![
            (flood().until(20), Fail, "redirected to a leader that was gone"),
            (flood().send(10..15, SECRET, 200, 50).until(20), Inconclusive, "none of its requests failed"),
        ],
    );
}

#[test]
fn a_refused_login_or_renewal_is_quoted() {
    let refused = |s| reads_once().at(15, refusal(LOGIN)).send(s, LOGIN, 403, 1);
    expect(
        logs_in_again::check,
        vec![
            (
                refused(15..50).until(50),
                Fail,
                "35 logins: auth/approle/login returned 403 \"permission denied\"",
            ),
            (refused(15..16).at(16, exit(false)).until(50), Fail, "because its JWT had expired"),
            (refused(15..16).issue(17, LOGIN, 99).until(50), Pass, ""),
            (refused(15..20).until(20), Inconclusive, "after a refusal"),
            (
                reads_once().send([30], SECRET, 403, 1).at(31, exit(false)).until(50),
                Fail,
                "instead of logging in",
            ),
        ],
    );
    let renewals = || reads_once().at(2, refusal(RENEW)).send_as([2, 6, 10], request(RENEW, 403, 0), 1);
    expect(keeps_credentials::check, vec![(renewals().until(12), Fail, "refused all 3 renewals")]);
}

#[test]
fn a_certificate_must_be_replaced_before_it_expires() {
    let holder = || launched().issue(1, LOGIN, 99).issue(1, SIGN, 30).outage(20..24).send([21], SIGN, 503, 1);
    expect(
        keeps_credentials::check,
        vec![
            (holder().until(70), Fail, "certificate from pki/sign/web after 1 failed request"),
            (holder().until(70), Fail, "The certificate expired at 31.0 s"),
            (holder().issue(25, SIGN, 30).until(50), Pass, ""),
            (
                launched().issue(1, SIGN, 20).issue(30, SIGN, 20).until(40),
                Fail,
                "did not replace its certificate",
            ),
        ],
    );
}

#[test]
fn a_start_without_its_secret_is_named_as_such() {
    let healthy = Seen::Health { passes: true };
    let again =
        reads_once().at(2, healthy.clone()).outage(39..50).at(40, Seen::Started { during_fault: true });
    expect(
        starts::check,
        vec![(again.at(42, healthy).until(90), Fail, "reports healthy without its secret")],
    );
}

#[test]
fn a_poller_has_one_more_interval_after_a_start_during_an_outage() {
    let slow = || {
        let polled = reads_once().send([61, 121], SECRET, 200, 1).outage(129..140);
        polled.at(130, Seen::Started { during_fault: true }).send([131], SECRET, 503, 1)
    };
    expect(
        starts::check,
        vec![
            (slow().send([191], SECRET, 200, 1).until(200), Pass, ""),
            (slow().until(230), Fail, "had not been served"),
        ],
    );
}

impl Script {
    /// A run of a job that takes two seconds. It reads its secret with this status.
    fn run(self, t_s: u32, status: u16, code: u8) -> Self {
        let started = self.at(t_s, Seen::Started { during_fault: false }).send([t_s + 1], SECRET, status, 1);
        started.at(t_s + 2, Seen::JobEnded { how: format!("exit code {code}"), has_succeeded: code == 0 })
    }
}

#[test]
fn a_job_must_report_an_outage_and_succeed_after_it() {
    let sound = || Script::default().run(0, 200, 0).run(3, 200, 0).fault(10..15);
    let failed = || sound().run(11, 503, 1);
    let stuck = || sound().at(11, Seen::Started { during_fault: true });
    let idle_rerun = Script::default().run(0, 200, 0).run(3, 404, 0).fault(10..15).run(11, 404, 0);
    expect(
        recovers::check,
        vec![
            (failed().run(16, 200, 0).until(20), Pass, ""),
            (Script::default().run(0, 200, 0).until(20), Pass, ""),
            (sound().run(11, 503, 0).until(20), Fail, "although no GET of kv/shop had succeeded"),
            (sound().run(11, 307, 0).until(20), Fail, "ended with exit code 0"),
            (failed().run(16, 200, 1).run(19, 200, 1).run(22, 200, 1).until(30), Fail, "3 runs in a row"),
            (failed().until(20), Inconclusive, "in its last run"),
            (stuck().until(60), Fail, "had not ended"),
            (stuck().until(20), Inconclusive, "still running"),
            (Script::default().run(0, 200, 1).until(20), Fail, "on a healthy cluster"),
            (
                Script::default().run(0, 200, 0).run(3, 200, 1).fault(10..15).until(20),
                Inconclusive,
                "repeatable",
            ),
            (idle_rerun.until(20), Inconclusive, "make each run do its work"),
        ],
    );
    let outlasts_token = reads_once().send([30], SECRET, 403, 1);
    let outlasts_token =
        outlasts_token.at(31, Seen::JobEnded { how: "exit code 0".into(), has_succeeded: true });
    expect(logs_in_again::check, vec![(outlasts_token.until(40), Fail, "exit code 0 instead of logging in")]);
    let run = failed().run(16, 200, 0).until(20);
    assert_eq!(irrelevant(&run), ["app-logs-in-again", "app-keeps-credentials", "app-starts"]);
    assert!(dependency(&run).summary.contains("failed in 1 of 1 run"));
}

#[test]
fn app_recovers_decides_in_place_of_an_expected_invariant_that_does_not_apply() {
    let mut run = Script::default().run(0, 200, 0).until(20);
    let required = |run: &SavedRun| {
        let facts = Facts::in_memory(run, Sizes::default());
        Application::INVARIANTS.into_iter().filter(|id| is_required(*id, &facts)).collect::<Vec<_>>()
    };
    assert_eq!(required(&run), []);
    run.info.scenario.expect.push("app-keeps-credentials".into());
    assert_eq!(required(&run), [InvariantId::AppRecovers]);
}

#[test]
fn a_given_token_must_be_renewed_unless_an_outage_outlasts_it() {
    let given = || launched().issue(1, IssuedCredential::GIVEN, 20).send(2..20, SECRET, 200, 1);
    let tried = || given().outage(15..25).send_as([16], request(RENEW, 503, 0), 1);
    let rejected = |script: Script| script.send([26], SECRET, 403, 1).at(27, exit(false)).until(60);
    expect(
        keeps_credentials::check,
        vec![
            (rejected(given()), Fail, "neither renewed nor revoked its token"),
            (rejected(given().outage(15..25)), Fail, "neither renewed nor revoked its token"),
            (rejected(tried()), Inconclusive, "raise `token_period`"),
        ],
    );
    expect(recovers::check, vec![(rejected(tried()), Inconclusive, "raise `token_period`")]);
}

#[test]
fn a_token_in_the_output_fails_whenever_it_is_printed() {
    let failed = || reads_once().outage(10..15).send([11], SECRET, 503, 1);
    let searched = |script: Script| script.at(20, Seen::OutputSearched).until(20);
    expect(
        hides_credentials::check,
        vec![
            (searched(failed()), Pass, ""),
            (searched(failed().at(12, Seen::CredentialInOutput)), Fail, "printed a token"),
            (searched(failed().at(2, Seen::CredentialInOutput)), Fail, "on a healthy cluster"),
            (searched(reads_once().at(2, Seen::CredentialInOutput)), Fail, "--app-prints-token"),
            (searched(reads_once()), Inconclusive, "none of its requests failed"),
            (failed().until(20), Inconclusive, "not searched"),
        ],
    );
}

#[test]
fn reading_again_with_each_new_token_is_no_polling() {
    let renewed = reads_once().at(15, Seen::Renewed { credential: 0, ttl_s: 20 });
    let again = |script: Script, token| {
        script.issue(30 * token, LOGIN, 20).send_as([30 * token], request(SECRET, 200, token), 1)
    };
    let run = (1..4).fold(renewed, again).outage(100..110).until(200);
    assert!(dependency(&run).summary.contains("again only after a new login"));
    expect(recovers::check, vec![(run, Pass, "")]);
    let poller = (1..4).fold(reads_once(), again).outage(100..110).until(200);
    expect(recovers::check, vec![(poller, Fail, "was not served by kv/")]);
}
