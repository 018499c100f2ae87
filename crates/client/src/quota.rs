//! Waits for a rate limit quota to admit a request. The server refuses before it does anything, so repeating
//! is safe.

use std::hash::{BuildHasher, RandomState};
use std::sync::Mutex;
use std::time::Duration;
use tokio::time::Instant;

/// Longer than a quota with an interval of one minute refuses.
const WAIT_MAX: Duration = Duration::from_secs(75);
const PAUSE_MIN: Duration = Duration::from_millis(30);
/// Beside a load that exceeds the quota, only a frequent attempt finds the moment after a refill.
const PAUSE_MAX: Duration = Duration::from_millis(250);
/// Refusals that are further apart do not show that the quota refused all the time.
const CONTINUOUS_WITHIN: Duration = Duration::from_secs(10);

/// Whether a quota refused the request. `sys/health` also returns 429 for a standby.
pub fn is_quota_refusal(path: &str, status: u16, body: &[u8]) -> bool {
    status == 429 && (!path.contains("sys/health") || String::from_utf8_lossy(body).contains("quota"))
}

/// The refusals of one node. All its clients share them, so a quota that admits nothing is waited for only
/// once.
#[derive(Default)]
pub(crate) struct QuotaRefusals(Mutex<Refusals>);

#[derive(Default)]
struct Refusals {
    count: u64,
    /// The first and the last refusal since a request was admitted.
    span: Option<(Instant, Instant)>,
}

impl QuotaRefusals {
    pub fn count(&self) -> u64 {
        self.0.lock().unwrap().count
    }

    /// The attempts of one request.
    pub fn backoff(&self) -> Backoff<'_> {
        Backoff { refusals: self, began: Instant::now(), pause: PAUSE_MIN }
    }

    /// Returns since when every request was refused.
    fn record(&self, is_refused: bool) -> Option<Instant> {
        let mut refusals = self.0.lock().unwrap();
        let now = Instant::now();
        let going_on = refusals.span.filter(|(_, last)| now - *last < CONTINUOUS_WITHIN);
        let first = if is_refused { Some(going_on.map_or(now, |(first, _)| first)) } else { None };
        refusals.span = first.map(|first| (first, now));
        refusals.count += u64::from(is_refused);
        first
    }
}

pub(crate) struct Backoff<'a> {
    refusals: &'a QuotaRefusals,
    began: Instant,
    pause: Duration,
}

impl Backoff<'_> {
    /// Takes the response to an attempt. Returns true, after a pause, if the request should be sent again.
    pub async fn repeats(&mut self, path: &str, status: u16, body: &[u8]) -> bool {
        let Some(since) = self.refusals.record(is_quota_refusal(path, status, body)) else { return false };
        if since.min(self.began).elapsed() >= WAIT_MAX {
            return false;
        }
        // Even pauses could miss every refill.
        let random = RandomState::new().hash_one(()) as f64 / u64::MAX as f64;
        tokio::time::sleep(self.pause.mul_f64(0.5 + random / 2.0)).await;
        self.pause = (self.pause * 2).min(PAUSE_MAX);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::Scripted;
    use crate::{Client, LoadClient};
    use reqwest::Method;
    use serde_json::json;

    #[tokio::test]
    async fn own_requests_wait_for_the_quota_and_the_load_does_not() {
        let mut requests = 0;
        let server = Scripted::start(move |_, _| {
            requests += 1;
            Some((if requests % 3 == 0 { 200 } else { 429 }, json!({})))
        })
        .await;
        let client = Client::new(&server.endpoint).unwrap();
        let load = LoadClient::new(&server.endpoint).unwrap();
        let within = Duration::from_secs(10);
        assert_eq!(client.post("kv/a", json!({ "a": 1 })).await.unwrap().status, 200);
        assert_eq!(load.waiting_for_quotas().get("kv/a", None, within).await.unwrap().status, 200);
        assert_eq!(server.endpoint.quota_refusals(), 4);
        assert_eq!(load.get("kv/a", None, within).await.unwrap().status, 429);
        assert_eq!(client.without_quota_wait().call(Method::GET, "kv/a", None).await.unwrap().status, 429);
    }

    #[test]
    fn a_standby_is_no_quota() {
        assert!(!is_quota_refusal("sys/health", 429, br#"{"standby":true}"#));
        assert!(!is_quota_refusal("sys/health", 429, b""), "the response to HEAD");
        assert!(is_quota_refusal("sys/health", 429, br#"{"errors":["rate limit quota exceeded"]}"#));
    }

    #[tokio::test]
    async fn a_quota_that_admits_nothing_is_waited_for_once() {
        let refusals = QuotaRefusals::default();
        let now = Instant::now();
        refusals.0.lock().unwrap().span = Some((now - WAIT_MAX, now));
        assert!(!refusals.backoff().repeats("kv/a", 429, b"").await);
        assert!(!refusals.backoff().repeats("kv/a", 200, b"").await);
        assert!(refusals.backoff().repeats("kv/a", 429, b"").await, "it has admitted a request since");
    }
}
