//! `rehearse --ready` on the cluster whose snapshot and files were rehearsed, before and after they change.

use super::team::Team;
use crate::harness::{RUN_WITHIN, Running, find_runs, place, vaultquake};
use crate::live::copied::{FROM, TO, one_node};
use crate::sharing::take_machine;
use libtest_mimic::Failed;
use serde_json::{Value, json};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use tokio::runtime::Runtime;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Cluster;

const CONFIG: &str = r#"api_addr = "http://n1:8200"
cluster_addr = "https://n1:8201"
storage "raft" {
  path = "/opt/data"
  node_id = "n1"
  performance_multiplier = 1
}
listener "tcp" {
  address = "0.0.0.0:8200"
  tls_disable = true
}
"#;

fn policy(capability: &str) -> Value {
    json!({ "policy": format!("path \"kv/*\" {{ capabilities = [\"{capability}\"] }}") })
}

pub fn finds_what_has_changed() -> Result<(), Failed> {
    let team = Team { place: place("twin-ready") };
    fs::create_dir(team.place.join("infra"))?;
    team.write("infra/n1.hcl", CONFIG);
    team.write("infra/vaultquake.yaml", &format!("server: {FROM}\nnodes: 1\nunseal_takes: 1s\n"));
    let runtime = Runtime::new()?;
    let (cluster, access, _, _ports) = {
        let _machine = take_machine();
        runtime.block_on(one_node(&team.place, FROM, None))
    };
    let endpoint = &cluster.nodes()[0].endpoint;
    let operator = Client::new(endpoint)?.with_token(&access.root_token);
    let write = |path: &str, body| runtime.block_on(operator.post(path, body)).unwrap().body;
    write("sys/mounts/kv", json!({ "type": "kv" }));
    write("sys/mounts/pki", json!({ "type": "pki" }));
    write("pki/roles/web", json!({ "allowed_domains": "a.test" }));
    write("sys/auth/team/apps", json!({ "type": "approle" }));
    write("auth/team/apps/role/shop", json!({ "token_policies": "shop" }));
    write("sys/policies/acl/shop", policy("read"));
    write("sys/policies/acl/old", policy("read"));
    write("sys/namespaces/east", json!({}));
    fs::write(
        team.place.join("prod.snap"),
        runtime.block_on(operator.get_bytes("sys/storage/raft/snapshot"))?,
    )?;
    team.write("keys", &access.unseal_keys.join("\n"));
    fs::set_permissions(team.place.join("keys"), Permissions::from_mode(0o600))?;
    let arguments = ["rehearse", "--to", TO, "--snapshot", "prod.snap", "--keys", "keys"];
    let rehearsed = team.start(&arguments).end(3 * RUN_WITHIN);
    // Other tests can keep the machine too busy for GO.
    assert!(matches!(rehearsed.code, Some(0 | 2)), "{}", rehearsed.all());
    let run = find_runs(&team.place).pop().ok_or("no run")?;

    let token_with = |name: &str, text: String| {
        write(&format!("sys/policies/acl/{name}"), json!({ "policy": text }));
        let created = write("auth/token/create", json!({ "policies": [name] }));
        created["auth"]["client_token"].as_str().unwrap().to_owned()
    };
    let ready = |token: &str| {
        let mut command = vaultquake();
        command.args(["rehearse", "--format", "json", "--ready"]).arg(run.root()).current_dir(&team.place);
        command.env("VAULT_ADDR", &endpoint.url).env("VAULT_TOKEN", token);
        command.envs(cluster.ca_file().map(|file| ("VAULT_CACERT", file)));
        let ended = Running::start(&team.place, &mut command).end(RUN_WITHIN);
        let result: Value = serde_json::from_str(&ended.stdout).unwrap_or_else(|_| panic!("{}", ended.all()));
        let names = result["findings"].as_array().unwrap().iter().filter_map(|it| it["name"].as_str());
        // The disk is that of whoever runs this test.
        let names: Vec<_> = names.filter(|name| !name.is_empty() && !name.starts_with("disk of")).collect();
        (names.join(", "), ended)
    };
    let reader = token_with("vaultquake-ready", fs::read_to_string(run.root().join("ready-policy.hcl"))?);
    write("kv/shop", json!({ "word": "new" }));
    write("auth/team/apps/role/shop/secret-id", json!({}));
    let (names, ended) = ready(&reader);
    assert_eq!(names, "", "{}", ended.all());
    assert!(ended.code == rehearsed.code || ended.stdout.contains("disk of"), "{}", ended.all());

    let of_assess = Running::start(&team.place, vaultquake().args(["assess", "--policy"])).end(RUN_WITHIN);
    let (names, ended) = ready(&token_with("vaultquake", of_assess.stdout));
    assert!(names == "unread settings" && ended.code != Some(0), "{}", ended.all());

    team.write("infra/n1.hcl", &format!("ui = true\n{CONFIG}"));
    write("auth/team/apps/role/shop", json!({ "token_ttl": "1m" }));
    write("east/sys/mounts/kv", json!({ "type": "kv" }));
    write("pki/roles/web", json!({ "allowed_domains": "b.test" }));
    runtime.block_on(operator.delete("sys/policies/acl/old"))?;
    write("sys/policies/acl/shop", policy("update"));
    let (names, ended) = ready(&reader);
    ended.expect_code(1);
    assert_eq!(
        names,
        "file infra/n1.hcl, role auth/team/apps/role/shop, secrets engine east/kv, role pki/roles/web, \
         policy old, policy shop"
    );

    let page = run.root().join("copy.json");
    let mut earlier: Value = serde_json::from_slice(&fs::read(&page)?)?;
    let planned = earlier["plan"]["cluster"].as_object_mut().ok_or("no plan")?;
    planned.retain(|key, _| key != "files" && key != "settings");
    fs::write(page, earlier.to_string())?;
    let (_, ended) = ready(&reader);
    assert!(ended.code != Some(0) && ended.stdout.contains("kept no digests"), "{}", ended.all());
    runtime.block_on(cluster.shut_down());
    Ok(())
}
