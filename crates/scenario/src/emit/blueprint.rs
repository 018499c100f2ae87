//! Writes a blueprint file that is like an existing cluster. What a blueprint cannot express is listed at the
//! top of the file.
//!
//! The load of a run needs rights and folders that no existing policy grants. So the file has one policy and
//! one role of its own for it, next to those of the cluster.

use super::left_out::{Written, comments};
use crate::error_collector::is_kebab_case;
use crate::validate::mount::{is_host_name, is_path};
use serde_json::Value;
use std::fmt::Write;
use vaultquake_model::{Inventory, KeyShares, Resource, ResourceKind, Span};

const DAY_S: u64 = 86_400;
const TENANTS: u8 = 8;
/// What the built-in scenarios expect. A scenario is refused if its blueprint does not promise it.
const OBJECTIVES: &str = r#"objectives:
  - { id: failover.mttr, target: "< 60 s" }
  - { id: failover.rpo, target: "= 0" }
  - { id: read.p99, target: "< 50 ms" }
  - { id: write.p99, target: "< 250 ms" }
  - { id: auth.success, target: ">= 99 %" }
  - { id: unseal.auto, target: "= 0" }
  - { id: audit.coverage, target: ">= 100 %" }
  - { id: audit.secrecy, target: "= 0" }
"#;

/// The text of a blueprint file. It contains paths, names and policies, but no secret.
pub fn write_blueprint(inventory: &Inventory) -> String {
    let mut written = Written::default();
    let mounts = mounts(inventory, &mut written);
    let audit = audit(inventory, &mut written);
    let policies = policies(inventory, &mut written);
    let KeyShares { shares, threshold } =
        inventory.key_shares.unwrap_or(KeyShares { shares: 5, threshold: 3 });
    // Clusters of other sizes can only be built by hand.
    let nodes = inventory.nodes.filter(|nodes| (1..=9).contains(nodes)).unwrap_or(3);
    let product = &inventory.product;
    let version = &inventory.server_version;
    let mut text = format!(
        "# Written from a cluster with {product} {version}. It contains no secret, but names, paths and \
         policies.\n"
    );
    text.push_str(&comments(inventory, &written, nodes));
    // Writing to a String cannot fail.
    let _ = write!(
        text,
        "kind: blueprint\nname: my-cluster\nsummary: A cluster with the mounts and policies of one that \
         exists.\nsource: the cluster itself\n\nnodes: {nodes}\nseal: {{ kind: shamir, shares: {shares}, \
         threshold: {threshold} }}\ntls: {{ enabled: true, min_version: tls12 }}\n{audit}\n# Programs that \
         use the cluster, each with its own folder and login.\ntenants: \
         {TENANTS}\n\nmounts:\n{}\npolicies:\n{}{policies}\n{}\n# These limits are examples, not from the \
         cluster. Replace them with your own.\n{OBJECTIVES}\n# How often a failure like the tested one \
         happens.\nassumed_failures_per_month: 1\n",
        mounts.text,
        mounts.policy(),
        approle(inventory),
    );
    text
}

#[derive(Default)]
struct Mounts {
    text: String,
    /// The rules that let the load use them.
    rules: String,
}

impl Mounts {
    fn allow(&mut self, path: &str, capabilities: &[&str]) {
        let capabilities: Vec<String> = capabilities.iter().map(|name| format!("{name:?}")).collect();
        let capabilities = capabilities.join(", ");
        let _ = writeln!(
            self.rules,
            "      path \"{path}\" {{\n        capabilities = [{capabilities}]\n      }}"
        );
    }

    fn policy(&self) -> String {
        format!("  # For the load of a run.\n  - name: load-{{tenant_id}}\n    rules: |\n{}", self.rules)
    }
}

fn mounts(inventory: &Inventory, written: &mut Written) -> Mounts {
    let mut mounts = Mounts::default();
    let mut has_database = false;
    if !inventory.of_kind(ResourceKind::Mount).any(is_versioned) {
        mounts.text.push_str("  # The cluster has no such engine, but the load needs one.\n");
        kv(&mut mounts, "vaultquake-secret");
    }
    for mount in inventory.of_kind(ResourceKind::Mount) {
        let path = mount.path.as_str();
        if !mount.namespace.is_empty() || !is_path(path) {
            continue;
        }
        match mount.plugin.as_str() {
            "kv" if is_versioned(mount) => kv(&mut mounts, path),
            "transit" => {
                transit(&mut mounts, path, &below(inventory, ResourceKind::Key, path, "keys"), written)
            }
            "pki" => pki(&mut mounts, path, &below(inventory, ResourceKind::Role, path, "roles"), written),
            "database" if !has_database => {
                let connections = below(inventory, ResourceKind::Connection, path, "config");
                let roles = below(inventory, ResourceKind::Role, path, "roles");
                has_database = database(&mut mounts, path, &connections, &roles, written);
                if !has_database {
                    continue;
                }
            }
            _ => continue,
        }
        written.add(mount);
    }
    mounts.allow("sys/leases/renew", &["update"]);
    mounts.allow("sys/leases/revoke", &["update"]);
    mounts
}

/// A key-value engine that a blueprint can have.
fn is_versioned(mount: &Resource) -> bool {
    let version = mount.settings.get("version").and_then(Value::as_str);
    mount.plugin == "kv" && version == Some("2") && mount.namespace.is_empty() && is_path(&mount.path)
}

fn kv(mounts: &mut Mounts, path: &str) {
    let _ = writeln!(mounts.text, "  - {{ path: {path}, engine: kv, version: 2 }}");
    mounts.allow(&format!("{path}/data/tenants/{{tenant_id}}/*"), &["create", "read", "update", "delete"]);
    mounts.allow(&format!("{path}/undelete/tenants/{{tenant_id}}/*"), &["update"]);
    mounts.allow(&format!("{path}/destroy/tenants/{{tenant_id}}/*"), &["update"]);
    mounts.allow(&format!("{path}/metadata/tenants/{{tenant_id}}/*"), &["read", "list", "delete"]);
}

fn transit(mounts: &mut Mounts, path: &str, keys: &[(&str, &Resource)], written: &mut Written) {
    // The load encrypts, so a key that only signs is of no use.
    let encrypts = |resource: &Resource| {
        let kind = resource.settings.get("type").and_then(Value::as_str).unwrap_or_default();
        kind.starts_with("aes") || kind.starts_with("chacha")
    };
    let Some((key, resource)) =
        keys.iter().find(|(name, resource)| is_kebab_case(name) && encrypts(resource))
    else {
        let _ = writeln!(mounts.text, "  - {{ path: {path}, engine: transit, empty: true }}");
        return;
    };
    written.add(resource);
    let _ = writeln!(mounts.text, "  - {{ path: {path}, engine: transit, key: {key} }}");
    for deed in ["encrypt", "decrypt", "rewrap"] {
        mounts.allow(&format!("{path}/{deed}/{key}"), &["update"]);
    }
    mounts.allow(&format!("{path}/keys/{key}/rotate"), &["update"]);
}

fn pki(mounts: &mut Mounts, path: &str, roles: &[(&str, &Resource)], written: &mut Written) {
    let domain = |role: &Resource| {
        let domains = role.settings.get("allowed_domains")?.as_array()?.iter().filter_map(Value::as_str);
        domains.map(str::to_owned).find(|domain| domain.contains('.') && is_host_name(domain))
    };
    let mut usable = roles.iter().filter(|(name, _)| is_kebab_case(name));
    let found = usable.find_map(|(name, role)| Some((*name, *role, domain(role)?)));
    let Some((name, role, domain)) = found else {
        let _ = writeln!(mounts.text, "  - {{ path: {path}, engine: pki, empty: true }}");
        return;
    };
    written.add(role);
    let ttl = seconds(role, "ttl", DAY_S);
    let max_ttl = seconds(role, "max_ttl", 30 * DAY_S);
    let ttl = Span::from_secs(ttl.min(max_ttl));
    let max_ttl = Span::from_secs(max_ttl);
    let _ = writeln!(
        mounts.text,
        "  - path: {path}\n    engine: pki\n    ca: {{ common_name: Test Root CA, ttl: 87600h }}\n    role: \
         {{ name: {name}, domain: {domain}, ttl: {ttl}, max_ttl: {max_ttl} }}"
    );
    mounts.allow(&format!("{path}/issue/{name}"), &["create", "update"]);
    mounts.allow(&format!("{path}/revoke"), &["update"]);
}

/// Whether the engine could be written.
fn database(
    mounts: &mut Mounts,
    path: &str,
    connections: &[(&str, &Resource)],
    roles: &[(&str, &Resource)],
    written: &mut Written,
) -> bool {
    let is_usable = |(name, connection): &&(&str, &Resource)| {
        connection.plugin == "postgresql-database-plugin" && is_kebab_case(name)
    };
    let of =
        |role: &Resource| role.settings.get("db_name").and_then(Value::as_str).unwrap_or_default().to_owned();
    let usable = |connection: &str| {
        let usable = roles.iter().filter(|(name, role)| is_kebab_case(name) && of(role) == connection);
        usable.copied().collect::<Vec<_>>()
    };
    let chosen = connections.iter().filter(is_usable).find(|(name, _)| !usable(name).is_empty());
    let Some((connection, resource)) = chosen else { return false };
    written.add(resource);
    let usable = usable(connection);
    let first = usable[0].1;
    let ttl = seconds(first, "default_ttl", 3_600);
    let max_ttl = seconds(first, "max_ttl", DAY_S);
    let ttl = Span::from_secs(ttl.min(max_ttl));
    let max_ttl = Span::from_secs(max_ttl);
    let _ = writeln!(
        mounts.text,
        "  - path: {path}\n    engine: database\n    connection: {connection}\n    default_ttl: {ttl}\n    \
         max_ttl: {max_ttl}\n    roles:"
    );
    for (name, role) in usable {
        written.add(role);
        let grants = grants(role).map(|grants| format!(", grants: {}", quoted(&grants))).unwrap_or_default();
        let _ = writeln!(mounts.text, "      - {{ name: {name}{grants} }}");
        mounts.allow(&format!("{path}/creds/{name}"), &["read"]);
    }
    true
}

/// The text between GRANT and TO of the first grant on a whole schema. Tables of the cluster do not exist in
/// a test.
fn grants(role: &Resource) -> Option<String> {
    let statements = role.settings.get("creation_statements")?.as_array()?;
    let statements = statements.iter().filter_map(Value::as_str).flat_map(|text| text.split(';'));
    let grants = statements.filter_map(|statement| {
        let (_, rest) = statement.split_once("GRANT ")?;
        Some(rest.split_once(" TO ")?.0.trim().to_owned())
    });
    grants.into_iter().find(|grants| grants.contains("IN SCHEMA public") && !grants.contains('{'))
}

fn audit(inventory: &Inventory, written: &mut Written) -> String {
    let mut text = String::new();
    for device in inventory.of_kind(ResourceKind::Audit) {
        if device.plugin == "file" && is_kebab_case(&device.path) {
            let _ = writeln!(text, "  - {{ kind: file, name: {} }}", device.path);
            written.add(device);
        }
    }
    if text.is_empty() { text } else { format!("audit:\n{text}") }
}

fn policies(inventory: &Inventory, written: &mut Written) -> String {
    let mut text = String::new();
    for policy in inventory.of_kind(ResourceKind::Policy) {
        let rules = policy.settings.get("policy").and_then(Value::as_str).unwrap_or_default();
        // Comments can contain anything, secrets too.
        let rules = without_comments(rules);
        let rules: Vec<&str> = rules.lines().map(str::trim_end).filter(|line| !line.is_empty()).collect();
        // Every server has these two.
        if matches!(policy.path.as_str(), "root" | "default") {
            continue;
        }
        let is_fine =
            policy.namespace.is_empty() && is_kebab_case(&policy.path) && !policy.path.starts_with("load-");
        if !is_fine || rules.is_empty() {
            continue;
        }
        written.add(policy);
        let _ = writeln!(text, "  - name: {}\n    rules: {}", policy.path, quoted(&rules.join("\n")));
    }
    text
}

/// HCL without `# …`, `// …` and `/* … */`. The paths in quotation marks contain the same characters.
fn without_comments(hcl: &str) -> String {
    let mut text = String::with_capacity(hcl.len());
    let mut rest = hcl;
    let mut is_quoted = false;
    while let Some(letter) = rest.chars().next() {
        let is_line = rest.starts_with('#') || rest.starts_with("//");
        if !is_quoted && (is_line || rest.starts_with("/*")) {
            let end = if is_line { rest.find('\n') } else { rest.find("*/").map(|at| at + 2) };
            rest = end.map_or("", |end| &rest[end..]);
            continue;
        }
        let escaped = if is_quoted && letter == '\\' { rest.chars().nth(1) } else { None };
        is_quoted ^= letter == '"';
        text.push(letter);
        text.extend(escaped);
        rest = &rest[letter.len_utf8() + escaped.map_or(0, char::len_utf8)..];
    }
    text
}

fn approle(inventory: &Inventory) -> String {
    let roles =
        inventory.of_kind(ResourceKind::Role).filter(|role| role.path.starts_with("auth/approle/role/"));
    let ttl = roles.map(|role| seconds(role, "token_ttl", 0)).find(|ttl| *ttl > 0).unwrap_or(3_600);
    format!(
        "# The load logs in like this. The TTL is that of the cluster's first AppRole role.\napprole:\n  \
         role: load-{{tenant_id}}\n  policies: [\"load-{{tenant_id}}\"]\n  token_ttl: {}\n",
        Span::from_secs(ttl)
    )
}

/// The things of one kind below a folder of a mount, with their names.
fn below<'i>(
    inventory: &'i Inventory,
    kind: ResourceKind,
    mount: &str,
    folder: &str,
) -> Vec<(&'i str, &'i Resource)> {
    let prefix = format!("{mount}/{folder}/");
    let root = inventory.of_kind(kind).filter(|resource| resource.namespace.is_empty());
    root.filter_map(|resource| Some((resource.path.strip_prefix(&prefix)?, resource))).collect()
}

/// Servers respond with a number of seconds, or with 0 for their default.
fn seconds(resource: &Resource, setting: &str, default: u64) -> u64 {
    resource.settings.get(setting).and_then(Value::as_u64).filter(|seconds| *seconds > 0).unwrap_or(default)
}

/// A text on one line. JSON strings are valid in YAML.
fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blueprint_from_text;
    use serde_json::json;
    use std::path::Path;
    use vaultquake_model::ThingState;
    use vaultquake_model::rehearsal::testing::moved_copy;

    fn read(text: &str) -> vaultquake_model::Blueprint {
        blueprint_from_text(Path::new("mine.yaml"), text).unwrap_or_else(|errors| panic!("{errors}\n{text}"))
    }

    #[test]
    fn the_file_is_valid_and_names_what_it_lacks() {
        let mut inventory = moved_copy().before.unwrap();
        for resource in &mut inventory.things {
            if resource.kind == ResourceKind::Key {
                resource.settings.insert("type".into(), json!("aes256-gcm96"));
            }
            if resource.kind == ResourceKind::Policy {
                let rules = "# password: hunter2\n/* hunter2\n*/ path \"secret/data/shop/*\" { // \
                             hunter2\n\tcapabilities = [\"read\"]\n}\n";
                resource.settings.insert("policy".into(), json!(rules));
            }
        }
        let role = |path: &str, settings: Value| Resource {
            kind: ResourceKind::Role,
            namespace: String::new(),
            path: path.into(),
            plugin: String::new(),
            plugin_version: None,
            settings: serde_json::from_value(settings).unwrap(),
            state: ThingState::Works,
        };
        inventory.things.push(role(
            "database/roles/shop-read",
            json!({ "db_name": "orders", "default_ttl": 1800, "creation_statements": [
                "CREATE ROLE \"{{name}}\" WITH LOGIN PASSWORD '{{password}}'; \
                 GRANT SELECT ON ALL TABLES IN SCHEMA public TO \"{{name}}\";"
            ]}),
        ));
        inventory
            .things
            .push(role("pki/roles/web", json!({ "allowed_domains": ["shop.example.com"], "ttl": 3600 })));
        let text = write_blueprint(&inventory);
        let blueprint = read(&text);
        assert_eq!((blueprint.nodes, blueprint.mounts.len()), (3, 4));
        assert_eq!(blueprint.policies.len(), 2);
        let (_, database) = blueprint.database().unwrap();
        assert_eq!(database.roles[0].grants.as_deref(), Some("SELECT ON ALL TABLES IN SCHEMA public"));
        assert!(
            text.contains(
                "# - engines that no load uses, with all that is in them:\n#     cloud/aws/ (aws)\n"
            ),
            "{text}"
        );
        assert!(text.contains("#     auth/corp/ (ldap), auth/github/ (github)"), "{text}");
        assert!(!text.contains("hunter2"), "{text}");
        assert!(blueprint.policies[1].rules.contains("path \"secret/data/shop/*\" {"), "{text}");
    }

    #[test]
    fn everything_is_either_written_or_named_however_much_it_is() {
        let mut inventory = moved_copy().before.unwrap();
        let first = inventory.things[0].clone();
        let kinds = [
            ResourceKind::Role,
            ResourceKind::Key,
            ResourceKind::Policy,
            ResourceKind::Auth,
            ResourceKind::Mount,
        ];
        let many = (0..200).map(|number| Resource {
            kind: kinds[number % 5],
            path: format!("A.{number}.z"),
            ..first.clone()
        });
        inventory.things.extend(many);
        let text = write_blueprint(&inventory);
        read(&text);
        assert!((0..200).all(|number| text.contains(&format!("A.{number}.z"))), "{text}");
    }

    #[test]
    fn an_empty_cluster_gives_a_file_that_works() {
        let mut inventory = moved_copy().before.unwrap();
        inventory.things.clear();
        inventory.key_shares = None;
        let blueprint = read(&write_blueprint(&inventory));
        assert_eq!((blueprint.mounts.len(), blueprint.seal.shares), (1, 5));
    }
}
