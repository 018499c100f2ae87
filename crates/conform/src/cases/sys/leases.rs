//! Leases: lookup, renewal and expiry.

use crate::predicates::{is_time, number_in};
use crate::{Cases, Source};
use serde_json::{Value, json};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(15);

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "dynamic credentials have a renewable lease of one hour";
    cases.add("sys/leases/credentials-bring-a-lease", source, meaning, |ctx| async move {
        let leases = ctx.leases("1h", "24h").await?;
        let prefix = format!("{}/creds/app/", leases.mount);
        let credentials = leases.credentials("app").await?;
        credentials.is(200)?.has("/lease_duration", 3600)?.has("/renewable", true)?;
        credentials.that("/lease_id", "begins with the path of the credentials", |id| {
            id.as_str().is_some_and(|id| id.starts_with(&prefix) && id.len() > prefix.len() + 10)
        })?;
        Ok(())
    });
    let meaning = "a lease can be looked up with its id, its times and whether it is renewable";
    cases.add("sys/leases/lookup", source, meaning, |ctx| async move {
        let leases = ctx.leases("1h", "24h").await?;
        let lease = leases.lease("app").await?;
        let found = leases.lookup(&lease).await?;
        found.is(200)?.has("/data/id", lease.as_str())?.has("/data/renewable", true)?;
        found.that("/data/ttl", "is the rest of an hour", number_in(3500.0..=3600.0))?;
        found.that("/data/issue_time", "is a time", is_time)?;
        found.that("/data/expire_time", "is a time", is_time)?;
        Ok(())
    });
    let meaning = "looking up an unknown lease returns an error";
    cases.add("sys/leases/lookup-unknown-refused", source, meaning, |ctx| async move {
        let body = json!({ "lease_id": "database/creds/workflow-readwrite/abc123" });
        let refused = ctx.put("sys/leases/lookup", body).await?;
        refused.is(400)?.error_has("invalid lease")?.lacks("/data")?;
        Ok(())
    });
    let meaning = "renewing a lease for an hour makes it expire one hour from now";
    cases.add("sys/leases/renew-extends", source, meaning, |ctx| async move {
        let leases = ctx.leases("10m", "24h").await?;
        let lease = leases.lease("app").await?;
        let renewed = leases.renew(&lease, 3600).await?;
        renewed.is(200)?.has("/lease_id", lease.as_str())?.has("/lease_duration", 3600)?;
        renewed.has("/renewable", true)?;
        let found = leases.lookup(&lease).await?;
        found.that("/data/ttl", "is the rest of an hour", number_in(3500.0..=3600.0))?;
        Ok(())
    });
    let meaning = "a renewal beyond the maximum TTL is reduced to the maximum";
    cases.add("sys/leases/renew-capped", source, meaning, |ctx| async move {
        let leases = ctx.leases("1m", "5m").await?;
        let lease = leases.lease("app").await?;
        let renewed = leases.renew(&lease, 3600).await?;
        renewed.is(200)?.that("/lease_duration", "is the rest of 5 minutes", number_in(200.0..=300.0))?;
        let found = leases.lookup(&lease).await?;
        found.that("/data/ttl", "is the rest of 5 minutes", number_in(200.0..=300.0))?;
        Ok(())
    });
    let meaning = "a lease can also be renewed with its id in the request path";
    cases.add("sys/leases/renew-by-path", source, meaning, |ctx| async move {
        let leases = ctx.leases("10m", "24h").await?;
        let lease = leases.lease("app").await?;
        let renewed = ctx.put(&format!("sys/leases/renew/{lease}"), json!({ "increment": 1800 })).await?;
        renewed.is(200)?.has("/lease_duration", 1800)?;
        Ok(())
    });
    let meaning = "an unknown lease cannot be renewed";
    cases.add("sys/leases/renew-unknown-refused", source, meaning, |ctx| async move {
        let body = json!({ "lease_id": "database/creds/workflow-readwrite/abc123", "increment": 3600 });
        ctx.put("sys/leases/renew", body).await?.is(400)?.error_has("lease not found")?.lacks("/lease_id")?;
        Ok(())
    });
    let meaning = "a lease that is not renewed is gone after its TTL";
    cases.add("sys/leases/expires", source, meaning, |ctx| async move {
        let leases = ctx.leases("1s", "1m").await?;
        let lease = leases.lease("app").await?;
        let gone = || async { leases.lookup(&lease).await?.is(400)?.error_has("invalid lease").map(drop) };
        ctx.eventually(SOON, gone).await
    });
    let meaning = "an expired lease cannot be renewed";
    cases.add("sys/leases/expired-not-renewable", source, meaning, |ctx| async move {
        let leases = ctx.leases("1s", "1m").await?;
        let lease = leases.lease("app").await?;
        let quiet = ctx.quietly();
        let body = json!({ "lease_id": lease });
        let gone = || async { quiet.put("sys/leases/lookup", body.clone()).await?.is(400).map(drop) };
        quiet.eventually(SOON, gone).await?;
        leases.renew(&lease, 3600).await?.is(400)?.lacks("/lease_id")?;
        leases.listed("app").await?.is(404)?;
        Ok(())
    });
    let meaning = "a lease that is renewed in time outlives its first TTL";
    cases.add("sys/leases/renewed-outlives-its-first-time", source, meaning, |ctx| async move {
        let leases = ctx.leases("2s", "1m").await?;
        let lease = leases.lease("app").await?;
        let issued = std::time::Instant::now();
        leases.renew(&lease, 30).await?.is(200)?.has("/lease_duration", 30)?;
        let quiet = ctx.quietly();
        let body = json!({ "lease_id": lease });
        while issued.elapsed() < Duration::from_millis(2_500) {
            quiet.put("sys/leases/lookup", body.clone()).await?.is(200)?;
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
        leases.lookup(&lease).await?.is(200)?.that("/data/ttl", "is below 30 s", number_in(1.0..=29.0))?;
        Ok(())
    });
    cases.add("sys/leases/list", source, "the leases below a path can be listed", |ctx| async move {
        let leases = ctx.leases("1h", "24h").await?;
        let one = leases.lease("app").await?;
        let two = leases.lease("app").await?;
        let listed = leases.listed("app").await?;
        let both = |keys: &Value| {
            let keys: Vec<_> = keys.as_array().into_iter().flatten().filter_map(Value::as_str).collect();
            keys.len() == 2 && keys.iter().all(|key| one.ends_with(key) || two.ends_with(key))
        };
        listed.is(200)?.that("/data/keys", "has the two leases", both)?;
        Ok(())
    });
    let meaning = "a token that may read credentials cannot list the leases";
    cases.add("sys/leases/list-needs-a-right", source, meaning, |ctx| async move {
        let leases = ctx.leases("1h", "24h").await?;
        leases.lease("app").await?;
        let rules = format!("path \"{}/creds/app\" {{ capabilities = [\"read\"] }}", leases.mount);
        let policy = ctx.policy("app", &rules).await?;
        let app = ctx.as_token(&ctx.token(&[&policy]).await?);
        let path = format!("sys/leases/lookup/{}/creds/app", leases.mount);
        app.list(&path).await?.is(403)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "a token's lease cannot be renewed through `sys/leases/renew`";
    cases.add("sys/leases/token-is-renewed-elsewhere", source, meaning, |ctx| async move {
        // The leases below `auth/token` include those of other people.
        let approle = ctx.approle(json!({})).await?;
        let client = approle.logged_in().await?;
        let login = format!("auth/{}/login", approle.path);
        let listed = ctx.quietly().list(&format!("sys/leases/lookup/{login}")).await?.text("/data/keys/0")?;
        let body = json!({ "lease_id": format!("{login}/{listed}"), "increment": 3600 });
        ctx.put("sys/leases/renew", body).await?.is(400)?.lacks("/auth")?;
        client.get("auth/token/lookup-self").await?.is(200)?;
        Ok(())
    });
}
