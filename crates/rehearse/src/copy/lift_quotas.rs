//! Lifts the rate limits of the copy. They are meant for the traffic of production, and would refuse a
//! rehearsal's own.

use reqwest::Method;
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;
use vaultquake_client::{Client, ClientError, Response, wait_until};

const QUOTAS: &str = "sys/quotas/rate-limit";
/// The quota stays, so that the inventories still compare it.
const LIFTED: f64 = 1e9;
/// Servers refill a high rate wrongly, so it has to last.
const FOR_S: u64 = 24 * 3600;
/// These requests count against the quotas too.
const WITHIN: Duration = Duration::from_secs(10 * 60);
const EVERY: Duration = Duration::from_secs(1);

/// Returns the settings that each quota had, by its path.
pub async fn lift_quotas(operator: &Client) -> Result<BTreeMap<String, Value>, ClientError> {
    let listed = admitted(operator, Method::GET, &format!("{QUOTAS}?list=true"), None).await?;
    let mut lifted = BTreeMap::new();
    for name in listed.body["data"]["keys"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        let path = format!("{QUOTAS}/{name}");
        let read = admitted(operator, Method::GET, &path, None).await?.expect_success(&path)?;
        let mut quota = read.body["data"].as_object().cloned().unwrap_or_default();
        // Only the Enterprise edition accepts a request that has them.
        quota.retain(|name, value| {
            !matches!((name.as_str(), &*value), ("inheritable", Value::Bool(false)))
                && *value != ""
                && *value != 0
        });
        quota.extend([("rate".to_owned(), LIFTED.into()), ("interval".to_owned(), FOR_S.into())]);
        if read.body["data"]["rate"].as_f64() != Some(LIFTED) {
            admitted(operator, Method::POST, &path, Some(&quota.into())).await?.expect_success(&path)?;
            lifted.insert(path, read.body["data"].clone());
        }
    }
    Ok(lifted)
}

async fn admitted(
    operator: &Client,
    method: Method,
    path: &str,
    body: Option<&Value>,
) -> Result<Response, ClientError> {
    let response = wait_until("the quotas of the copy admit a request", WITHIN, EVERY, || async {
        match operator.call(method.clone(), path, body).await {
            Ok(response) if response.status == 429 => Err(response.errors()),
            response => Ok(response),
        }
    });
    response.await?
}
