//! The policy of the workflow document's service, and the requests that the document's client sends with it.

use super::documented_policies::{NOTHING, NOTIFICATION, WORKFLOW_SERVICE};
use crate::cases::kv2::Kv2;
use crate::predicates::integer_in;
use crate::{CaseContext, Cases, Checked, Source, SpareConfig, Storage};
use serde_json::json;

const SOURCE: Source = Source::Workflow;

/// The document's secrets, with the operator's access and with the service's.
async fn secrets(ctx: &CaseContext) -> Checked<(Kv2, Kv2)> {
    let kv = ctx.kv2_at("secret").await?;
    for secret in ["openai", "anthropic", "smtp", "database/workflow"] {
        kv.quiet_put(secret, json!({ "api_key": secret })).await?;
    }
    let service = kv.by(&ctx.under(WORKFLOW_SERVICE).await?);
    Ok((kv, service))
}

/// A PKI mount with the document's role. Its certificates have leases.
async fn pki(ctx: &CaseContext, name: &str, role: &str) -> Checked<String> {
    let path = ctx.mount(name, "pki", json!({})).await?;
    let quiet = ctx.quietly();
    let root = json!({ "common_name": "example.com", "key_type": "ec", "ttl": "48h" });
    quiet.post(&format!("{path}/root/generate/internal"), root).await?.succeeds()?;
    let settings = json!({
        "allowed_domains": "example.com", "allow_subdomains": true, "key_type": "ec", "ttl": "24h",
        "generate_lease": true,
    });
    quiet.post(&format!("{path}/roles/{role}"), settings).await?.succeeds()?;
    Ok(path)
}

pub fn register(cases: &mut Cases) {
    secrets_of_the_service(cases);
    engines(cases);
    beyond_the_policy(cases);
    the_policy_itself(cases);
}

fn secrets_of_the_service(cases: &mut Cases) {
    let meaning =
        "the service can read the two secrets that its policy names, although the policy denies all others";
    cases.add("policy/workflow/reads-openai-and-anthropic", SOURCE, meaning, |ctx| async move {
        let (_, service) = secrets(&ctx).await?;
        for secret in ["openai", "anthropic"] {
            service.get(secret).await?.is(200)?.has("/data/data/api_key", secret)?;
        }
        Ok(())
    });
    let meaning = "every other secret is refused, even one whose name starts like an allowed one";
    cases.add("policy/workflow/other-secrets-denied", SOURCE, meaning, |ctx| async move {
        let (kv, service) = secrets(&ctx).await?;
        kv.quiet_put("openai2", json!({ "api_key": "2" })).await?;
        kv.quiet_put("openai/deep", json!({ "api_key": "3" })).await?;
        for secret in ["smtp", "database/workflow", "openai2", "openai/deep", "nothing"] {
            service.get(secret).await?.is(403)?.error_has("permission denied")?.lacks("/data")?;
        }
        Ok(())
    });
    let meaning = "the service can read its secrets, and cannot change or delete them";
    cases.add("policy/workflow/may-not-write", SOURCE, meaning, |ctx| async move {
        let (kv, service) = secrets(&ctx).await?;
        service.put("openai", json!({ "api_key": "other" })).await?.is(403)?;
        service.patch("openai", json!({ "api_key": "other" })).await?.is(403)?;
        service.delete("openai").await?.is(403)?;
        service.versions("destroy", "openai", &[1]).await?.is(403)?;
        service.delete_all("openai").await?.is(403)?;
        let read = kv.get("openai").await?;
        read.is(200)?.has("/data/data/api_key", "openai")?.has("/data/metadata/version", 1)?;
        Ok(())
    });
    let meaning = "read access to two secrets includes neither their metadata nor a list of secrets";
    cases.add("policy/workflow/may-not-list", SOURCE, meaning, |ctx| async move {
        let (kv, service) = secrets(&ctx).await?;
        service.list("").await?.is(403)?.lacks("/data")?;
        service.read_metadata("openai").await?.is(403)?.lacks("/data")?;
        kv.list("").await?.is(200)?.lists("/data/keys", "openai")?;
        Ok(())
    });
    let meaning = "a capabilities lookup returns `read` for an allowed secret and `deny` for another";
    cases.add("policy/workflow/capabilities-say-the-same", SOURCE, meaning, |ctx| async move {
        let kv = ctx.kv2_at("secret").await?;
        let allowed = kv.data("openai");
        let denied = kv.data("smtp");
        let token = ctx.token(&[&ctx.placed_policy("workflow", WORKFLOW_SERVICE).await?]).await?;
        let body = json!({ "token": token, "paths": [allowed, denied] });
        let response = ctx.post("sys/capabilities", body).await?;
        response.is(200)?.that("/data", "is read for openai and deny for smtp", |data| {
            data[&allowed] == json!(["read"]) && data[&denied] == json!(["deny"])
        })?;
        Ok(())
    });
    let meaning =
        "adding the notification policy allows `smtp`, because an exact path wins; other secrets stay denied";
    cases.add("policy/workflow/second-policy-opens-a-path", SOURCE, meaning, |ctx| async move {
        let (kv, _) = secrets(&ctx).await?;
        let workflow = ctx.placed_policy("workflow", WORKFLOW_SERVICE).await?;
        let notification = ctx.placed_policy("notification", NOTIFICATION).await?;
        let both = kv.by(&ctx.as_token(&ctx.token(&[&workflow, &notification]).await?));
        both.get("smtp").await?.is(200)?.has("/data/data/api_key", "smtp")?;
        both.get("openai").await?.is(200)?.has("/data/data/api_key", "openai")?;
        both.get("database/workflow").await?.is(403)?.lacks("/data")?;
        Ok(())
    });
}

fn engines(cases: &mut Cases) {
    let meaning = "the service can encrypt and decrypt with the key that its policy names";
    cases.add("policy/workflow/encrypts-and-decrypts", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let service = ctx.under(WORKFLOW_SERVICE).await?;
        let body = json!({ "plaintext": "YQ==" });
        let encrypted = service.post(&transit.path_to("encrypt"), body).await?;
        let body = json!({ "ciphertext": encrypted.is(200)?.text("/data/ciphertext")? });
        service.post(&transit.path_to("decrypt"), body).await?.is(200)?.has("/data/plaintext", "YQ==")?;
        Ok(())
    });
    let meaning = "the service cannot use another key or read a key's settings, and trying creates no key";
    cases.add("policy/workflow/no-other-key", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let service = ctx.under(WORKFLOW_SERVICE).await?;
        let other = |what: &str| format!("{}/{what}/other", transit.path);
        service.post(&other("encrypt"), json!({ "plaintext": "YQ==" })).await?.is(403)?;
        service.post(&other("decrypt"), json!({ "ciphertext": "vault:v1:AAAA" })).await?.is(403)?;
        service.get(&transit.path_to("keys")).await?.is(403)?.lacks("/data")?;
        ctx.get(&other("keys")).await?.is(404)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "`update` on the encryption path does not allow creating the key";
    cases.add("policy/workflow/update-makes-no-key", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit_without_key().await?;
        let service = ctx.under(WORKFLOW_SERVICE).await?;
        service.post(&transit.path_to("encrypt"), json!({ "plaintext": "YQ==" })).await?.is(403)?;
        transit.read().await?.is(404)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "the service can issue certificates only for its own role";
    cases.add("policy/workflow/issues-certificates", SOURCE, meaning, |ctx| async move {
        let path = pki(&ctx, "pki", "workflow-service").await?;
        let service = ctx.under(WORKFLOW_SERVICE).await?;
        let name = json!({ "common_name": "workflow.example.com" });
        let issued = service.post(&format!("{path}/issue/workflow-service"), name.clone()).await?;
        issued.is(200)?.that("/data/certificate", "is a certificate", |text| {
            text.as_str().is_some_and(|text| text.starts_with("-----BEGIN CERTIFICATE-----"))
        })?;
        service.post(&format!("{path}/issue/other"), name.clone()).await?.is(403)?.lacks("/data")?;
        service.post(&format!("{path}/sign/workflow-service"), name).await?.is(403)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "the service can request credentials only for its own database role";
    cases.add("policy/workflow/asks-for-database-credentials", SOURCE, meaning, |ctx| async move {
        let path = ctx.mount("database", "database", json!({})).await?;
        let service = ctx.under(WORKFLOW_SERVICE).await?;
        // The engine has no roles, so a request that the policy allows gets this error.
        let allowed = service.get(&format!("{path}/creds/workflow-readwrite")).await?;
        allowed.is_one_of(&[400, 404, 500])?.error_has("unknown role")?;
        for role in ["workflow-readonly", "llm-agent-readwrite"] {
            let other = service.get(&format!("{path}/creds/{role}")).await?;
            other.is(403)?.error_has("permission denied")?;
        }
        Ok(())
    });
    let meaning = "the service may renew leases, so an unknown lease is reported as not found, not as denied";
    cases.add("policy/workflow/renews-leases", SOURCE, meaning, |ctx| async move {
        let service = ctx.under(WORKFLOW_SERVICE).await?;
        let lease = json!({ "lease_id": format!("{}/creds/a/b", ctx.name("database")), "increment": 3600 });
        service.put("sys/leases/renew", lease.clone()).await?.is(400)?.error_has("lease not found")?;
        ctx.under(NOTHING).await?.put("sys/leases/renew", lease).await?.is(403)?;
        Ok(())
    });
}

fn beyond_the_policy(cases: &mut Cases) {
    let meaning = "the document's client can revoke its lease after use, under the document's policy";
    cases.add("policy/workflow/revokes-its-lease", SOURCE, meaning, |ctx| async move {
        let path = pki(&ctx, "pki", "workflow-service").await?;
        let service = ctx.under(WORKFLOW_SERVICE).await?;
        let name = json!({ "common_name": "workflow.example.com" });
        let issued = service.post(&format!("{path}/issue/workflow-service"), name).await?;
        let lease = issued.is(200)?.text("/lease_id")?;
        service.post("sys/leases/revoke", json!({ "lease_id": lease })).await?.succeeds()?;
        Ok(())
    });
    let meaning = "`sys/leases/renew` alone does not allow revoking, so the lease remains";
    cases.add("policy/workflow/lease-outlives-the-refused-revocation", SOURCE, meaning, |ctx| async move {
        let path = pki(&ctx, "pki", "workflow-service").await?;
        let service = ctx.under(WORKFLOW_SERVICE).await?;
        let name = json!({ "common_name": "workflow.example.com" });
        let issued = service.quietly().post(&format!("{path}/issue/workflow-service"), name).await?;
        let lease = json!({ "lease_id": issued.text("/lease_id")? });
        for verb in ["revoke", "lookup"] {
            service.put(&format!("sys/leases/{verb}"), lease.clone()).await?.is(403)?.lacks("/data")?;
        }
        let found = ctx.put("sys/leases/lookup", lease).await?;
        found.is(200)?.that("/data/ttl", "is above 23 h", integer_in(23 * 3600..=24 * 3600))?;
        Ok(())
    });
    let meaning = "the document's client can rotate its key with `rotateKey()`, under the document's policy";
    cases.add("policy/workflow/rotates-its-key", SOURCE, meaning, |ctx| async move {
        let transit = ctx.transit().await?;
        let service = ctx.under(WORKFLOW_SERVICE).await?;
        service.post(&format!("{}/rotate", transit.path_to("keys")), json!({})).await?.succeeds()?;
        Ok(())
    });
    let meaning =
        "the document's client can look up when its token expires, because the `default` policy allows it";
    cases.add("policy/workflow/looks-itself-up", SOURCE, meaning, |ctx| async move {
        let policy = ctx.placed_policy("workflow", WORKFLOW_SERVICE).await?;
        let body = json!({ "policies": [policy], "ttl": "1h" });
        let token = ctx.quietly().post("auth/token/create", body).await?.text("/auth/client_token")?;
        let looked = ctx.as_token(&token).get("auth/token/lookup-self").await?;
        looked.is(200)?.that("/data/ttl", "is nearly an hour", integer_in(3500..=3600))?;
        looked.lists("/data/policies", "default")?;
        ctx.under(WORKFLOW_SERVICE).await?.get("auth/token/lookup-self").await?.is(403)?.lacks("/data")?;
        Ok(())
    });
}

fn the_policy_itself(cases: &mut Cases) {
    let meaning =
        "the unchanged policy works under its documented name, with the mounts `secret/` and `transit/`";
    cases.add("policy/workflow/word-for-word", SOURCE, meaning, |ctx| async move {
        let server = ctx.spare(SpareConfig::new(Storage::Memory)).await?;
        let operator = ctx.opened(&server).await?;
        let quiet = operator.quietly();
        for (mount, engine) in [("secret", "kv-v2"), ("transit", "transit")] {
            quiet.post(&format!("sys/mounts/{mount}"), json!({ "type": engine })).await?.succeeds()?;
        }
        quiet.post("transit/keys/workflow-data", json!({})).await?.succeeds()?;
        quiet.wait_for_status("secret/config", 200, std::time::Duration::from_secs(10)).await?;
        for secret in ["openai", "smtp"] {
            let body = json!({ "data": { "api_key": secret } });
            quiet.post(&format!("secret/data/{secret}"), body).await?.is(200)?;
        }
        let written = json!({ "policy": WORKFLOW_SERVICE });
        operator.put("sys/policies/acl/workflow-service-policy", written).await?.succeeds()?;
        let listed = operator.list("sys/policies/acl").await?;
        listed.is(200)?.lists("/data/keys", "workflow-service-policy")?;
        let read = operator.get("sys/policies/acl/workflow-service-policy").await?;
        read.is(200)?.has("/data/policy", WORKFLOW_SERVICE)?;
        let service = operator.as_token(&operator.token(&["workflow-service-policy"]).await?);
        service.get("secret/data/openai").await?.is(200)?.has("/data/data/api_key", "openai")?;
        service.get("secret/data/smtp").await?.is(403)?.lacks("/data")?;
        let body = json!({ "plaintext": "YQ==" });
        let encrypted = service.post("transit/encrypt/workflow-data", body).await?;
        let body = json!({ "ciphertext": encrypted.is(200)?.text("/data/ciphertext")? });
        let decrypted = service.post("transit/decrypt/workflow-data", body).await?;
        decrypted.is(200)?.has("/data/plaintext", "YQ==")?;
        service.get("transit/keys/workflow-data").await?.is(403)?.lacks("/data")?;
        Ok(())
    });
}
