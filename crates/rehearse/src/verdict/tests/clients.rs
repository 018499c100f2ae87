//! Upgrade reports of hand-built rehearsals with clients, checks and accepted differences.

use super::super::judge_rehearsal;
use super::decisive;
use vaultquake_model::Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::rehearsal::testing::{client_facts, copy_facts, lost_access};
use vaultquake_model::rehearsal::*;
use vaultquake_model::*;

fn of_clients(seen: &RehearsalFacts, accepted: &[Accepted]) -> RehearsalReport {
    sheet(&copy_facts(), seen, accepted)
}

fn sheet(facts: &CopyFacts, seen: &RehearsalFacts, accepted: &[Accepted]) -> RehearsalReport {
    let accepted = accepted.iter().map(|what| Acceptance { what: what.clone(), reason: "intended".into() });
    judge_rehearsal(facts, seen, &accepted.collect::<Vec<_>>(), false)
}

fn access(access: Effect, client: &str, request: &str) -> Accepted {
    Accepted::Access { access, client: Some(client.into()), request: Some(request.into()), policy: None }
}

#[test]
fn lost_and_gained_access_are_no_go_and_another_response_is_undecided() {
    let with = |effect| of_clients(&client_facts(vec![Difference { effect, ..lost_access() }]), &[]).copy;
    let lost = with(Effect::Lost);
    assert_eq!((lost.verdict, lost.headline.as_str()), (Fail, "1 of 214 clients would be refused."));
    let what = "gitlab-deploy (auth/jwt, role deploy): read secret/data/shop/deploy, 200 before, 403 after; \
                4,812 times in the log.";
    assert_eq!(decisive(&lost), [what]);
    assert!(lost.findings[0].advice.contains("policy shop, path"), "{}", lost.findings[0].advice);
    assert_eq!(with(Effect::Gained).headline, "1 of 214 clients would gain access.");
    let other = with(Effect::Same);
    assert_eq!(other.verdict, Inconclusive);
    assert!(other.headline.starts_with("1 difference may hit a client and could not be decided."));
    let seen = client_facts(vec![Difference { effect: Effect::Same, ..lost_access() }]);
    assert_eq!(
        of_clients(&seen, &[Accepted::Difference { name: "read secret/*".into() }]).copy.verdict,
        Pass
    );
}

#[test]
fn only_what_was_used_works() {
    let report = of_clients(&client_facts(Vec::new()), &[]);
    let used =
        report.clients.unwrap().things_used.into_iter().map(|index| report.copy.things[index].path.as_str());
    assert_eq!(used.collect::<Vec<_>>(), ["secret", "transit", "approle"]);
    assert_eq!(report.copy.not_tested[0].used_by, ["database", "pki", "auth/corp"]);
}

#[test]
fn an_entry_accepts_what_it_names_and_nothing_else() {
    let other = Difference { path: "secret/data/pay/db".into(), ..lost_access() };
    let seen = client_facts(vec![lost_access(), other]);
    let verdict = |accepted: Accepted| of_clients(&seen, &[accepted]).copy.verdict;
    assert_eq!(verdict(access(Effect::Lost, "gitlab-deploy", "read secret/*")), Pass);
    assert_eq!(verdict(access(Effect::Lost, "gitlab-deploy", "read secret/data/shop/*")), Fail);
    assert_eq!(verdict(access(Effect::Gained, "gitlab-deploy", "*")), Fail);
    let unused = of_clients(&seen, &[access(Effect::Lost, "gitlab", "*")]).copy;
    assert!(
        unused.verdict == Fail && unused.findings.iter().any(|found| found.what.contains("fit nothing: 1"))
    );
}

#[test]
fn there_is_no_go_over_a_gap() {
    let changed = |change: fn(&mut ClientFacts)| {
        let mut seen = client_facts(Vec::new());
        change(seen.clients.as_mut().unwrap());
        of_clients(&seen, &[]).copy.verdict
    };
    assert_eq!(changed(|_| {}), Pass);
    assert_eq!(changed(|facts| drop(facts.gaps.insert(Gap::NotParsed, ["odd".into()].into()))), Inconclusive);
    assert_eq!(changed(|facts| drop(facts.gaps.insert(Gap::NoToken, ["ci".into()].into()))), Inconclusive);
    assert_eq!(
        changed(|facts| facts.log.as_mut().unwrap().fates.extend([(LogFate::OverLimit, 1)])),
        Inconclusive
    );
    assert_eq!(
        changed(|facts| facts.log.as_mut().unwrap().fates = [(LogFate::UnknownClient, 9)].into()),
        Inconclusive
    );
    assert_eq!(of_clients(&RehearsalFacts::default(), &[]).copy.verdict, Inconclusive);
}

#[test]
fn a_check_counts_only_if_it_passes_before() {
    for (before, after, verdict) in [
        (Some(0), Some(0), Pass),
        (Some(0), Some(2), Fail),
        (Some(1), Some(1), Inconclusive),
        (Some(0), None, Inconclusive),
    ] {
        let mut seen = client_facts(Vec::new());
        seen.checks.push(CheckRun { before, after });
        assert_eq!(of_clients(&seen, &[]).copy.verdict, verdict, "{before:?} {after:?}");
    }
}

#[test]
fn a_setting_that_is_gone_decides_if_it_had_a_value_and_restricted_access() {
    let without = |field: &str, digest: u32, accepted: &[Accepted]| {
        let mut facts = copy_facts();
        for inventory in [&mut facts.before, &mut facts.control].into_iter().flatten() {
            inventory
                .answers
                .get_mut("auth/approle/role/shop")
                .unwrap()
                .fields
                .insert(format!("/{field}"), digest);
        }
        let report = sheet(&facts, &client_facts(Vec::new()), accepted).copy;
        (report.verdict, report.findings.iter().any(|found| found.what.contains(field)))
    };
    assert_eq!(without("allowed_organizations", 7, &[]), (Fail, true));
    assert_eq!(without("allowed_organizations", NO_VALUE, &[]), (Pass, false));
    assert_eq!(without("description", 7, &[]), (Inconclusive, true));
    let gone =
        |setting: &str| [Accepted::Gone { path: "auth/approle".into(), setting: Some(setting.into()) }];
    assert_eq!(without("allowed_organizations", 7, &gone("allowed_organizations")).0, Pass);
    assert_eq!(without("allowed_organizations", 7, &gone("bound_cidrs")).0, Fail);
}

#[test]
fn a_restriction_of_something_that_is_switched_off_is_not_missed() {
    let mut facts = copy_facts();
    for inventory in [&mut facts.before, &mut facts.control].into_iter().flatten() {
        let fields = [("/enabled".to_owned(), NO_VALUE), ("/max_ttl".to_owned(), 7)];
        inventory.answers.get_mut("sys/config/cors").unwrap().fields.extend(fields);
    }
    assert_eq!(sheet(&facts, &client_facts(Vec::new()), &[]).copy.verdict, Pass);
}

#[test]
fn a_policy_that_cannot_be_parsed_is_not_gone() {
    let mut facts = copy_facts();
    let policy = facts
        .after
        .as_mut()
        .unwrap()
        .things
        .iter_mut()
        .find(|resource| resource.kind == ResourceKind::Policy);
    policy.unwrap().state = ThingState::Stuck { why: "The argument was already set".into() };
    let report = sheet(&facts, &client_facts(Vec::new()), &[]).copy;
    assert_eq!(
        decisive(&report),
        ["Still there, but the server cannot read it (The argument was already set): shop."]
    );
    assert!(report.findings.iter().any(|finding| finding.advice.contains("Remove the second key")));
}

/// A change of one edit with these impacts, which is behind these differences.
fn with_edit(impacts: &[ImpactKind], differences: Vec<Difference>, accepted: &[Accepted]) -> UpgradeReport {
    let mut seen =
        client_facts(differences.into_iter().map(|found| Difference { cause: Some(0), ..found }).collect());
    let impacts = impacts.iter().map(|kind| Impact::new(*kind, "A reason")).collect();
    let edit = Edit {
        path: "auth/jwt/role/deploy".into(),
        title: "It was removed".into(),
        impacts,
        ..Edit::default()
    };
    seen.rehearsed = Rehearsed::Change;
    seen.clients.as_mut().unwrap().change =
        Some(ChangeFacts { entries: 1, edits: vec![edit], logged_days: 0 });
    of_clients(&seen, accepted).copy
}

#[test]
fn an_edit_passes_only_with_a_proof_or_the_word_of_the_operator() {
    use ImpactKind::{Gained, Tried, Undecided, Unused};
    let verdict = |impacts: &[_], differences| with_edit(impacts, differences, &[]).verdict;
    assert_eq!(verdict(&[Tried], vec![]), Pass);
    assert_eq!(verdict(&[], vec![]), Inconclusive);
    assert_eq!(verdict(&[Tried, Gained], vec![]), Fail);
    assert_eq!(verdict(&[Tried], vec![lost_access()]), Fail);
    assert_eq!(verdict(&[Unused], vec![Difference { times: 0, ..lost_access() }]), Inconclusive);
    assert_eq!(verdict(&[Unused], vec![lost_access()]), Fail);
    assert!(with_edit(&[Tried, Undecided], vec![], &[]).headline.starts_with("1 of 1 edit is undecided."));
    let accepted =
        |path: &str| with_edit(&[Gained], vec![lost_access()], &[Accepted::Change { path: path.into() }]);
    assert_eq!((accepted("auth/jwt/*").verdict, accepted("auth/cert/*").verdict), (Pass, Fail));
}

#[test]
fn a_proposed_entry_accepts_no_other_edit_at_its_path() {
    let edited = |title: &str, accepted: &[Accepted]| {
        let mut seen = client_facts(Vec::new());
        let edit = Edit { path: "identity/group/name/pay".into(), title: title.into(), ..Edit::default() };
        seen.rehearsed = Rehearsed::Change;
        seen.clients.as_mut().unwrap().change =
            Some(ChangeFacts { entries: 1, edits: vec![edit], logged_days: 0 });
        of_clients(&seen, accepted)
    };
    let proposed = [edited("ann joined", &[]).to_accept.remove(0).0];
    assert_eq!(
        ["ann joined", "bob joined"].map(|title| edited(title, &proposed).copy.verdict),
        [Pass, Inconclusive]
    );
}

#[test]
fn an_edit_is_one_finding_however_many_requests_differ() {
    let other = Difference { path: "secret/data/pay/db".into(), rule: None, ..lost_access() };
    assert_eq!(decisive(&with_edit(&[ImpactKind::Lost], vec![lost_access(), other], &[])).len(), 1);
}

#[test]
fn two_lifetimes_that_differ_are_not_merged() {
    let shorter = |seconds: u32| {
        let detail = format!("lease_duration goes from `14400` to `{seconds}`");
        Difference { effect: Effect::Same, detail, ..lost_access() }
    };
    assert_eq!(of_clients(&client_facts(vec![shorter(60), shorter(7200)]), &[]).undecided, 2);
}

#[test]
fn a_sealed_namespace_is_undecided_and_not_to_be_removed() {
    let mut seen = client_facts(Vec::new());
    seen.clients.as_mut().unwrap().gaps.insert(Gap::SealedNamespace, ["team/".into()].into());
    let report = of_clients(&seen, &[]).copy;
    assert_eq!(report.verdict, Inconclusive);
    assert!(report.findings[0].advice.starts_with("Pass their key shares"));
}

#[test]
fn accepting_one_client_does_not_accept_those_that_the_operator_stands_for() {
    let seen = client_facts(vec![
        lost_access(),
        Difference { client: ClientName::Operator, times: 0, ..lost_access() },
    ]);
    assert_eq!(of_clients(&seen, &[]).clients.unwrap().losing.len(), 1);
    assert_eq!(of_clients(&seen, &[access(Effect::Lost, "gitlab-deploy", "*")]).copy.verdict, Fail);
}

#[test]
fn an_entry_for_something_that_is_not_gone_fits_nothing() {
    let gone = [Accepted::Gone { path: "secret/data/shop/017".into(), setting: None }];
    let mut facts = copy_facts();
    assert!(sheet(&facts, &client_facts(Vec::new()), &gone).copy.findings[0].what.contains("fit nothing"));
    facts.after.as_mut().unwrap().secrets[0].digests.remove(17);
    assert_eq!(sheet(&facts, &client_facts(Vec::new()), &gone).copy.verdict, Pass);
}

#[test]
fn audit_entries_that_timed_out_do_not_overrule_a_device_that_works() {
    let mut facts = copy_facts();
    let means = "No audit device works.".to_owned();
    let cause =
        KnownCause { id: "audit-refused".into(), effect: CauseEffect::Breaks, means, advice: String::new() };
    let logged = LogGroup {
        message: "failed to audit request".into(),
        cause: Some(cause),
        times: 4,
        ..facts.logs[1].groups[0].clone()
    };
    facts.logs[1].groups.push(logged);
    assert_eq!(sheet(&facts, &client_facts(Vec::new()), &[]).copy.verdict, Pass);
    facts.logs[1].groups.last_mut().unwrap().times = 500;
    assert_eq!(
        sheet(&facts, &client_facts(Vec::new()), &[]).copy.verdict,
        vaultquake_model::Verdict::Inconclusive
    );
    facts.after = None;
    assert_eq!(sheet(&facts, &client_facts(Vec::new()), &[]).copy.headline, "No audit device works.");
}

#[test]
fn hidden_paths_cover_the_clients() {
    let mut difference = lost_access();
    difference.after.error = "deploy may not read \"shop\"".into();
    difference.variant = "with `payroll`".into();
    difference.detail = "loses the policy `payroll`".into();
    let accepted = [Acceptance { what: access(Effect::Gained, "*", "*"), reason: "payroll moves".into() }];
    let seen = client_facts(vec![Difference { effect: Effect::Gained, ..difference.clone() }, difference]);
    let text = serde_json::to_string(&judge_rehearsal(&copy_facts(), &seen, &accepted, true)).unwrap();
    for name in ["gitlab", "deploy", "shop", "auth/jwt", "payroll", "corp", "project"] {
        assert!(!text.contains(name), "{name}: {text}");
    }
}
