//! Reads a node's clock from its own health check, as the evidence that it was shifted or set right.

use super::interface::Node;
use reqwest::Method;
use std::time::Duration;
use vaultquake_client::{Client, wait_until};
use vaultquake_model::error::Result;

/// Nodes report whole seconds, and the response takes time.
const SLACK_S: f64 = 3.0;
const RESPONDS_WITHIN: Duration = Duration::from_secs(2);
const EVERY: Duration = Duration::from_millis(250);

/// Waits until the node's clock is `by_s` seconds ahead of this machine's.
pub async fn shows_clock(node: &Node, by_s: i64, within: Duration) -> Result<String> {
    let id = &node.id;
    let what = format!("the clock of {id} is {}", ahead(by_s as f64));
    let shown = wait_until(&what, within, EVERY, || async {
        let ahead_s = ahead_s(node).await.ok_or("it reports no time")?;
        if (ahead_s - by_s as f64).abs() <= SLACK_S {
            Ok(ahead_s)
        } else {
            Err(format!("it is {}", ahead(ahead_s)))
        }
    });
    Ok(format!("the clock of {id} is {}", ahead(shown.await?)))
}

fn ahead(by_s: f64) -> String {
    match by_s {
        by_s if by_s.abs() <= SLACK_S => "right".to_owned(),
        by_s if by_s > 0.0 => format!("{by_s:.0} s ahead"),
        _ => format!("{:.0} s behind", -by_s),
    }
}

async fn ahead_s(node: &Node) -> Option<f64> {
    let client = Client::new(&node.endpoint).ok()?;
    let now_s = || jiff::Timestamp::now().as_millisecond() as f64 / 1e3;
    let sent_s = now_s();
    let response = tokio::time::timeout(RESPONDS_WITHIN, client.call(Method::GET, "sys/health", None)).await;
    let server_s = response.ok()?.ok()?.body["server_time_utc"].as_i64()?;
    // The node cuts off the fraction of its second.
    Some(server_s as f64 + 0.5 - f64::midpoint(sent_s, now_s()))
}
