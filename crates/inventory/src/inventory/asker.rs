//! Reads one namespace of a cluster, until a deadline.

use super::Options;
use crate::model::ThingState;
use crate::readable::escaped;
use crate::vault::{Answer, Client};
use reqwest::Method;
use serde_json::Value;
use std::time::{Duration, Instant};

const AGAIN_AFTER: Duration = Duration::from_millis(500);

pub(super) struct Asker<'a> {
    pub client: &'a Client,
    pub options: &'a Options,
    /// No request is sent after this moment.
    pub until: Instant,
    /// With a slash at the end; empty for the namespace that the client is in.
    pub namespace: String,
}

/// The names below a path.
pub(super) enum Names {
    Listed(Vec<String>),
    /// The server has no such list, or it is empty: both return 404.
    None,
    Failed,
}

impl Asker<'_> {
    pub fn is_over(&self) -> bool {
        Instant::now() >= self.until
    }

    /// Any response to a GET. `path` may contain names as the server gives them.
    pub async fn ask(&self, path: &str, query: &str) -> Result<Answer, String> {
        if self.is_over() {
            return Err("the time was over".to_owned());
        }
        let full = format!("{}{path}", self.namespace);
        let escaped = escaped(&full).ok_or("its name cannot be part of a URL")?;
        loop {
            let answer = self.client.call(Method::GET, &format!("{escaped}{query}"), None).await;
            let answer = answer.map_err(|error| error.to_string())?;
            if !is_starting(&answer) || self.is_over() {
                return Ok(answer);
            }
            tokio::time::sleep(AGAIN_AFTER).await;
        }
    }

    /// The data of a successful response, or why there is none.
    pub async fn data(&self, path: &str) -> Result<Value, String> {
        let mut answer = self.ask(path, "").await?;
        if !answer.is_success() {
            return Err(refused(&answer));
        }
        // Some responses of `sys/` have their fields at the top.
        let data = answer.body.get_mut("data").map(Value::take).unwrap_or_default();
        Ok(if data.is_null() { answer.body } else { data })
    }

    pub async fn names(&self, path: &str) -> Names {
        match self.ask(path.trim_end_matches('/'), "?list=true").await {
            Ok(answer) if answer.is_success() => {
                let keys = answer.body["data"]["keys"].as_array().into_iter().flatten();
                let mut names: Vec<String> = keys.filter_map(Value::as_str).map(str::to_owned).collect();
                names.sort();
                Names::Listed(names)
            }
            Ok(answer) if answer.status == 404 => Names::None,
            _ => Names::Failed,
        }
    }
}

/// A key-value engine refuses requests for a moment after the start of the server.
fn is_starting(answer: &Answer) -> bool {
    answer.status == 400 && answer.errors().contains("Upgrading from non-versioned to versioned data")
}

pub(super) fn refused(answer: &Answer) -> String {
    format!("status {}: {}", answer.status, answer.errors())
}

/// What a response shows about its resource. Without permission to read it, nothing is known.
pub(super) fn state(answer: Result<Answer, String>) -> ThingState {
    match answer {
        Ok(answer) if answer.is_success() => ThingState::Works,
        Ok(answer) if matches!(answer.status, 401 | 403 | 429 | 503) => {
            ThingState::Unknown { why: refused(&answer) }
        }
        Ok(answer) => ThingState::Stuck { why: refused(&answer) },
        Err(why) => ThingState::Unknown { why },
    }
}
