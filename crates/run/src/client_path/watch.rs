//! Keeps replacing the secret of one client, and records which value it delivers, its tokens and its exit.

use super::pod_starts::ClientPods;
use super::process::{Process, Starter};
use super::setting::ClientEnvironment;
use serde_json::json;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};
use vaultquake_client::{Client, ClientError};
use vaultquake_cluster::backend::ClusterView;
use vaultquake_input::{is_token, read_bytes};
use vaultquake_load::Keyspace;
use vaultquake_model::error::Result;
use vaultquake_model::record::Journal;
use vaultquake_model::{ClientSeen, Event, ForeignContent, ForeignResponse};

pub(super) const LOOK_EVERY: Duration = Duration::from_millis(100);
const WRITE_EVERY: Duration = Duration::from_millis(500);
const CROWDED_WRITE_EVERY: Duration = Duration::from_millis(1_500);
const REQUEST_WITHIN: Duration = Duration::from_secs(2);
/// Time to start, log in and deliver on a busy machine.
pub(super) const DELIVERS_WITHIN: Duration = Duration::from_secs(45);
/// A file that is being written has no value for a moment. This many looks take at least a second.
const GARBLED_LOOKS: u32 = 11;
const RESTART_EVERY: Duration = Duration::from_secs(2);

/// Where an application would get the secret.
pub(super) enum Delivery {
    File(PathBuf),
    /// Unless the Proxy adds its token, the application takes it from the sink.
    Listener {
        proxy: Box<Client>,
        adds_token: bool,
    },
}

/// Where the client runs.
pub(super) enum Subject {
    Process {
        process: Mutex<Process>,
        token_file: PathBuf,
        delivery: Delivery,
        starter: Starter,
        restarts: bool,
    },
    Pod(Arc<ClientPods>),
}

pub(super) struct Watch {
    id: String,
    subject: Subject,
    secret_path: String,
    /// With the operator's token, in the order of the view.
    nodes: Vec<Client>,
    view: Arc<ClusterView>,
    keys: Arc<Keyspace>,
    journal: Journal,
    seen: Mutex<WatchState>,
}

#[derive(Default)]
struct WatchState {
    /// Every value that was sent, by its number.
    values: Vec<String>,
    /// The number of each acknowledged value, and when it was sent.
    acknowledged: Vec<(u32, f64)>,
    delivered: Option<u32>,
    /// How often it delivered a value that was not written to its secret.
    foreign_values: usize,
    /// How many looks in a row have found a delivery without a value.
    garbled_looks: u32,
    token: Option<String>,
    has_exited: bool,
}

/// What a client has delivered.
#[derive(Debug, PartialEq)]
enum Content {
    /// The number of a value of its secret.
    Written(u32),
    /// A value of another secret.
    Foreign,
    /// For example a file that is still being written.
    NoValue,
}

impl WatchState {
    /// Notes a look. Returns true once for a delivery that has replaced a value, and lacks one for too long.
    fn stays_garbled(&mut self, text: Option<&str>, keys: &Keyspace) -> bool {
        let is_garbled = self.delivered.is_some()
            && text.is_some_and(|text| self.identify(text, keys) == Content::NoValue);
        self.garbled_looks = if is_garbled { self.garbled_looks + 1 } else { 0 };
        self.garbled_looks == GARBLED_LOOKS
    }

    fn identify(&self, text: &str, keys: &Keyspace) -> Content {
        match self.values.iter().rposition(|value| text.contains(value)) {
            Some(number) => Content::Written(number as u32),
            None if keys.shows_only_foreign_values(text, |_| false) => Content::Foreign,
            None => Content::NoValue,
        }
    }
}

impl Watch {
    pub fn new(
        id: &str,
        subject: Subject,
        secret_path: String,
        nodes: Vec<Client>,
        setting: &ClientEnvironment,
    ) -> Self {
        let view = setting.view.clone();
        let keys = setting.keys.clone();
        let journal = setting.journal.clone();
        Self { id: id.to_owned(), subject, secret_path, nodes, view, keys, journal, seen: Mutex::default() }
    }

    /// Never ends.
    pub async fn run(self: Arc<Self>) {
        tokio::join!(self.keep_writing(), self.keep_looking(), self.keep_restarting());
    }

    pub async fn first_delivery(&self) -> Result<()> {
        if let Subject::Pod(pods) = &self.subject {
            pods.first_secret(DELIVERS_WITHIN).await?;
        }
        let began = Instant::now();
        while !self.has_begun() {
            let what = match (self.exit(), self.unwatched_reason()) {
                (_, Some(reason)) => return Err(reason.into()),
                (Some(how), _) => format!("it ended with {how}"),
                _ if began.elapsed() >= DELIVERS_WITHIN => {
                    format!("it did not deliver its secret within {} s", DELIVERS_WITHIN.as_secs())
                }
                _ => {
                    sleep(LOOK_EVERY).await;
                    continue;
                }
            };
            return Err(match &self.subject {
                Subject::Process { process, .. } => process.lock().unwrap().explain(&what).into(),
                Subject::Pod(pods) => pods.explain(&what).await.into(),
            });
        }
        Ok(())
    }

    /// A pod has its first value from the init container, so only a token shows that the sidecar works.
    pub fn has_begun(&self) -> bool {
        let seen = self.seen.lock().unwrap();
        seen.delivered.is_some() && (seen.token.is_some() || matches!(self.subject, Subject::Process { .. }))
    }

    /// Whether it runs, but has not yet delivered a value that was written from `from_ms` on.
    pub fn is_awaited(&self, from_ms: f64) -> bool {
        let is_watched = self.unwatched_reason().is_none();
        let seen = self.seen.lock().unwrap();
        let first = seen.acknowledged.iter().find(|(_, sent_ms)| *sent_ms >= from_ms);
        let runs = !seen.has_exited || matches!(self.subject, Subject::Process { restarts: true, .. });
        is_watched && runs && first.is_none_or(|(value, _)| seen.delivered < Some(*value))
    }

    pub async fn last_look(&self, awaited_ms: f64) {
        self.look_at_client();
        let ended_ms = self.journal.now_ms();
        let is_silent = match &self.subject {
            Subject::Process { .. } => false,
            Subject::Pod(pods) => {
                pods.first_pod.state().files.as_ref().is_none_or(|it| it.arrived.elapsed() > REQUEST_WITHIN)
            }
        };
        let token = self.seen.lock().unwrap().token.clone();
        let mut token_valid = None;
        if let (Some(token), Some(leader)) = (token, self.view.leader()) {
            let lookup = self.nodes[leader].post("auth/token/lookup", json!({ "token": token }));
            token_valid = match timeout(REQUEST_WITHIN, lookup).await {
                Ok(Ok(_)) => Some(true),
                Ok(Err(ClientError::Refused { errors, .. })) if errors.contains("bad token") => Some(false),
                _ => None,
            };
        }
        if let Subject::Pod(pods) = &self.subject {
            pods.remove(&pods.first_pod).await;
        }
        let silence =
            if is_silent { Some("the files in its pod could no longer be read".to_owned()) } else { None };
        let seen = match self.unwatched_reason().or(silence) {
            Some(reason) => ClientSeen::Unwatched { reason },
            None => ClientSeen::Watched { awaited_ms, token_valid, errors: self.errors() },
        };
        self.journal.write_at(ended_ms, Event::Client { client: self.id.clone(), seen });
    }

    async fn keep_restarting(&self) {
        let Subject::Process { process, starter, restarts: true, .. } = &self.subject else { return };
        loop {
            let has_ended = self.exit().is_some();
            sleep(RESTART_EVERY).await;
            if has_ended {
                self.look_at_client();
                match starter() {
                    Ok(started) => *process.lock().unwrap() = started,
                    Err(error) => {
                        let reason = format!("the client {} could not be started again: {error}", self.id);
                        self.journal.write(Event::HarnessError { reason });
                        return;
                    }
                }
            }
        }
    }

    async fn keep_writing(&self) {
        loop {
            let Some(leader) = self.view.leader() else {
                sleep(LOOK_EVERY).await;
                continue;
            };
            let secret = self.keys.fresh_value();
            let sent_ms = self.journal.now_ms();
            let data = json!({ "api_key": self.id, "api_secret": secret });
            let body = if self.keys.keeps_versions() { json!({ "data": data }) } else { data };
            let value = {
                let values = &mut self.seen.lock().unwrap().values;
                values.push(secret);
                values.len() as u32 - 1
            };
            if let Ok(Ok(_)) = timeout(REQUEST_WITHIN, self.nodes[leader].post(&self.secret_path, body)).await
            {
                self.record(ClientSeen::Written { value, sent_ms });
                self.seen.lock().unwrap().acknowledged.push((value, sent_ms));
            }
            sleep(if self.view.is_crowded() { CROWDED_WRITE_EVERY } else { WRITE_EVERY }).await;
        }
    }

    async fn keep_looking(&self) {
        let mut previous_ms = self.journal.now_ms();
        let mut previous = None;
        loop {
            let began_ms = self.journal.now_ms();
            self.look_at_client();
            let text = match &self.subject {
                Subject::Process { delivery, .. } => self.delivered_text(delivery).await,
                Subject::Pod(pods) => match pods.first_pod.next_files(REQUEST_WITHIN).await {
                    Some(files) => Some(files.secret),
                    // Nothing is known about this time, so it widens the interval of the next delivery.
                    None => continue,
                },
            };
            if text != previous
                && let Some(text) = &text
            {
                let mut seen = self.seen.lock().unwrap();
                match seen.identify(text, &self.keys) {
                    Content::Written(value) if seen.delivered != Some(value) => {
                        self.record(ClientSeen::Delivered { value, previous_ms });
                        seen.delivered = Some(value);
                    }
                    Content::Foreign => self.record_foreign(&mut seen, ForeignContent::Secret),
                    Content::Written(_) | Content::NoValue => {}
                }
            }
            if matches!(self.subject, Subject::Process { .. }) {
                let mut seen = self.seen.lock().unwrap();
                if seen.stays_garbled(text.as_deref(), &self.keys) {
                    self.record_foreign(&mut seen, ForeignContent::NoSecret);
                }
            }
            previous_ms = began_ms;
            previous = text;
            // A pod sets the pace itself.
            if let Subject::Process { .. } = self.subject {
                sleep(LOOK_EVERY).await;
            }
        }
    }

    fn look_at_client(&self) {
        let token = match &self.subject {
            Subject::Process { token_file, .. } => file(token_file),
            Subject::Pod(pods) => pods.first_pod.state().files.as_ref().map(|files| files.token.clone()),
        };
        // A file that is being written may hold only the beginning of a token.
        let token = token.map(|text| text.trim().to_owned()).filter(|text| is_token(text));
        let mut seen = self.seen.lock().unwrap();
        if token.is_some() && token != seen.token {
            self.record(ClientSeen::NewToken);
            seen.token = token;
        }
        if let Some(how) = self.exit()
            && !seen.has_exited
        {
            self.record(ClientSeen::Exited { how, errors: self.errors() });
            seen.has_exited = true;
        }
    }

    pub fn has_token(&self) -> bool {
        self.seen.lock().unwrap().token.is_some()
    }

    pub fn exit(&self) -> Option<String> {
        match &self.subject {
            Subject::Process { process, .. } => process.lock().unwrap().ended(),
            Subject::Pod(pods) => pods.first_pod.state().exited.clone(),
        }
    }

    pub fn errors(&self) -> String {
        match &self.subject {
            Subject::Process { process, .. } => process.lock().unwrap().errors(),
            Subject::Pod(pods) => pods.errors(&pods.first_pod),
        }
    }

    fn unwatched_reason(&self) -> Option<String> {
        let Subject::Pod(pods) = &self.subject else { return None };
        pods.first_pod.state().lost.clone()
    }

    async fn delivered_text(&self, delivery: &Delivery) -> Option<String> {
        let (proxy, adds_token) = match delivery {
            Delivery::File(path) => return file(path),
            Delivery::Listener { proxy, adds_token } => (proxy, adds_token),
        };
        let token = self.seen.lock().unwrap().token.clone();
        let proxy = if *adds_token { proxy.without_token() } else { proxy.with_token(&token?) };
        let response = timeout(REQUEST_WITHIN, proxy.get(&self.secret_path)).await.ok()?.ok()?;
        Some(response.body["data"].to_string())
    }

    fn record_foreign(&self, seen: &mut WatchState, content: ForeignContent) {
        seen.foreign_values += 1;
        if seen.foreign_values <= ForeignResponse::RECORDED_MAX {
            let response = ForeignResponse { receiver: self.id.clone(), load: None, node: None, content };
            self.journal.write(Event::ForeignResponse(Box::new(response)));
        }
    }

    fn record(&self, seen: ClientSeen) {
        self.journal.write(Event::Client { client: self.id.clone(), seen });
    }
}

fn file(path: &Path) -> Option<String> {
    let path = Some(path).filter(|path| path.is_file())?;
    read_bytes(path).ok().map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_load::KeyspacePlan;

    fn keys() -> Keyspace {
        Keyspace::new(KeyspacePlan { shared: 1, cas: 0 }, "kv".into(), Vec::new(), "canary".into())
    }

    #[test]
    fn the_value_of_another_secret_is_foreign_and_half_a_value_is_not() {
        let keys = keys();
        let seen =
            WatchState { values: vec![keys.fresh_value(), keys.fresh_value()], ..WatchState::default() };
        let identify = |value: &str| seen.identify(&format!("api_secret={value}"), &keys);
        assert_eq!(identify(&seen.values[1]), Content::Written(1));
        assert_eq!(identify(&keys.fresh_value()), Content::Foreign);
        assert_eq!(identify(&seen.values[1][..20]), Content::NoValue);
    }

    #[test]
    fn a_delivery_is_garbled_if_it_loses_its_value_for_more_than_a_moment() {
        let keys = keys();
        let value = keys.fresh_value();
        let mut seen = WatchState { values: vec![value.clone()], ..WatchState::default() };
        let reports = |seen: &mut WatchState, text: &str, looks: u32| {
            std::iter::repeat_n(text, looks as usize)
                .filter(|text| seen.stays_garbled(Some(text), &keys))
                .count()
        };
        assert_eq!(reports(&mut seen, "", 50), 0, "nothing was delivered yet");
        seen.delivered = Some(0);
        assert_eq!(reports(&mut seen, "", GARBLED_LOOKS - 1) + reports(&mut seen, &value, 50), 0);
        assert_eq!(reports(&mut seen, &value[..20], 50), 1);
    }
}
