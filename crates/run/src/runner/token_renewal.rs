//! Keeps the tenants' tokens alive during a run that is longer than their time to live. Each token renews
//! itself through the leader, as its owner would do it.

use super::RunError;
use super::sizing::longest;
use reqwest::Method;
use serde_json::json;
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Cluster, ClusterView, TenantAccess};
use vaultquake_model::error::{Error, Result};
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, Scenario, Span};

const TRY_EVERY: Duration = Duration::from_secs(1);

/// For the read-back and the cleanup.
const SPARE_LIFE: Duration = Duration::from_secs(5 * 60);

/// Refuses a long run that a token would not survive. The server's own maximum limits renewals without an
/// error.
pub async fn check_token_lives(
    scenario: &Scenario,
    operator: &Client,
    tenant: &Client,
) -> Result<(), RunError> {
    if scenario.stretched_to().is_none() {
        return Ok(());
    }
    let needed = (longest(scenario) + SPARE_LIFE).as_secs();
    let refuse = |whose: &str, left: u64, way: &str| {
        let left = Span::from_secs(left);
        let needed = Span::from_secs(needed);
        Err(RunError::SetUp(format!(
            "{whose} {left}, but this run may take {needed}: {way}, or shorten --for"
        )))
    };
    let lookup = operator.call(Method::GET, "auth/token/lookup-self", None).await?;
    // A token that never expires has 0.
    if let Some(left) = lookup.body["data"]["ttl"].as_u64().filter(|left| (1..needed).contains(left)) {
        return refuse("your token expires in", left, "use one with a longer TTL");
    }
    let renewed = tenant.post("auth/token/renew-self", json!({ "increment": needed })).await?;
    tenant.post("auth/token/renew-self", json!({})).await?;
    match renewed.body["auth"]["lease_duration"].as_u64() {
        // The server rounds.
        Some(most) if most + 1 < needed => {
            refuse("the server ends the tenants' tokens in", most, "raise its `max_lease_ttl`")
        }
        _ => Ok(()),
    }
}

/// Renews each token after half of `ttl`. A token that cannot be renewed within the other half has expired.
/// That is reported as a harness error, and the renewals end.
pub async fn keep_alive(
    cluster: Arc<dyn Cluster>,
    view: Arc<ClusterView>,
    tenants: Vec<TenantAccess>,
    ttl: Duration,
    journal: Journal,
) {
    loop {
        tokio::time::sleep(ttl / 2).await;
        let due = Instant::now();
        for tenant in &tenants {
            while let Err(error) = renew(cluster.as_ref(), &view, tenant).await {
                if due.elapsed() > ttl / 2 {
                    let tenant = &tenant.tenant_id;
                    let reason = format!("the token of tenant {tenant} could not be renewed: {error}");
                    journal.write(Event::HarnessError { reason });
                    return;
                }
                tokio::time::sleep(TRY_EVERY.min(ttl / 8)).await;
            }
        }
    }
}

async fn renew(cluster: &dyn Cluster, view: &ClusterView, tenant: &TenantAccess) -> Result<()> {
    let leader = view.leader().ok_or("no node leads")?;
    let client = Client::new(&cluster.nodes()[leader].endpoint)?;
    let renewed = client.with_token(&tenant.token).post("auth/token/renew-self", json!({})).await;
    renewed.map(drop).map_err(Error::from)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{context, journal};
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::Role;

    async fn renewed(status: u16) -> (usize, Vec<Event>) {
        let server = Scripted::start(move |_, _| Some((status, json!({})))).await;
        let (faults, folder) = context(&[&server], None);
        faults.view.saw(0, Role::Active);
        let tenant =
            TenantAccess { tenant_id: "t1".into(), token: "token".into(), ..TenantAccess::default() };
        let ttl = Duration::from_millis(200);
        let renewing = keep_alive(
            faults.cluster.clone(),
            faults.view.clone(),
            vec![tenant],
            ttl,
            faults.journal.clone(),
        );
        let _ = tokio::time::timeout(ttl * 4, renewing).await;
        let events = journal(&folder).into_iter().map(|entry| entry.event).collect();
        (server.count("POST auth/token/renew-self"), events)
    }

    #[tokio::test]
    async fn a_long_run_that_a_token_would_not_survive_is_refused() {
        let mut scenario = vaultquake_model::testing::steady_run().build().info.scenario;
        scenario.steady = Span::from_secs(8 * 3600);
        scenario.deployment.stretched_to = Some(scenario.steady);
        for (own_s, most_s, reason) in [
            (0, 90_000, ""),
            (90_000, 90_000, ""),
            (3600, 90_000, "expires in 1h"),
            (0, 7200, "`max_lease_ttl`"),
        ] {
            let body = json!({ "data": { "ttl": own_s }, "auth": { "lease_duration": most_s } });
            let server = Scripted::start(move |_, _| Some((200, body.clone()))).await;
            let client = Client::new(&server.endpoint).unwrap();
            let refusal = check_token_lives(&scenario, &client, &client).await.err();
            let refusal = refusal.map(|error| error.to_string()).unwrap_or_default();
            assert!(refusal.contains(reason) && refusal.is_empty() == reason.is_empty(), "{refusal}");
        }
    }

    #[tokio::test]
    async fn tokens_are_renewed_repeatedly_and_an_expired_one_is_reported() {
        let (times, events) = renewed(200).await;
        assert!(times >= 2 && events.is_empty(), "{times} times, {events:?}");
        let (_, events) = renewed(403).await;
        assert!(matches!(&events[..], [Event::HarnessError { reason }] if reason.contains("tenant t1")));
    }
}
