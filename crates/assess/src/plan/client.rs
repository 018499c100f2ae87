//! The entry of an Agent or a Proxy in a drill, and its files.

use super::given::{GivenFile, Owner};
use serde_json::{Value, json};
use vaultquake_input::Hcl;
use vaultquake_input::configcheck::agent::{
    replace_agent_secrets, replace_template_secrets, template_stanzas,
};
use vaultquake_input::configcheck::replace_hcl_secrets;
use vaultquake_inspect::intake::Client;
use vaultquake_model::{Route, Span};
use vaultquake_scenario::{Node, map};

pub fn entry(client: &Client, route: &Route) -> (Node, Vec<GivenFile>) {
    let name = |ending: &str| format!("files/client-{}{ending}", client.id);
    let mut given =
        vec![GivenFile::new(Owner::ClientPath, name(".hcl"), &client.source, replace_agent_secrets)];
    let mut templates = json!({});
    let mut policies = Vec::new();
    let hcl = Hcl::parse(&client.source.text);
    for (number, stanza) in (1..).zip(hcl.iter().flat_map(template_stanzas)) {
        let path = stanza.get("source").and_then(Hcl::text).unwrap_or_default();
        if let Some(source) = client.files.templates.get(&path) {
            let mut file =
                GivenFile::new(Owner::ClientPath, name(&format!(".{number}.ctmpl")), source, |_| ());
            replace_template_secrets(&mut file.edited, stanza);
            templates[path] = json!(file.name);
            given.push(file);
        }
    }
    for (number, source) in (1..).zip(&client.files.policies) {
        let file = GivenFile::new(
            Owner::ClientPath,
            name(&format!(".policy-{number}.hcl")),
            source,
            replace_hcl_secrets,
        );
        policies.push(file.name.clone());
        given.push(file);
    }
    let mut entry = map! {
        "id" => client.id,
        "program" => if client.is_proxy { "proxy" } else { "agent" },
        "render_interval" => (!client.is_proxy).then_some(Span::from_secs(1)),
        "config" => given[0].name,
        "route" => route,
    };
    for (key, value) in [
        ("approle", role(client)),
        ("templates", templates),
        ("policies", json!(policies)),
        ("mounts", json!(client.files.mounts)),
        ("pki_roles", json!(client.files.pki_roles)),
        ("restart", json!(client.files.is_restarted)),
    ] {
        if ![json!({}), json!([]), json!(false)].contains(&value) {
            entry.set(key, Node::quoted(&value));
        }
    }
    (entry, given)
}

fn role(client: &Client) -> Value {
    let Some(role) = &client.role else { return json!({}) };
    let spans = [
        ("token_ttl", role.token_ttl),
        ("token_max_ttl", role.token_max_ttl),
        ("secret_id_ttl", role.secret_id_ttl),
    ];
    let spans = spans.map(|(key, span)| Some((key, span.filter(|span| !span.0.is_zero())?.to_string())));
    let uses =
        [("secret_id_num_uses", role.secret_id_num_uses), ("token_num_uses", client.files.token_num_uses)];
    let uses = uses.map(|(key, uses)| Some((key, uses.filter(|uses| *uses > 0)?.to_string())));
    spans.into_iter().chain(uses).flatten().collect()
}

#[cfg(test)]
mod tests {
    use crate::plan::Plan;
    use crate::testing::{AGENT, RAFT, variant};

    const SETUP: &str = "#!/bin/sh\nvault secrets enable -path=kv -version=2 kv\nvault kv put kv/shop/db \
                         key=CANARY\nvault policy write shop - <<EOF\npath \"kv/data/shop/*\" { \
                         capabilities = [\"read\"] }\nEOF\nvault write auth/approle/role/shop \
                         token_policies=shop\n";
    const TEMPLATE: &str = "CANARY {{ with secret \"kv/data/shop/db\" }}{{ .Data.data.key }}{{ end }}";

    fn plan(setup: &str) -> Plan {
        let agent = AGENT.1.replace("\"a\"", "\"/etc/db.ctmpl\"");
        variant(&[RAFT, (AGENT.0, &agent), ("db.ctmpl", TEMPLATE), ("setup.sh", setup)]).plan
    }

    #[test]
    fn its_template_policy_and_mounts_reach_the_drills_without_secrets() {
        let plan = plan(SETUP);
        let all: String = plan.texts().map(|(_, text)| text.as_str()).collect();
        for part in [".Data.data.key", "capabilities = [\"read\"] }", r#"mounts: {"kv":"kv-v2"}"#] {
            assert!(all.contains(part), "{part}");
        }
        assert!(!all.contains("CANARY") && plan.gaps.is_empty(), "{:?}", plan.gaps);
    }

    #[test]
    fn of_several_roles_it_gets_the_one_that_its_secrets_name() {
        let planned = |role: &str| {
            let setup =
                SETUP.replace("role/shop", role) + "vault write auth/approle/role/backup token_policies=b\n";
            variant(&[RAFT, ("agent.hcl", AGENT.1), ("a", TEMPLATE), ("setup.sh", &setup)]).plan
        };
        assert!(planned("role/shop").given.iter().any(|file| file.name.contains("policy")));
        assert!(planned("role/other").gaps.concat().contains("needs a policy"));
    }

    #[test]
    fn what_the_files_write_otherwise_is_not_created_in_silence() {
        for (old, new, reason) in [
            ("key=", "token=", "field `key`"),
            ("shop/db", "shop/dbs", "write kv/shop/dbs"),
            ("=shop", "=app", "`app`"),
        ] {
            assert!(plan(&SETUP.replace(old, new)).gaps.concat().contains(reason), "{reason}");
        }
    }
}
