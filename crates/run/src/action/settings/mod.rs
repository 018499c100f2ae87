//! Changes, reads and removes every setting of the catalogue. The journal gets what each node returned.
//!
//! * **Every node is asked the same.** A standby may respond from its own memory, so it must know each
//!   change.
//! * **Nothing is changed while a node is missing.** Each step waits until all nodes serve. A node that stays
//!   away is recorded as silent, not as wrong.
//! * **All values are test data** of the catalogue. Of a response, only fields that were written are
//!   recorded.

mod catalogue;
mod uncovered;

use super::{AGAIN_AFTER, ActionContext, RESPONSE_WITHIN};
use catalogue::{Catalogue, Difference, Setting, State};
use reqwest::Method;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};
use vaultquake_client::{Body, Client, ClientError, Exchange, Response};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::machine::poll_until;
use vaultquake_cluster::tasks::join_all;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{Event, Role, SettingValues, SettingsRead, SettingsStep, WrongSetting, bail};

/// Until a restarted node serves again, also on a slow machine.
const COMPLETE_WITHIN: Duration = Duration::from_secs(30);
/// A new mount may refuse requests for a moment.
const ACCEPTED_WITHIN: Duration = Duration::from_secs(2);

/// The settings that this server has, and what was done to them last.
#[derive(Default)]
pub(super) struct Held {
    settings: Vec<Setting>,
    state: State,
    /// By path, what the node that receives the writes showed before the first one.
    originals: BTreeMap<String, Value>,
}

impl Held {
    async fn read_originals(&mut self, client: &Client) {
        for setting in &self.settings {
            if !self.originals.contains_key(&setting.path)
                && let Ok(response) = read(client, setting, State::Written).await
            {
                self.originals.insert(setting.path.clone(), setting.shown(&response));
            }
        }
    }

    /// `None` if the original is not known.
    fn values_of(&self, path: &str, field: &str) -> Option<SettingValues> {
        let setting = self.settings.iter().find(|setting| setting.path == path)?;
        let values = setting.values_of(field, self.originals.get(path)?);
        Some(SettingValues { path: path.to_owned(), field: field.to_owned(), values })
    }
}

impl ActionContext {
    /// Waits until there is a leader and every node serves.
    pub(super) async fn all_serve(&self) {
        let view = &self.context.view;
        let serves = |index: usize| matches!(view.role(index), Role::Active | Role::Standby);
        let all_serve = || view.running().iter().filter_map(|node| view.index_of(node)).all(serves);
        poll_until(COMPLETE_WITHIN, || view.leader().is_some() && all_serve()).await;
    }

    /// Does one step. `node` receives the writes.
    /// Returns what was done. The error says why a write got no response.
    pub(super) async fn do_settings(
        &self,
        step: SettingsStep,
        within: Duration,
        node: &Node,
        token: &str,
    ) -> Result<String> {
        let client = Client::new(&node.endpoint)?.with_token(token);
        let mut held = self.settings.lock().await;
        let mut left_out = Vec::new();
        if step == SettingsStep::Change {
            let catalogue = Catalogue::committed()?;
            for first in &catalogue.first {
                // If the server cannot create it, the settings below it do not exist either.
                let body = Value::Object(first.data.clone());
                send(&client, (Method::POST, first.write.as_str(), Some(body)), ACCEPTED_WITHIN).await?;
            }
            left_out = uncovered::left_out(&client, &catalogue).await;
            held.settings = catalogue.settings;
            held.read_originals(&client).await;
        }
        let writes: &[Option<State>] = match step {
            SettingsStep::Change => &[Some(State::Written), Some(State::Changed)],
            SettingsStep::Check => &[None],
            SettingsStep::Remove => &[Some(State::Removed)],
        };
        for state in writes {
            let mut read =
                SettingsRead { left_out: std::mem::take(&mut left_out), ..SettingsRead::default() };
            if let Some(state) = state {
                read.written_through = Some(node.id.clone());
                self.write_settings(&client, &mut held, *state, &mut read).await?;
            }
            self.read_settings(&held, within, token, read).await;
        }
        Ok(format!("{} settings on {} nodes", held.settings.len(), self.context.running_nodes().len()))
    }

    /// Writes or removes every setting, and forgets those that the server does not have or refuses.
    async fn write_settings(
        &self,
        client: &Client,
        held: &mut Held,
        state: State,
        read: &mut SettingsRead,
    ) -> Result<()> {
        let mut settings = std::mem::take(&mut held.settings);
        // Also if a request gets no response: what was kept until then has this state.
        held.state = state;
        if state == State::Removed {
            // A setting may need an earlier one.
            settings.reverse();
        }
        for setting in settings {
            let response = send(client, setting.request(state), ACCEPTED_WITHIN).await?;
            if response.is_success() {
                held.settings.push(setting);
            } else if response.status == 404 && state == State::Written {
                read.unknown.push(setting.path);
            } else {
                let reason = format!("{}: status {} ({})", setting.path, response.status, response.errors());
                read.refused.push(self.unsecret.clean(&reason));
            }
        }
        Ok(())
    }

    /// Queries all nodes at the same time and writes the result to the journal.
    async fn read_settings(&self, held: &Held, within: Duration, token: &str, read: SettingsRead) {
        let nodes = self.context.running_nodes();
        let requests = nodes.iter().map(|node| self.request_settings(held, within, token, node));
        let wrong: Vec<WrongSetting> = join_all(requests).await.into_iter().flatten().collect();
        let answered = wrong.iter().filter(|wrong| wrong.unanswered.is_none());
        let fields: BTreeSet<(&str, &str)> = answered.map(|wrong| (&*wrong.path, &*wrong.field)).collect();
        for values in fields.into_iter().filter_map(|(path, field)| held.values_of(path, field)) {
            self.context.journal.write(Event::SettingValues(Box::new(values)));
        }
        let nodes = nodes.iter().map(|node| node.id.clone()).collect();
        let settings = held.settings.len() as u32;
        let read = SettingsRead { nodes, settings, wrong, ..read };
        self.context.journal.write(Event::SettingsRead(Box::new(read)));
    }

    /// Reads each setting until the response is right or the time is over. Returns what is still wrong then.
    async fn request_settings(
        &self,
        held: &Held,
        within: Duration,
        token: &str,
        node: &Node,
    ) -> Vec<WrongSetting> {
        let client = Client::new(&node.endpoint).map(|client| client.with_token(token));
        let began = Instant::now();
        let mut open: Vec<&Setting> = held.settings.iter().collect();
        loop {
            let is_last = began.elapsed() >= within;
            let mut wrong = Vec::new();
            let mut again = Vec::new();
            for setting in open {
                let t_ms = self.context.journal.now_ms();
                let response = match &client {
                    Ok(client) => read(client, setting, held.state).await,
                    Err(error) => Err(error.to_string().into()),
                };
                let wrong_setting = |difference: Difference, unanswered: Option<String>| WrongSetting {
                    path: setting.path.clone(),
                    node: node.id.clone(),
                    t_ms,
                    asked_for_ms: began.elapsed().as_secs_f64() * 1e3,
                    field: difference.field,
                    written: difference.written,
                    answered: difference.answered,
                    unanswered,
                };
                match response {
                    Ok(response) => {
                        let differences = setting.differences(held.state, &response);
                        if differences.is_empty() {
                            continue;
                        }
                        wrong.extend(differences.into_iter().map(|it| wrong_setting(it, None)));
                    }
                    Err(error) => {
                        let reason = self.unsecret.clean(&error.to_string());
                        let silent = wrong_setting(Difference::default(), Some(reason));
                        if began.elapsed() >= within {
                            // Each further request could take as long, and the others were not queried for
                            // long enough.
                            return vec![silent];
                        }
                        wrong.push(silent);
                    }
                }
                again.push(setting);
            }
            if again.is_empty() || is_last {
                return wrong;
            }
            open = again;
            tokio::time::sleep(AGAIN_AFTER).await;
        }
    }
}

/// Sends a request, again for this long if it is refused. The error says why there is no response.
async fn send(
    client: &Client,
    (method, path, body): (Method, &str, Option<Value>),
    again_for: Duration,
) -> Result<Response> {
    let began = Instant::now();
    loop {
        let response = answered(client.call(method.clone(), path, body.as_ref())).await?;
        if response.is_success() || response.status == 404 || began.elapsed() >= again_for {
            return Ok(response);
        }
        tokio::time::sleep(AGAIN_AFTER).await;
    }
}

/// A response that shows the setting, or its absence.
async fn read(client: &Client, setting: &Setting, state: State) -> Result<Response> {
    let headers: Vec<(&str, &str)> = setting.header(state).into_iter().collect();
    let method = Method::GET;
    let path = setting.read_path();
    let exchange = client.exchange(Exchange { method, path, headers: &headers, body: Body::None });
    let (response, _) = answered(exchange).await?;
    // A node that is sealed, has no leader or enforces a quota shows neither a setting nor its absence.
    if matches!(response.status, 429 | 502..=504) {
        bail!("status {} ({})", response.status, response.errors());
    }
    Ok(response)
}

async fn answered<T>(request: impl Future<Output = Result<T, ClientError>>) -> Result<T> {
    let response = tokio::time::timeout(RESPONSE_WITHIN, request).await;
    Ok(response.explain(|_| format!("none within {} s", RESPONSE_WITHIN.as_secs()))??)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::action::Names;
    use crate::fault::testing::{context, journal};
    use serde_json::json;
    use std::sync::{Arc, Mutex};
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::record::RunFolder;

    type Store = Arc<Mutex<BTreeMap<String, Value>>>;

    /// A node that shares its store with the others, but never shows the path `hidden`.
    async fn node(store: &Store, hidden: &'static str) -> Scripted {
        let store = store.clone();
        Scripted::start(move |what, body| {
            let (method, path) = what.split_once(' ')?;
            let mut store = store.lock().unwrap();
            let missing = (404, json!({ "errors": [] }));
            Some(match method {
                "POST" if path == "nowhere" => missing,
                "POST" => {
                    store.insert(path.to_owned(), body.clone());
                    (200, json!({}))
                }
                "DELETE" => {
                    store.remove(path);
                    (200, json!({}))
                }
                _ => match store.get(path) {
                    Some(data) if path != hidden => (200, json!({ "data": data })),
                    _ => missing,
                },
            })
        })
        .await
    }

    #[tokio::test]
    async fn a_node_that_does_not_learn_of_a_change_is_recorded() {
        let store = Store::default();
        let leader = node(&store, "").await;
        let follower = node(&store, "cors").await;
        let (context, folder) = context(&[&leader, &follower], None);
        let acting = ActionContext::new(context, Names::default(), None, RunFolder::at(folder.path()));
        let client = Client::new(&leader.endpoint).unwrap();
        let setting = |path: &str| {
            let text = format!("{{ path: {path}, before: {{ size: 1 }}, after: {{ size: 2 }} }}");
            serde_saphyr::from_str::<Setting>(&text).unwrap()
        };
        let settings = ["cors", "nowhere", "role"].map(setting).into();
        let mut held = Held { settings, ..Held::default() };
        store.lock().unwrap().insert("cors".into(), json!({ "size": 0 }));
        held.read_originals(&client).await;
        for state in [State::Written, State::Changed, State::Removed] {
            let mut read = SettingsRead::default();
            acting.write_settings(&client, &mut held, state, &mut read).await.unwrap();
            acting.read_settings(&held, Duration::ZERO, "token", read).await;
        }
        let reads = journal(&folder).into_iter().filter_map(|entry| match entry.event {
            Event::SettingsRead(read) => Some(*read),
            _ => None,
        });
        let reads: Vec<SettingsRead> = reads.collect();
        assert!(reads.iter().all(|read| (read.settings, read.nodes.len()) == (2, 2)), "{reads:?}");
        assert_eq!(reads[0].unknown, ["nowhere"]);
        let [wrong] = &reads[1].wrong[..] else { panic!("{reads:?}") };
        assert_eq!((wrong.path.as_str(), wrong.node.as_str()), ("cors", "n2"));
        assert_eq!((wrong.written.as_deref(), wrong.answered.as_str()), (Some("2"), "unknown (status 404)"));
        assert!(reads[2].wrong.is_empty(), "{reads:?}");
        let values = SettingValues {
            path: "cors".into(),
            field: "size".into(),
            values: [0, 1, 2].map(Value::from).into(),
        };
        let recorded = Event::SettingValues(Box::new(values));
        assert!(journal(&folder).iter().any(|entry| entry.event == recorded));
    }
}
