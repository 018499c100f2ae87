//! Watches whether the engine keeps running: an engine that is stopped or restarted takes its containers with
//! it.

use super::{Engine, Owner};
use bollard::query_parameters::EventsOptions;
use futures_util::StreamExt;
use std::collections::HashMap;
use std::sync::{Arc, OnceLock};
use tokio::task::JoinHandle;

/// Follows the engine's events until the engine ends.
pub struct EngineWatch {
    went: Arc<OnceLock<String>>,
    task: JoinHandle<()>,
}

impl Engine {
    /// Starts to watch. Only the end of the event stream matters, not the events.
    pub fn watch(&self, owner: &Owner) -> EngineWatch {
        let of_run = owner.labels().into_iter().map(|(label, value)| format!("{label}={value}"));
        let filters = HashMap::from([("label".to_owned(), of_run.collect())]);
        let options = EventsOptions { filters: Some(filters), ..EventsOptions::default() };
        let mut events = Box::pin(self.api.events(Some(options)));
        let went = Arc::new(OnceLock::new());
        let heard = went.clone();
        let task = tokio::spawn(async move {
            let reason = loop {
                match events.next().await {
                    Some(Ok(_)) => {}
                    Some(Err(error)) => break format!(" ({error})"),
                    None => break String::new(),
                }
            };
            let _ = heard.set(format!(
                "the container engine closed the connection{reason}: it was stopped or restarted, and not by \
                 this scenario"
            ));
        });
        EngineWatch { went, task }
    }
}

impl EngineWatch {
    /// The reason why the behaviour of the nodes no longer means anything; `None` while the engine runs.
    pub fn trouble(&self) -> Option<String> {
        self.went.get().cloned()
    }
}

impl Drop for EngineWatch {
    fn drop(&mut self) {
        self.task.abort();
    }
}
