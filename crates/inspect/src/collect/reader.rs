//! Sends GET requests one at a time and within the limits, and notes what stays unknown.

use crate::intake::running::Unknown;
use reqwest::Method;
use serde_json::Value;
use std::time::Duration;
use tokio::time::{Instant, sleep_until, timeout};
use vaultquake_client::{Client, Endpoint, Response};

pub const REQUESTS_MAX: u32 = 250;
pub const REQUESTS_PER_SECOND: u32 = 8;
pub const RESPONSE_WITHIN: Duration = Duration::from_secs(5);
const ALL_WITHIN: Duration = Duration::from_secs(50);
/// A balancer may need several connections until one leads to the leader.
const ATTEMPTS_BEHIND_BALANCER: u32 = 8;

/// An address that may get the token.
#[derive(Clone)]
pub struct Source {
    pub endpoint: Endpoint,
    pub is_balancer: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    Status(u16),
    NoResponse,
    LimitReached,
    /// The response lacks what was wanted.
    Incomplete,
}

pub struct Reader<'r> {
    token: &'r str,
    began: Instant,
    next: Instant,
    pub sent: u32,
    pub unknown: Vec<Unknown>,
}

impl<'r> Reader<'r> {
    pub fn new(token: &'r str) -> Self {
        Self { token, began: Instant::now(), next: Instant::now(), sent: 0, unknown: Vec::new() }
    }

    /// Waits until the next request may be sent.
    pub async fn take_turn(&mut self) -> Result<(), Failure> {
        if self.sent >= REQUESTS_MAX || self.began.elapsed() > ALL_WITHIN {
            return Err(Failure::LimitReached);
        }
        sleep_until(self.next).await;
        self.next = Instant::now() + Duration::from_secs(1) / REQUESTS_PER_SECOND;
        self.sent += 1;
        Ok(())
    }

    /// Each request has a new connection, so that a balancer chooses anew.
    async fn send(
        &mut self,
        endpoint: &Endpoint,
        path: &str,
        token: Option<&str>,
    ) -> Result<Response, Failure> {
        self.take_turn().await?;
        let client = Client::new(endpoint).map_err(|_| Failure::NoResponse)?.without_quota_wait();
        let client = token.map(|token| client.with_token(token)).unwrap_or(client);
        let response = timeout(RESPONSE_WITHIN, client.call(Method::GET, path, None)).await;
        response.ok().and_then(Result::ok).ok_or(Failure::NoResponse)
    }

    /// The body of a request without the token, whatever its status. It is null without a response.
    pub async fn public(&mut self, endpoint: &Endpoint, path: &str) -> Value {
        self.send(endpoint, path, None).await.map(|response| response.body).unwrap_or_default()
    }

    /// The data of a response. A balancer is tried until the data `is_whole`.
    pub async fn try_read(
        &mut self,
        source: &Source,
        path: &str,
        is_whole: fn(&Value) -> bool,
    ) -> Result<Value, Failure> {
        let mut failure = Failure::NoResponse;
        for _ in 0..if source.is_balancer { ATTEMPTS_BEHIND_BALANCER } else { 1 } {
            let Response { status, body, .. } = self.send(&source.endpoint, path, Some(self.token)).await?;
            let data = body.get("data").cloned().unwrap_or(body);
            failure = match status {
                200 if is_whole(&data) => return Ok(data),
                200 => Failure::Incomplete,
                307 | 502 | 503 => Failure::Status(status),
                _ => return Err(Failure::Status(status)),
            };
        }
        Err(failure)
    }

    /// Null if it could not be read, which is noted.
    pub async fn read(&mut self, source: &Source, path: &str) -> Value {
        let read = self.try_read(source, path, Value::is_object).await;
        read.map_err(|failure| self.note_failure(path, failure)).unwrap_or_default()
    }

    pub fn note_failure(&mut self, path: &str, failure: Failure) {
        let reason = match failure {
            Failure::Status(403) => {
                "the token was refused; `vaultquake assess --policy` prints what it needs"
            }
            Failure::Status(307) => "only the leader tells it; name an address that leads there",
            Failure::Status(429) => "a quota refused the request",
            Failure::Status(status) => &format!("the response had the status {status}"),
            Failure::NoResponse => &format!("no response came within {} s", RESPONSE_WITHIN.as_secs()),
            Failure::LimitReached => {
                &format!("the limit of {REQUESTS_MAX} requests or {} s was reached", ALL_WITHIN.as_secs())
            }
            Failure::Incomplete => "the response lacked it; name an address that leads to the leader",
        };
        self.note(path, reason, true);
    }

    pub fn note(&mut self, path: &str, reason: &str, can_be_known: bool) {
        let unknown = Unknown { path: path.to_owned(), reason: reason.to_owned(), can_be_known };
        if !self.unknown.contains(&unknown) {
            self.unknown.push(unknown);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn requests_are_spaced_and_end_at_the_limit() {
        let mut reader = Reader { sent: REQUESTS_MAX - 2, ..Reader::new("") };
        assert_eq!([reader.take_turn().await, reader.take_turn().await], [Ok(()); 2]);
        assert!(reader.began.elapsed() >= Duration::from_secs(1) / REQUESTS_PER_SECOND);
        assert_eq!(reader.take_turn().await, Err(Failure::LimitReached));
    }
}
