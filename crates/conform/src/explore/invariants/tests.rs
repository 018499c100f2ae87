//! Each invariant against a scripted server with the bug that it looks for, and against one without.

use super::credentials::Credential;
use super::nodes::Upheaval;
use super::*;
use crate::explore::case::Case;
use crate::explore::cluster::Cluster;
use crate::explore::description::{Description, Field, Signature};
use crate::explore::generator::{Generator, Repertoire};
use crate::explore::invariant::Invariant;
use crate::explore::player::Player;
use crate::explore::request::{Operation, Request, Role};
use crate::explore::session::{Exchange, Knowledge, Session};
use crate::explore::vocabulary::Area;
use rand::SeedableRng;
use rand::rngs::ChaCha12Rng;
use serde_json::{Value, json};
use std::net::Ipv4Addr;
use std::sync::LazyLock;
use vaultquake_client::certificates::RunCa;
use vaultquake_client::testing::Scripted;

type ScriptedResponse = (u16, Value);

/// The operations that the server describes, with their fields.
const DESCRIBED: [(&str, &[&str]); 5] = [
    ("GET things/{name}", &[]),
    ("LIST things", &[]),
    ("PATCH things/{name}", &["colour", "size"]),
    ("POST transit/hmac/{name}", &["input", "batch_input"]),
    ("POST transit/decrypt/{name}", &["name", "ciphertext"]),
];

fn ok(data: Value) -> ScriptedResponse {
    (200, json!({ "data": data }))
}

fn refused(status: u16) -> ScriptedResponse {
    (status, json!({ "errors": [] }))
}

fn done() -> ScriptedResponse {
    ok(json!({}))
}

fn operation(text: &str) -> Operation {
    Operation::try_from(text.to_owned()).unwrap()
}

fn request(text: &str) -> Request {
    let request = Request::of(operation(text));
    if request.operation.has_parameter("name") { request.with("name", "alpha") } else { request }
}

fn send(session: &mut Session, text: &str) -> Exchange {
    session.send(request(text)).unwrap()
}

/// The ids of what `check` suspects. The nodes give these responses in turn, and then repeat the last.
fn suspects(nodes: usize, responses: Vec<ScriptedResponse>, check: &dyn Fn(&mut Session)) -> Vec<String> {
    static AREA: LazyLock<Area> = LazyLock::new(Area::default);
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let mut turn = 0;
    let server = runtime.block_on(Scripted::start(move |request, _| {
        if request == "GET sys/leader" {
            return Some(ok(json!({ "raft_applied_index": 1 })));
        }
        turn = responses.len().min(turn + 1);
        Some(responses[turn - 1].clone())
    }));
    let signature = |names: &[&str]| {
        let field = Field { schema: Value::Null, is_required: false };
        let fields = names.iter().map(|name| (name.to_string(), field.clone())).collect();
        Signature { fields, is_unauthenticated: false }
    };
    let description =
        Description(DESCRIBED.map(|(text, fields)| (operation(text), signature(fields))).into());
    let repertoire = Repertoire::new(&AREA, &description);
    let mut session = Session {
        player: Player::new(Cluster::of_endpoints(vec![server.endpoint.clone(); nodes]).unwrap()),
        generator: Generator::new(&repertoire, ChaCha12Rng::seed_from_u64(1)),
        description: &description,
        knowledge: &Knowledge::default(),
        namespace: None,
        steps: Vec::new(),
        set_up_until: None,
        diverged: Default::default(),
        suspects: Vec::new(),
        tally: Default::default(),
    };
    check(&mut session);
    session.suspects.iter().map(Case::id).collect()
}

/// Two servers that begin alike, and then differ.
struct Servers {
    nodes: usize,
    first: Vec<ScriptedResponse>,
    sound: ScriptedResponse,
    buggy: ScriptedResponse,
}

impl Servers {
    fn new(first: &[ScriptedResponse], sound: ScriptedResponse, buggy: ScriptedResponse) -> Self {
        Self { nodes: 1, first: first.to_vec(), sound, buggy }
    }

    fn with_standby(self) -> Self {
        Self { nodes: 2, ..self }
    }

    #[track_caller]
    fn assert_only_the_bug_gives<T>(self, id: &str, check: impl Fn(&mut Session) -> T) {
        let check = |session: &mut Session| drop(check(session));
        let ending_with = |last| suspects(self.nodes, [self.first.clone(), vec![last]].concat(), &check);
        assert_eq!(ending_with(self.sound.clone()), [""; 0]);
        assert_eq!(ending_with(self.buggy.clone()), [id]);
    }
}

fn red() -> ScriptedResponse {
    ok(json!({ "colour": "red", "size": 1 }))
}

fn blue() -> ScriptedResponse {
    ok(json!({ "colour": "blue", "size": 1 }))
}

fn check_write(session: &mut Session, write: Request) -> Option<()> {
    let before = send(session, "GET things/{name}");
    let write = session.send(write)?;
    let after = send(session, "GET things/{name}");
    writes::check(session, &write, &[(before, after)])
}

#[test]
fn a_refused_write_changes_nothing() {
    Servers::new(&[red(), refused(400)], red(), blue())
        .assert_only_the_bug_gives("refusal-changes-nothing: POST things/{name}", |session| {
            check_write(session, request("POST things/{name}"))
        });
}

#[test]
fn a_deleted_object_is_gone() {
    Servers::new(&[red(), done()], refused(404), red())
        .assert_only_the_bug_gives("ends: DELETE things/{name}", |session| {
            check_write(session, request("DELETE things/{name}"))
        });
}

#[test]
fn a_written_field_reads_back() {
    Servers::new(&[red(), done()], ok(json!({ "colour": "red", "size": 7 })), red())
        .assert_only_the_bug_gives("reads-back: POST things/{name} size", |session| {
            check_write(session, request("POST things/{name}").with("size", json!(7)))
        });
}

#[test]
fn a_patch_changes_nothing_else() {
    let with_colour = |colour: &str| ok(json!({ "colour": colour, "size": 7 }));
    Servers::new(&[red(), done()], with_colour("red"), with_colour("blue"))
        .assert_only_the_bug_gives("reads-back: PATCH things/{name} changes colour", |session| {
            check_write(session, request("PATCH things/{name}").with("size", json!(7)))
        });
}

fn keys(names: &[&str]) -> ScriptedResponse {
    ok(json!({ "keys": names }))
}

#[test]
fn what_can_be_read_is_listed() {
    Servers::new(&[red()], keys(&["alpha"]), keys(&["beta"])).assert_only_the_bug_gives(
        "lists: LIST things",
        |session| {
            let read = send(session, "GET things/{name}");
            lists::check_membership(session, &read)
        },
    );
}

#[test]
fn what_is_listed_can_be_read() {
    Servers::new(&[keys(&["alpha"])], red(), refused(404)).assert_only_the_bug_gives(
        "lists: LIST things names what is not there",
        |session| {
            let list = send(session, "LIST things");
            lists::check_keys(session, &list)
        },
    );
}

#[test]
fn the_second_page_has_the_second_key() {
    Servers::new(&[keys(&["a", "b", "c"]), keys(&["a"])], keys(&["b"]), keys(&["c"]))
        .assert_only_the_bug_gives("lists: LIST things after", |session| {
            let list = send(session, "LIST things");
            lists::check_pages(session, &list)
        });
}

fn upheaval() -> Upheaval {
    Upheaval { name: "a restart", steps: Vec::new() }
}

#[test]
fn a_restart_changes_no_read() {
    Servers::new(&[red()], red(), blue()).assert_only_the_bug_gives(
        "survives: GET things/{name} after a restart",
        |session| {
            let before = send(session, "GET things/{name}");
            let reads = session.repeat(&[before]);
            events::check(session, &upheaval(), &reads)
        },
    );
}

#[test]
fn what_is_out_of_reach_is_not_served() {
    Servers::new(&[red()], refused(404), red()).assert_only_the_bug_gives(
        "ends: reads work after a restart",
        |session| {
            let before = send(session, "GET things/{name}");
            events::check_out_of_reach(session, &upheaval(), &[before])
        },
    );
}

#[test]
fn a_namespace_leaves_the_root_alone() {
    Servers::new(&[red()], red(), blue()).assert_only_the_bug_gives(
        "namespaces: GET things/{name} changes in the root",
        |session| {
            let in_root = send(session, "GET things/{name}");
            namespaces::check_apart(session, &[in_root])
        },
    );
}

#[test]
fn a_new_namespace_has_what_the_root_has() {
    Servers::new(&[red()], red(), refused(404)).assert_only_the_bug_gives(
        "namespaces: GET things/{name} finds nothing",
        |session| {
            let in_root = send(session, "GET things/{name}");
            session.namespace = Some("team");
            namespaces::check_alike(session, &[in_root])
        },
    );
}

/// Both standbys are behind at first, which is no bug.
#[test]
fn a_standby_catches_up_with_the_leader() {
    Servers::new(&[red(), blue(), red()], red(), blue()).with_standby().assert_only_the_bug_gives(
        "nodes-agree: things",
        |session| {
            let at_leader = send(session, "GET things/{name}");
            nodes::compare(session, vec![at_leader], None)
        },
    );
}

#[test]
fn the_leader_refuses_what_a_standby_refuses() {
    Servers::new(&[refused(400), refused(400)], refused(400), done())
        .with_standby()
        .assert_only_the_bug_gives("nodes-agree: a standby refuses POST things/{name}", |session| {
            let at_standby = session.send(request("POST things/{name}").to(Role::Standby))?;
            nodes::check_refusal(session, &at_standby)
        });
}

fn token(uses: u32) -> ScriptedResponse {
    (
        200,
        json!({ "data": null, "auth": { "client_token": "child", "lease_duration": 60, "num_uses": uses } }),
    )
}

#[test]
fn a_revoked_token_is_refused() {
    Servers::new(&[token(0), done()], refused(403), done()).assert_only_the_bug_gives(
        "ends: a token works after POST auth/token/revoke",
        |session| {
            let created = send(session, "POST auth/token/create");
            let revocation =
                request("POST auth/token/revoke").with("token", created.id.at(&["auth", "client_token"]));
            let revocation = session.send(revocation).unwrap();
            Credential::issued_by(&created).unwrap().check_revocation(session, &revocation)
        },
    );
}

#[test]
fn a_token_ends_with_its_last_use() {
    Servers::new(&[token(1), done()], refused(403), done()).assert_only_the_bug_gives(
        "ends: a token works after its last use",
        |session| {
            let created = send(session, "POST auth/token/create");
            Credential::issued_by(&created).unwrap().check_uses(session)
        },
    );
}

#[test]
fn a_token_needs_the_capability() {
    Servers::new(&[ok(json!({ "capabilities": ["read"] }))], refused(403), done()).assert_only_the_bug_gives(
        "takes-effect: DELETE things/{name} without the capability",
        |session| {
            let capabilities = send(session, "POST sys/capabilities");
            let deletion = send(session, "DELETE things/{name}");
            permissions::check_permission(session, &capabilities, &deletion)
        },
    );
}

#[test]
fn a_name_in_capitals_does_not_escape_a_deny() {
    let until_denied = [red(), refused(404), red(), done(), token(0), refused(403)];
    let check = |session: &mut Session| {
        let read = send(session, "GET things/{name}");
        permissions::check_other_names(session, &read);
    };
    let ending_with = |last| suspects(1, [&until_denied[..], &[last, refused(404)]].concat(), &check);
    assert_eq!(ending_with(refused(403)), [""; 0]);
    assert_eq!(ending_with(red()), ["spelling: things/{name} in capitals escapes a deny"]);
}

#[test]
fn a_refused_policy_is_refused_in_capitals_too() {
    Servers::new(&[refused(400), refused(400)], refused(400), done()).assert_only_the_bug_gives(
        "spelling: POST auth/token/create policies in capitals",
        |session| {
            let refusal =
                session.send(request("POST auth/token/create").with("policies", json!(["root"])))?;
            spelling::check(session, &refusal, Case::new(Invariant::Spelling, ""), false)
        },
    );
}

#[test]
fn a_quota_limits_logins() {
    let check = |session: &mut Session| {
        quotas::check(session, "auth/approle", &request("POST auth/approle/login"));
    };
    // The quota is deleted and written, and the first login is admitted. No later quota can be written.
    let with_further_logins = |further: ScriptedResponse| {
        suspects(1, vec![done(), done(), token(0), further.clone(), further, refused(400)], &check)
    };
    assert_eq!(with_further_logins(refused(403)), [""; 0]);
    assert_eq!(
        with_further_logins(token(0)),
        ["takes-effect: POST auth/approle/login escapes the quota of its mount"]
    );
}

#[test]
fn a_batch_gives_what_a_single_request_gives() {
    let batch = |hmac: &str| ok(json!({ "batch_results": [{ "hmac": hmac }] }));
    Servers::new(&[ok(json!({ "hmac": "right" }))], batch("right"), batch("wrong"))
        .assert_only_the_bug_gives("takes-effect: POST transit/hmac/{name} hmac in a batch", |session| {
            let single = session.send(request("POST transit/hmac/{name}").with("input", "aGk="))?;
            batches::check(session, &single)
        });
}

#[test]
fn a_ciphertext_decrypts_to_its_plaintext() {
    let plaintext = |text: &str| ok(json!({ "plaintext": text }));
    Servers::new(&[ok(json!({ "ciphertext": "vault:v1:abc" }))], plaintext("aGk="), plaintext("aG8="))
        .assert_only_the_bug_gives(
            "takes-effect: POST transit/encrypt/{name}, then POST transit/decrypt/{name}",
            |session| {
                let encrypted =
                    session.send(request("POST transit/encrypt/{name}").with("plaintext", "aGk=")).unwrap();
                effects::check(session, &encrypted)
            },
        );
}

#[test]
fn a_certificate_has_the_requested_name() {
    let folder = tempfile::tempdir().unwrap();
    let authority = RunCa::create(folder.path()).unwrap();
    let issued_for = |name: &str| {
        let files = authority.issue(name, Ipv4Addr::LOCALHOST.into()).unwrap();
        ok(json!({ "certificate": std::fs::read_to_string(files.cert_file).unwrap() }))
    };
    Servers::new(&[], issued_for("leaf.test"), issued_for("other.test")).assert_only_the_bug_gives(
        "takes-effect: a certificate lacks common_name",
        |session| {
            let issue = request("POST pki/issue/{role}").with("role", "web").with("common_name", "leaf.test");
            let issued = session.send(issue)?;
            certificates::check(session, &issued)
        },
    );
}
