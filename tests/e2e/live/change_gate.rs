//! `rehearse --change --fail-on breaks` on a real cluster whose one client logs in with a certificate and
//! names no role.

use super::copied::{TO, one_node};
use super::copied_clients::rehearse;
use crate::harness::place;
use crate::sharing::take_machine;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Duration;
use tokio::runtime::Runtime;
use vaultquake_client::{Client, ClientCertificate, LoadClient, PreparedRequest};
use vaultquake_cluster::backend::Cluster;

const WEB: &str = r#"path "kv/web" { capabilities = ["read"] }
    path "kv/old" { capabilities = ["read"] }"#;
/// Replaces an unused rule by one for a new secret, and lets other hosts read.
const GRANT: &str = r#"set -e
    bao write kv/new a=b
    printf 'path "kv/%s" { capabilities = ["read"] }\n' web new | bao policy write web -
    bao write auth/cert/certs/batch certificate=@ca.pem allowed_common_names='batch-*' token_policies=web"#;
const OVERLAP: &str = "bao write auth/cert/certs/first certificate=@ca.pem allowed_common_names=web-1
    bao write -force transit/keys/index/rotate";

/// Leaves `prod.snap`, `keys`, `ca.pem` and `audit.log`.
async fn original(directory: &Path) {
    let (cluster, access, _, _ports) = one_node(directory, TO, None).await;
    let node = &cluster.nodes()[0];
    let operator = Client::new(&node.endpoint).unwrap().with_token(&access.root_token);
    for (path, body) in [
        ("sys/mounts/kv", json!({ "type": "kv" })),
        ("sys/mounts/pki", json!({ "type": "pki" })),
        ("sys/mounts/transit", json!({ "type": "transit" })),
        ("transit/keys/index", json!({ "derived": true, "convergent_encryption": true })),
        ("sys/auth/cert", json!({ "type": "cert" })),
        ("sys/policies/acl/web", json!({ "policy": WEB })),
        ("kv/web", json!({ "a": "b" })),
        ("kv/old", json!({ "a": "b" })),
        ("pki/root/generate/internal", json!({ "common_name": "root", "key_type": "ec", "ttl": "700h" })),
        ("pki/roles/host", json!({ "allow_any_name": true, "key_type": "ec", "ttl": "1h" })),
    ] {
        operator.post(path, body).await.unwrap();
    }
    let issued = operator.post("pki/issue/host", json!({ "common_name": "web-1" })).await.unwrap().body;
    let [ca, own, key] =
        ["issuing_ca", "certificate", "private_key"].map(|name| issued["data"][name].as_str().unwrap());
    let role = json!({ "certificate": ca, "allowed_common_names": "web-*", "token_policies": "web" });
    operator.post("auth/cert/certs/web", role).await.unwrap();

    let log = &cluster.files(&node.id).audit[0];
    let planted = fs::read(log).unwrap().len();
    let certificate = ClientCertificate::from_pem(own.as_bytes(), key.as_bytes()).unwrap();
    let host = LoadClient::new(&node.endpoint).unwrap().showing(&certificate);
    let login = PreparedRequest {
        method: "POST",
        target: "auth/cert/login".to_owned(),
        token: None,
        body: "{}".into(),
        headers: Default::default(),
        certificate: None,
    };
    let login = login.send(&host, Duration::from_secs(30)).await.unwrap();
    let login: Value = serde_json::from_slice(&login.body).unwrap();
    operator.with_token(login["auth"]["client_token"].as_str().unwrap()).get("kv/web").await.unwrap();

    fs::write(directory.join("audit.log"), daily(&fs::read_to_string(log).unwrap()[planted..])).unwrap();
    fs::write(directory.join("prod.snap"), operator.get_bytes("sys/storage/raft/snapshot").await.unwrap())
        .unwrap();
    cluster.shut_down().await;
    fs::write(directory.join("ca.pem"), ca).unwrap();
    fs::write(directory.join("keys"), access.unseal_keys.join("\n")).unwrap();
    fs::set_permissions(directory.join("keys"), Permissions::from_mode(0o600)).unwrap();
}

/// The same entries on each of the last 35 days.
fn daily(log: &str) -> String {
    let mut month = String::new();
    for day in (0..35).rev() {
        for line in log.lines() {
            let mut entry: Value = serde_json::from_str(line).unwrap();
            entry["time"] = (Timestamp::now() - SignedDuration::from_hours(24 * day)).to_string().into();
            month += &format!("{entry}\n");
        }
    }
    month
}

pub fn stops_a_break_and_lists_a_grant() {
    let directory = place("change-gate");
    let machine = take_machine();
    Runtime::new().unwrap().block_on(original(&directory));
    drop(machine);

    let (ended, report) = rehearse(&directory, "grant", &["--change", GRANT, "--fail-on", "breaks"]);
    ended.expect_code(0);
    let lists = report.change.unwrap().lists;
    assert_eq!((lists.all().count(), lists.gains.len()), (1, 1), "{lists:#?}");
    assert!(lists.gains[0].logins.concat().contains("allowed_common_names: `batch-*`"), "{lists:#?}");
    assert!(ended.all().contains("Who gains what"), "{}", ended.all());

    let (ended, report) = rehearse(&directory, "overlap", &["--change", OVERLAP, "--fail-on", "breaks"]);
    ended.expect_code(1);
    let vaultquake_model::rehearsal::ChangeLists { breaks, undecided, .. } = report.change.unwrap().lists;
    assert!(undecided.iter().any(|it| it.what.contains("convergent ciphertext")), "{undecided:#?}");
    assert_eq!(breaks[0].path.as_deref(), Some("auth/cert/certs/first"));
    assert!(breaks[0].what.contains("without `name`: loses the policy `web`; 35 times"), "{breaks:#?}");
}
