//! Signs a key or makes a one-time password with each SSH role, for a principal that it allows and for
//! others.

use super::Engine;
use crate::replay::request::{MADE_UP, Operation, Request, filled, strings};
use ipnet::IpNet;
use serde_json::{Value, json};
use ssh_key::PublicKey;
use ssh_key::private::Ed25519Keypair;

/// Reserved for documentation.
const FOREIGN_ADDRESS: &str = "192.0.2.1";

pub(super) async fn find(engine: &mut Engine<'_>) {
    let key =
        PublicKey::from(Ed25519Keypair::from_seed(&rand::random()).public).to_openssh().unwrap_or_default();
    for (name, role) in engine.settings("roles").await {
        let uses = match role["key_type"].as_str() {
            Some("ca") => certificates(&engine.mount.path, &name, &role, &key),
            _ => passwords(engine.path(&format!("creds/{name}")), &role),
        };
        engine.objects.add_all(uses);
    }
    engine.objects.add(Request::bare(Operation::Read, engine.path("public_key")));
}

fn certificates(mount: &str, name: &str, role: &Value, key: &str) -> Vec<Request> {
    let mut uses = Vec::new();
    let kinds = [
        ("user", "allow_user_certificates", "allowed_users"),
        ("host", "allow_host_certificates", "allowed_domains"),
    ];
    for (kind, _, allowed) in kinds.into_iter().filter(|(_, switch, _)| role[switch] == true) {
        let principal = |allowed: &String| {
            if kind == "host" && role["allow_bare_domains"] != true {
                format!("{MADE_UP}.{}", filled(allowed))
            } else {
                filled(allowed)
            }
        };
        let principals: Vec<String> = strings(&role[allowed]).iter().map(principal).collect();
        let mut body = json!({ "public_key": key, "cert_type": kind });
        if let Some(first) = principals.first() {
            body["valid_principals"] = first.as_str().into();
        }
        let sign = Request::using(Operation::Update, format!("{mount}sign/{name}"), body);
        let varied = |variant: &str, fields| sign.varied(format!("for a {kind} {variant}"), fields);
        // The server makes the key here, so this also works for roles that refuse ours.
        let issue = sign.varied(
            format!("for a {kind}"),
            json!({ "public_key": null, "key_type": "ec", "key_bits": 256 }),
        );
        uses.extend([
            Request { variant: format!("for a {kind}"), ..sign.clone() },
            Request { path: format!("{mount}issue/{name}"), ..issue },
            varied("that is not allowed", json!({ "valid_principals": format!("{MADE_UP}-other") })),
            varied("without a principal", json!({ "valid_principals": null })),
            varied("with an unknown extension", json!({ "extensions": { MADE_UP: "" } })),
            varied("for a hundred years", json!({ "ttl": "876000h" })),
        ]);
        for (number, principal) in (1..).zip(&principals).skip(1).filter(|(_, name)| name.contains("{{")) {
            uses.push(varied(
                &format!("with allowed principal {number}"),
                json!({ "valid_principals": principal }),
            ));
        }
    }
    uses
}

fn passwords(path: String, role: &Value) -> Vec<Request> {
    let network = strings(&role["cidr_list"]).first().and_then(|cidr| cidr.parse::<IpNet>().ok());
    let address = network.and_then(|network| network.hosts().next());
    let ip = address.map_or(FOREIGN_ADDRESS.to_owned(), |address| address.to_string());
    let create = Request::using(Operation::Update, path, json!({ "ip": ip }));
    vec![
        create.clone(),
        create.varied("for a foreign address", json!({ "ip": FOREIGN_ADDRESS })),
        create.varied("for a user that is not allowed", json!({ "username": MADE_UP })),
    ]
}
