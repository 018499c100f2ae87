//! The commands and Terraform resources that create mounts, policies, roles and secrets.

use super::calendar::duration;
use crate::intake::operation_notes::Access;
use crate::intake::shell::{Command, has_gap, operands, option};
use crate::intake::terraform::{Resource, Value};
use crate::intake::{Located, Source, SourceLocation};
use std::collections::BTreeMap;
use vaultquake_model::Span;

const SHORT_CERTIFICATE: Span = Span::from_secs(7 * 86_400);

pub(super) fn read_command(command: &Command, access: &mut Access) -> Option<()> {
    let arguments = command.arguments_of(&["vault", "bao"])?;
    let flag =
        |name: &str| option(arguments, &format!("-{name}")).or(option(arguments, &format!("--{name}")));
    let valued = "-path -version -mount -description -address -max-lease-ttl -default-lease-ttl -format";
    let (path, pairs) = match &operands(arguments, valued)[..] {
        ["secrets", "enable", kind] => {
            return add_mount(flag("path").unwrap_or(kind), kind, flag("version"), access);
        }
        ["kv", "enable-versioning", path] => return add_mount(path, "kv-v2", None, access),
        ["auth", "enable", kind] => {
            return add_mount(&format!("auth/{}", flag("path").unwrap_or(kind)), kind, None, access);
        }
        ["policy", "write", name, ..] => return add_policy(name, command.policy.as_ref(), access),
        ["kv", "put" | "patch", path, pairs @ ..] => {
            (format!("{}/{path}", flag("mount").unwrap_or_default().trim_matches('/')), pairs.to_vec())
        }
        ["write", path, pairs @ ..] => ((*path).to_owned(), pairs.to_vec()),
        _ => return None,
    };
    add_object(&path, pairs.iter().filter_map(|pair| pair.split_once('=')), &command.location, access)
}

pub(super) fn read_resource(
    Resource { kind, values, location, .. }: &Resource,
    access: &mut Access,
) -> Option<()> {
    let text = |key: &str| values.text_at(key);
    let path = match kind.strip_prefix("vault_")? {
        "mount" => {
            return add_mount(&text("path")?, &text("type")?, text("options.version").as_deref(), access);
        }
        "auth_backend" => {
            return add_mount(
                &format!("auth/{}", text("path").or(text("type"))?),
                &text("type")?,
                None,
                access,
            );
        }
        "policy" => {
            let known = values.get("policy").filter(Value::is_wholly_known);
            return add_policy(
                &text("name")?,
                known.and_then(|rules| rules.source(location)).as_ref(),
                access,
            );
        }
        "pki_secret_backend_role" => format!("{}/roles/{}", text("backend")?, text("name")?),
        other => {
            let method = other.strip_suffix("_auth_backend_role")?;
            format!("auth/{}/role/{}", text("backend").as_deref().unwrap_or(method), text("role_name")?)
        }
    };
    let written = |value: Value| match value.items() {
        Some(items) => items.iter().map(Value::written).collect::<Vec<_>>().join(","),
        None => value.written(),
    };
    let pairs: Vec<_> =
        values.entries()?.keys().filter_map(|key| Some((key, written(values.get(key)?)))).collect();
    add_object(&path, pairs.iter().map(|(key, value)| (key.as_str(), value.as_str())), location, access)
}

fn add_mount(path: &str, kind: &str, version: Option<&str>, access: &mut Access) -> Option<()> {
    let kind = match (kind, version) {
        _ if [path, kind, version.unwrap_or_default()].into_iter().any(has_gap) => return None,
        ("kv", Some("2")) => "kv-v2",
        ("kv" | "generic", _) => "kv-v1",
        _ => kind,
    };
    access.mounts.insert(path.trim_matches('/').to_owned(), kind.to_owned());
    Some(())
}

fn add_policy(name: &str, source: Option<&Source>, access: &mut Access) -> Option<()> {
    // A drill's client has neither the identity nor the parameters on which rules may depend.
    let known = source.filter(|source| !has_gap(&source.text) && !source.text.contains("_parameters"));
    let rules = known.map(|source| Located { value: source.text.clone(), location: source.location(1) });
    access.policies.insert(name.to_lowercase(), rules);
    Some(())
}

fn add_object<'t>(
    path: &str,
    pairs: impl Iterator<Item = (&'t str, &'t str)>,
    location: &SourceLocation,
    access: &mut Access,
) -> Option<()> {
    let pairs: BTreeMap<_, _> = pairs.into_iter().collect();
    let ttl = pairs.get("ttl").or(pairs.get("max_ttl")).and_then(|ttl| duration(ttl));
    if pairs.contains_key("allowed_domains")
        && pairs.get("key_type") != Some(&"ca")
        && pairs.get("no_store").is_none_or(|flag| *flag == "false")
        && ttl.is_some_and(|ttl| !ttl.0.is_zero() && ttl <= SHORT_CERTIFICATE)
    {
        access.storing_pki_role = Some(location.clone());
    }
    let options = access.objects.entry(path.trim_matches('/').to_owned()).or_default();
    for (key, value) in pairs {
        let is_public = key.starts_with("allow")
            || ["policies", "token_policies", "token_num_uses", "enforce_hostnames", "require_cn"]
                .contains(&key);
        options.insert(key.to_owned(), (is_public && !has_gap(value)).then(|| value.to_owned()));
    }
    Some(())
}
