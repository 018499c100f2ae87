//! The wrong responses that the load has recorded, with and without a change by the scenario.

use super::check;
use super::tests::{assert_genuine, assert_wrong, run, with_event};
use crate::invariants::testing::*;
use vaultquake_model::ForeignContent::*;
use vaultquake_model::record::SavedRun;
use vaultquake_model::testing::node;
use vaultquake_model::{
    Action, ActionKind, Actor, Event, ForeignContent, ForeignResponse, NodeSelector, Operation, Span,
    Verdict, ViolationCode as Code, Workload,
};

/// The load records the response at 100 ms.
fn recorded(content: ForeignContent) -> SavedRun {
    let response = ForeignResponse { receiver: "app".into(), load: None, node: Some(node("n2")), content };
    with_event(run(&[]), 100.0, Event::ForeignResponse(Box::new(response)))
}

fn with_write(mut run: SavedRun, path: &str, t_ms: f64) -> SavedRun {
    run.info.scenario.actions.push(Action {
        at: Span::default(),
        deed: ActionKind::Write { path: path.into(), data: Default::default() },
        node: NodeSelector::Leader,
        actor: Actor::Operator,
        status: None,
        within: None,
        timeout: None,
        disrupts: None,
    });
    with_event(run, t_ms, Event::ActionRequested { action: "a1".into(), what: String::new() })
}

#[test]
fn each_kind_is_a_safety_violation() {
    let served = "a request that must be denied was served: `app` through n2 got 200 instead of 403";
    for (content, code, words) in [
        (Secret, Code::ForeignValueRead, "`app` through n2 got a value"),
        (NotDenied { status: 200, expected: 403 }, Code::DeniedRequestServed, served),
        (RootToken, Code::LoginWrongPolicies, "root token"),
        (Policies { extra: 2, missing: 0 }, Code::LoginWrongPolicies, "2 added"),
        (NoTtl, Code::LoginWrongTtl, "never expires"),
        (LongerTtl { ttl_s: 90, allowed_s: 60 }, Code::LoginWrongTtl, "90 s, but its role allows 60 s"),
        (UnknownToken, Code::LoginWrongToken, "does not know"),
        (UnderstatedToken, Code::LoginWrongToken, "than the login said"),
        (PrivateKey, Code::CertificateWrongKey, "private key"),
        (NameOfOtherFolder, Code::ForeignMetadataRead, "another folder"),
        (UnknownName, Code::ForeignMetadataRead, "nobody wrote"),
        (Description, Code::ForeignMetadataRead, "subkeys"),
        (NoSecret, Code::EmptyResponse, "without its secret"),
    ] {
        assert_wrong(&recorded(content), code, words);
    }
}

#[test]
fn a_role_that_the_timeline_has_changed_may_give_other_policies_but_no_root_token() {
    const ROLE: &str = "auth/approle/role/tenant-{tenant}";
    let more = || recorded(Policies { extra: 1, missing: 0 });
    assert_genuine(&with_write(more(), ROLE, 50.0));
    assert_genuine(&with_write(more(), "identity/group", 50.0));
    for (path, t_ms) in [(ROLE, 150.0), ("auth/approle/login", 50.0), ("secret/data/a", 50.0)] {
        assert_wrong(&with_write(more(), path, t_ms), Code::LoginWrongPolicies, "1 added");
    }
    assert_wrong(&with_write(recorded(RootToken), ROLE, 50.0), Code::LoginWrongPolicies, "root");
}

#[test]
fn a_scenario_that_writes_secrets_explains_an_unknown_name_but_not_that_of_another_tenant() {
    assert_genuine(&with_write(recorded(UnknownName), "secret/data/a", 50.0));
    let foreign = with_write(recorded(NameOfOtherFolder), "secret/data/a", 50.0);
    assert_wrong(&foreign, Code::ForeignMetadataRead, "another folder");
}

#[test]
fn a_login_is_a_checked_response_and_no_response_is_no_pass() {
    assert_eq!(verdict(check, &run(&[])).0, Verdict::Inconclusive);
    assert_genuine(&run(&[Operation { key: None, ..operation(Workload::ApproleLogin, 50, 60) }]));
}
