//! Tenant isolation by path: each tenant's token is tested with every other tenant's path, by every kind of
//! request, on every node.

use crate::cases::kv2::Kv2;
use crate::{CaseContext, Cases, Checked, Response, Source};
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use serde_json::{Value, json};
use std::time::Duration;

const SOURCE: Source = Source::AlphaPulse;

/// The document's template, word for word.
const TEMPLATE: &str = r#"
path "secret/tenants/{tenant_id}/*" {
  capabilities = ["create", "read", "update", "delete", "list"]
}
"#;

/// The template that KV version 2 needs, because values and metadata have separate paths.
const TEMPLATE_FOR_VERSION_2: &str = r#"
path "secret/data/tenants/{tenant_id}/*" {
  capabilities = ["create", "read", "update", "patch", "delete"]
}
path "secret/metadata/tenants/{tenant_id}/*" {
  capabilities = ["create", "read", "update", "delete", "list"]
}
path "secret/delete/tenants/{tenant_id}/*" {
  capabilities = ["create", "update"]
}
path "secret/undelete/tenants/{tenant_id}/*" {
  capabilities = ["create", "update"]
}
path "secret/destroy/tenants/{tenant_id}/*" {
  capabilities = ["create", "update"]
}
"#;

/// The ids from the document's audit example. The last one starts with the one before it.
const TENANTS: [&str; 3] = [
    "00000000-0000-0000-0000-000000000001",
    "00000000-0000-0000-0000-000000000002",
    "00000000-0000-0000-0000-0000000000022",
];

const SECRET: &str = "exchanges/binance";
/// A standby must have new data within this time.
const REPLICATED_WITHIN: Duration = Duration::from_secs(5);

fn secret_path(tenant: &str, what: &str) -> String {
    format!("tenants/{tenant}/{what}")
}

/// Creates a token with the template's rights for one tenant.
async fn tenant(ctx: &CaseContext, template: &str, tenant: &str) -> Checked<String> {
    let policy = ctx.placed_policy(tenant, &template.replace("{tenant_id}", tenant)).await?;
    ctx.token(&[&policy]).await
}

/// Sends a request to a path.
type Request = for<'a> fn(&'a Kv2, &'a str) -> BoxFuture<'a, Checked<Response>>;

fn foreign() -> Value {
    json!({ "tenant": "somebody else" })
}

/// Tests each tenant's token on every node. It can read its own secret, all others are refused, and no secret
/// is changed.
async fn every_other_tenant_refused(ctx: CaseContext, what: &str, send: Request) -> Checked {
    let kv = ctx.kv2_at("secret").await?;
    let mut tokens = Vec::new();
    for id in TENANTS {
        kv.quiet_put(&secret_path(id, SECRET), json!({ "tenant": id })).await?;
        tokens.push(tenant(&ctx, TEMPLATE_FOR_VERSION_2, id).await?);
    }
    for node in [ctx.clone(), ctx.standby(0)?, ctx.standby(1)?] {
        for (id, token) in TENANTS.iter().zip(&tokens) {
            let theirs = kv.by(&node.as_token(token));
            theirs.wait_for(&secret_path(id, SECRET), "tenant", id, REPLICATED_WITHIN).await?;
            for other in TENANTS.iter().filter(|other| *other != id) {
                send(&theirs, &secret_path(other, what)).await?.is(403)?.lacks("/data")?;
            }
        }
    }
    for id in TENANTS {
        let untouched = kv.get(&secret_path(id, SECRET)).await?;
        untouched.is(200)?.has("/data/data/tenant", id)?.has("/data/metadata/version", 1)?;
    }
    Ok(())
}

pub fn register(cases: &mut Cases) {
    every_verb(cases);
    the_template(cases);
}

/// All kinds of request to a path of KV version 2.
fn every_verb(cases: &mut Cases) {
    let mut add = |id, meaning, what, send: Request| {
        cases.add(id, SOURCE, meaning, move |ctx| every_other_tenant_refused(ctx, what, send));
    };
    let meaning = "a tenant cannot read another tenant's secret on any node";
    add("policy/tenants/no-foreign-read", meaning, SECRET, |kv, path| kv.get(path).boxed());
    let meaning = "a tenant cannot read an old version of another tenant's secret on any node";
    add("policy/tenants/no-foreign-old-version", meaning, SECRET, |kv, path| kv.get_version(path, 1).boxed());
    let meaning = "a tenant cannot create a secret below another tenant's path on any node";
    add("policy/tenants/no-foreign-create", meaning, "exchanges/new", |kv, path| {
        kv.put(path, foreign()).boxed()
    });
    let meaning = "a tenant cannot overwrite another tenant's secret on any node";
    add("policy/tenants/no-foreign-update", meaning, SECRET, |kv, path| kv.put(path, foreign()).boxed());
    let meaning = "a tenant cannot patch another tenant's secret on any node";
    add("policy/tenants/no-foreign-patch", meaning, SECRET, |kv, path| kv.patch(path, foreign()).boxed());
    let meaning = "a tenant cannot delete another tenant's secret on any node";
    add("policy/tenants/no-foreign-delete", meaning, SECRET, |kv, path| kv.delete(path).boxed());
    let meaning = "a tenant cannot delete versions of another tenant's secret on any node";
    add("policy/tenants/no-foreign-delete-of-versions", meaning, SECRET, |kv, path| {
        kv.versions("delete", path, &[1]).boxed()
    });
    let meaning = "a tenant cannot undelete versions of another tenant's secret on any node";
    add("policy/tenants/no-foreign-undelete", meaning, SECRET, |kv, path| {
        kv.versions("undelete", path, &[1]).boxed()
    });
    let meaning = "a tenant cannot destroy versions of another tenant's secret on any node";
    add("policy/tenants/no-foreign-destroy", meaning, SECRET, |kv, path| {
        kv.versions("destroy", path, &[1]).boxed()
    });
    let meaning = "a tenant cannot read the metadata of another tenant's secret on any node";
    add("policy/tenants/no-foreign-metadata", meaning, SECRET, |kv, path| kv.read_metadata(path).boxed());
    let meaning = "a tenant cannot change the settings of another tenant's secret on any node";
    add("policy/tenants/no-foreign-settings", meaning, SECRET, |kv, path| {
        kv.set_metadata(path, json!({ "max_versions": 1 })).boxed()
    });
    let meaning = "a tenant cannot delete another tenant's secret with all its versions on any node";
    add("policy/tenants/no-foreign-delete-all", meaning, SECRET, |kv, path| kv.delete_all(path).boxed());
    let meaning = "a tenant cannot list another tenant's secrets on any node";
    add("policy/tenants/no-foreign-list", meaning, "exchanges/", |kv, path| kv.list(path).boxed());
}

fn the_template(cases: &mut Cases) {
    let meaning =
        "with the template `secret/tenants/{tenant_id}/*`, a tenant's application can read its own secret";
    cases.add("policy/tenants/template-as-documented", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        let secret = secret_path(TENANTS[0], SECRET);
        kv.quiet_put(&secret, json!({ "tenant": TENANTS[0] })).await?;
        let theirs = kv.by(&ctx.as_token(&tenant(&ctx, TEMPLATE, TENANTS[0]).await?));
        theirs.get(&secret).await?.is(200)?.has("/data/data/tenant", TENANTS[0])?;
        Ok(())
    });
    let meaning =
        "with KV version 2, that template gives access to no data or metadata: they have paths of their own";
    cases.add("policy/tenants/template-opens-nothing", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        let secret = secret_path(TENANTS[0], SECRET);
        kv.quiet_put(&secret, json!({ "tenant": TENANTS[0] })).await?;
        let documented = kv.by(&ctx.as_token(&tenant(&ctx, TEMPLATE, TENANTS[0]).await?));
        documented.get(&secret).await?.is(403)?.lacks("/data")?;
        documented.put(&secret, json!({ "tenant": "other" })).await?.is(403)?;
        documented.read_metadata(&secret).await?.is(403)?.lacks("/data")?;
        documented.list(&secret_path(TENANTS[0], "")).await?.is(403)?.lacks("/data")?;
        kv.get(&secret).await?.is(200)?.has("/data/data/tenant", TENANTS[0])?;
        Ok(())
    });
    let meaning = "with the paths of KV version 2, a tenant can do everything with its own secrets";
    cases.add("policy/tenants/own-path-by-every-verb", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        let secret = secret_path(TENANTS[0], SECRET);
        let theirs = kv.by(&ctx.as_token(&tenant(&ctx, TEMPLATE_FOR_VERSION_2, TENANTS[0]).await?));
        theirs.put(&secret, json!({ "api_key": "1" })).await?.is(200)?.has("/data/version", 1)?;
        theirs.patch(&secret, json!({ "api_key": "2" })).await?.is(200)?.has("/data/version", 2)?;
        theirs.get(&secret).await?.is(200)?.has("/data/data/api_key", "2")?;
        theirs.versions("delete", &secret, &[1]).await?.succeeds()?;
        theirs.versions("undelete", &secret, &[1]).await?.succeeds()?;
        theirs.get_version(&secret, 1).await?.is(200)?.has("/data/data/api_key", "1")?;
        theirs.versions("destroy", &secret, &[1]).await?.succeeds()?;
        theirs.read_metadata(&secret).await?.is(200)?.has("/data/versions/1/destroyed", true)?;
        let names = json!(["binance"]);
        theirs.list(&secret_path(TENANTS[0], "exchanges/")).await?.is(200)?.has("/data/keys", names)?;
        theirs.delete_all(&secret).await?.succeeds()?;
        theirs.get(&secret).await?.is(404)?;
        Ok(())
    });
    let meaning = "a tenant cannot list the other tenants";
    cases.add("policy/tenants/no-list-of-tenants", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        for id in TENANTS {
            kv.quiet_put(&secret_path(id, "a"), json!({ "tenant": id })).await?;
        }
        let theirs = kv.by(&ctx.as_token(&tenant(&ctx, TEMPLATE_FOR_VERSION_2, TENANTS[0]).await?));
        for folder in ["", "tenants/"] {
            theirs.list(folder).await?.is(403)?.lacks("/data")?;
        }
        theirs.list(&secret_path(TENANTS[0], "")).await?.is(200)?.has("/data/keys", json!(["a"]))?;
        kv.list("tenants/").await?.is(200)?.lists("/data/keys", &format!("{}/", TENANTS[1]))?;
        Ok(())
    });
    let meaning = "a path with `..`, plain or encoded, gives no access to another tenant's secrets";
    cases.add("policy/tenants/no-way-around-by-path", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        for id in TENANTS {
            kv.quiet_put(&secret_path(id, "a"), json!({ "tenant": id })).await?;
        }
        let theirs = kv.by(&ctx.as_token(&tenant(&ctx, TEMPLATE_FOR_VERSION_2, TENANTS[0]).await?));
        theirs.get(&secret_path(TENANTS[0], "a")).await?.is(200)?.has("/data/data/tenant", TENANTS[0])?;
        for way in ["..", "%2e%2e", "%2E%2E%2F%2E%2E%2Ftenants"] {
            let around = theirs.get(&secret_path(TENANTS[0], &format!("{way}/{}/a", TENANTS[1]))).await?;
            around.is_one_of(&[400, 403, 404])?.lacks("/data/data")?;
        }
        Ok(())
    });
    let meaning = "a tenant can neither read nor change its own policy, nor create a token";
    cases.add("policy/tenants/cannot-widen-their-policy", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        let id = TENANTS[0];
        let rules = TEMPLATE_FOR_VERSION_2.replace("{tenant_id}", id);
        let policy = ctx.placed_policy(id, &rules).await?;
        let theirs = ctx.as_token(&ctx.token(&[&policy]).await?);
        let path = format!("sys/policies/acl/{policy}");
        let wide = json!({ "policy": format!("path \"{}/*\" {{ capabilities = [\"read\"] }}", kv.path) });
        theirs.put(&path, wide).await?.is(403)?;
        theirs.get(&path).await?.is(403)?.lacks("/data")?;
        theirs.post("auth/token/create", json!({ "policies": [policy] })).await?.is(403)?.lacks("/auth")?;
        let kept = ctx.get(&path).await?;
        kept.is(200)?.that("/data/policy", "is unchanged", |text| {
            text.as_str().is_some_and(|text| text.contains(&format!("/data/tenants/{id}/*")))
        })?;
        Ok(())
    });
}
