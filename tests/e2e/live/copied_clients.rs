//! Rehearsals of changes on a real cluster with a real audit log: whom they break, and that nothing else is
//! found.

use super::copied::{TO, one_node, walk};
use crate::harness::{Ended, RUN_WITHIN, Running, finish, place, vaultquake};
use crate::sharing::take_machine;
use serde_json::{Value, json};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use tokio::runtime::Runtime;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Cluster;
use vaultquake_model::rehearsal::RehearsalReport;

const SECRET: &str = "hunter2-of-the-shop";
const CONFIG: &str = r#"max_lease_ttl = "777h"
    storage "raft" { path = "/data", performance_multiplier = 1 }
    listener "tcp" { tls_cert_file = "/tls.crt", tls_key_file = "/tls.key" }"#;
const SHOP: &str = r#"path "kv/{{identity.entity.metadata.team}}/*" { capabilities = ["read"] }
    path "transit/+/orders" { capabilities = ["update"] }
    path "auth/token/create" { capabilities = ["update"], allowed_parameters = { "policies" = [] } }"#;
/// Takes a folder from `ann`, lets a certificate role issue any name, removes three roles and adds two.
/// Writing a role again as it is changes nothing.
const CHANGE: &str = r#"set -e
    echo 'path "transit/+/orders" { capabilities = ["update"] }' | bao policy write shop -
    bao patch pki/roles/web allow_any_name=true
    bao write auth/cert/certs/host certificate=@ca.pem allowed_dns_sans="*.shop.test"
    bao write auth/approle/role/new token_policies=shop
    bao write auth/kubernetes/role/any bound_service_account_names='*' bound_service_account_namespaces='*'
    bao delete database/roles/app
    bao delete auth/jwt/role/deploy
    bao delete auth/kubernetes/role/pod"#;

async fn plant(operator: &Client, ca: &str) {
    let kinds = |prefix: &str, kinds: &[&str]| -> Vec<_> {
        kinds.iter().map(|kind| (format!("sys/{prefix}/{kind}"), json!({ "type": kind }))).collect()
    };
    let mounts = kinds("mounts", &["kv", "transit", "pki", "ssh", "database"]).into_iter();
    for (path, body) in mounts.chain(kinds("auth", &["userpass", "approle", "jwt", "cert", "kubernetes"])) {
        operator.post(&path, body).await.unwrap();
    }
    let deploy = json!({ "role_type": "jwt", "user_claim": "sub", "bound_audiences": "vault", "bound_claims": { "ref": "main" } });
    let pod = json!({ "bound_service_account_names": "app", "bound_service_account_namespaces": "*", "audience": "vault" });
    for (path, body) in [
        ("sys/policies/acl/shop", json!({ "policy": SHOP })),
        ("kv/shop/db", json!({ "password": SECRET })),
        ("transit/keys/orders", json!({})),
        ("pki/root/generate/internal", json!({ "common_name": "root", "key_type": "ec", "ttl": "700h" })),
        (
            "pki/roles/web",
            json!({ "allowed_domains": "shop.test", "allow_subdomains": true, "key_type": "ec", "ttl": "1h" }),
        ),
        ("ssh/config/ca", json!({ "key_type": "ed25519" })),
        (
            "ssh/roles/ops",
            json!({ "key_type": "ca", "allow_user_certificates": true, "allowed_users": "ops" }),
        ),
        ("auth/userpass/users/ann", json!({ "password": SECRET, "token_policies": "shop" })),
        (
            "auth/approle/role/job",
            json!({ "secret_id_bound_cidrs": "198.51.100.0/24", "secret_id_num_uses": 1 }),
        ),
        ("auth/jwt/config", json!({ "jwt_validation_pubkeys": ca })),
        ("auth/jwt/role/deploy", deploy),
        ("auth/cert/certs/host", json!({ "certificate": ca, "allowed_dns_sans": "*.shop.test" })),
        ("auth/kubernetes/role/pod", pod),
        ("database/roles/app", json!({ "db_name": "elsewhere", "creation_statements": "SELECT 1" })),
    ] {
        operator.post(path, body).await.unwrap();
    }
}

/// What the audit log is to contain.
async fn work_as_ann(operator: &Client) {
    let login = operator.without_token().post("auth/userpass/login/ann", json!({ "password": SECRET })).await;
    let auth = &login.unwrap().body["auth"];
    let entity = format!("identity/entity/id/{}", auth["entity_id"].as_str().unwrap());
    operator.post(&entity, json!({ "metadata": { "team": "shop" } })).await.unwrap();
    let ann = operator.with_token(auth["client_token"].as_str().unwrap());
    for _ in 0..7 {
        ann.get("kv/shop/db").await.unwrap();
    }
    ann.post("transit/encrypt/orders", json!({ "plaintext": "c2VjcmV0" })).await.unwrap();
    ann.post("auth/token/create", json!({ "policies": ["shop"] })).await.unwrap();
}

/// Leaves `prod.snap`, `keys` and `audit.log`.
async fn original(directory: &Path) {
    let (cluster, access, _, _ports) = one_node(directory, TO, None).await;
    let node = &cluster.nodes()[0];
    let operator = Client::new(&node.endpoint).unwrap().with_token(&access.root_token);
    plant(&operator, &fs::read_to_string(cluster.ca_file().unwrap()).unwrap()).await;
    fs::copy(cluster.ca_file().unwrap(), directory.join("ca.pem")).unwrap();
    let log = &cluster.files(&node.id).audit[0];
    let planted = fs::read(log).unwrap().len();
    work_as_ann(&operator).await;
    fs::write(directory.join("audit.log"), &fs::read(log).unwrap()[planted..]).unwrap();
    operator.post("sys/quotas/rate-limit/all", json!({ "rate": 20 })).await.unwrap();
    fs::write(directory.join("prod.snap"), operator.get_bytes("sys/storage/raft/snapshot").await.unwrap())
        .unwrap();
    cluster.shut_down().await;
    fs::write(directory.join("keys"), access.unseal_keys.join("\n")).unwrap();
    fs::set_permissions(directory.join("keys"), Permissions::from_mode(0o600)).unwrap();
}

/// Writes its run folder below `out`.
pub fn rehearse(directory: &Path, out: &str, options: &[&str]) -> (Ended, RehearsalReport) {
    let mut command = vaultquake();
    command.current_dir(directory).args([
        "rehearse",
        "--snapshot",
        "prod.snap",
        "--keys",
        "keys",
        "--from",
        TO,
    ]);
    command.args(["--audit-log", "audit.log", "--out", out]).args(options);
    let ended = Running::start(directory, &mut command).end(2 * RUN_WITHIN);
    let files = walk(&directory.join(out));
    for file in &files {
        let text = String::from_utf8_lossy(&fs::read(file).unwrap()).into_owned();
        assert!(
            !text.contains(SECRET) && !text.contains("userpass-ann"),
            "{} has a secret or a display name",
            file.display()
        );
    }
    let upgrade =
        files.iter().find(|file| file.ends_with("copy.json")).unwrap_or_else(|| panic!("{}", ended.all()));
    let upgrade = serde_json::from_slice(&fs::read(upgrade).unwrap()).unwrap();
    (ended, upgrade)
}

pub fn send_their_requests_as_load() {
    let directory = place("copied-clients-load");
    let machine = take_machine();
    Runtime::new().unwrap().block_on(original(&directory));
    drop(machine);
    // The snapshot has a quota of 20 requests a second.
    let scenario = "name: logged\nsummary: It serves.\nblueprint: alphapulse\nnodes: 1\nkeys: 4\nserver: { \
                    performance_multiplier: 1 }\nload: [{ workload: kv2.write, route: leader, rate: 1/s \
                    }]\nwarm_up: 1s\nsteady: 3s\nrecovery: { hold: 1s }\nexpect: [server-sound]\n";
    fs::write(directory.join("logged.yaml"), scenario).unwrap();
    let mut command = vaultquake();
    command.current_dir(&directory).args(["run", "logged.yaml", "--snapshot", "prod.snap", "--keys", "keys"]);
    command.args(["--server", TO, "--audit-log", "audit.log", "--out"]).arg(directory.join("out"));
    let run = finish(Running::start(&directory, &mut command));
    run.ended.expect_code(0);
    let result = crate::harness::result(&run.folder);
    let row = result.objectives.iter().find(|row| row.id == "traffic.sent").unwrap();
    assert!(row.note.contains("Left out: 1 delete, revoke or reconfigure"), "{}", row.note);
    for kind in ["read", "write", "login"] {
        let operation = format!("request.{kind} audit-log");
        assert!(result.load.iter().any(|row| row.operation == operation && row.ok > 0), "{operation}");
    }
}

pub fn learn_what_a_change_does_to_them() {
    let directory = place("copied-clients");
    let machine = take_machine();
    Runtime::new().unwrap().block_on(original(&directory));
    drop(machine);

    let (ended, same) = rehearse(&directory, "same", &["--to", TO]);
    ended.expect_code(0);
    assert_eq!(same.copy.findings, []);
    let clients = same.clients.unwrap();
    assert_eq!(clients.things_used.len(), 9, "all but the database are used: {:?}", same.copy.not_tested);
    let log = serde_json::to_value(&clients.log).unwrap();
    assert_eq!((&log["requests"], &log["fates"]), (&json!(11), &json!({ "replayed": 11 })));
    assert!(log["hashes_recognised"].as_u64() >= Some(2), "`shop` is a policy and a team: {log}");

    // The check passes only on a node that has the user's configuration.
    fs::write(directory.join("vault.hcl"), CONFIG).unwrap();
    let check = "bao read sys/mounts/kv/tune | grep -q 777h && bao read auth/jwt/role/deploy";
    fs::write(directory.join("check.sh"), check).unwrap();
    let (ended, changed) = rehearse(
        &directory,
        "changed",
        &["--change", CHANGE, "--check", "sh check.sh", "--config", "vault.hcl"],
    );
    ended.expect_code(1);
    let found: Vec<&str> = changed.copy.findings.iter().map(|finding| finding.what.as_str()).collect();
    for expected in [
        "ann (auth/userpass): read kv/shop/db, 200 before, 403 after; 7 times in the log",
        "The role auth/jwt/role/deploy was removed. Nobody used it",
        "write pki/issue/web for a foreign name, 400 before, 200 after",
        "token_policies: none → `shop`). Gained by new (auth/approle)",
        "Its bound_service_account_namespaces admits every name",
        "The role database/roles/app was removed. Nobody used it in the period of the log",
        "Your check passes before and exits with 2 after",
    ] {
        assert!(found.iter().any(|what| what.contains(expected)), "{expected}: {found:#?}");
    }
    let rows = serde_json::to_value(changed.clients.unwrap().differences).unwrap();
    for login in ["log in at auth/jwt/login", "log in at auth/kubernetes/login", "use database/roles/app"] {
        let is_lost = |row: &Value| row["request"] == login && row["access"] == "lost";
        assert!(rows.as_array().unwrap().iter().any(is_lost), "{login}: {rows:#}");
    }
    let is_unchanged = |row: &Value| {
        let is_in = |mount| row["request"].as_str().unwrap().contains(mount);
        row["client"] != "new (auth/approle)" && (is_in("transit/") || is_in("auth/cert/"))
    };
    assert!(!rows.as_array().unwrap().iter().any(is_unchanged), "{rows:#}");

    let proposed =
        walk(&directory.join("changed")).into_iter().find(|file| file.ends_with("to-accept.yaml")).unwrap();
    let accepted = fs::read_to_string(proposed).unwrap().replace("reason: \"\"", "reason: intended");
    fs::write(directory.join("accept.yaml"), accepted).unwrap();
    rehearse(&directory, "accepted", &["--change", CHANGE, "--accept", "accept.yaml"]).0.expect_code(0);
}
