//! Does one action of the timeline, again if the scenario allows it, and writes the intent and the response
//! to the journal.

use super::{AGAIN_AFTER, ActionContext, RESPONSE_WITHIN};
use crate::snapshot::{self, SNAPSHOT, Taken};
use reqwest::Method;
use serde_json::{Value, json};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use vaultquake_client::{Body, Client, ClientError, Exchange, Response};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::machine::blocking;
use vaultquake_cluster::snapshot::look_into;
use vaultquake_model::error::Result;
use vaultquake_model::{Action, ActionEnded, ActionKind, Event};

/// A snapshot of the largest store that the harness writes takes a few seconds.
const SNAPSHOT_WITHIN: Duration = Duration::from_secs(60);

const QUOTA_REFUSED: &str = "no response in time while a quota refused requests (status 429)";

impl ActionContext {
    /// `id` is the name of the action in the journal. Returns how it ended.
    pub async fn perform(&self, id: &str, action: &Action, timeout: Option<Duration>) -> ActionEnded {
        let journal = &self.context.journal;
        let what = self.unsecret.clean(&self.names.fill(&action.words()));
        journal.write(Event::ActionRequested { action: id.to_owned(), what });
        let within = action.within.unwrap_or_default().0;
        let began = Instant::now();
        let mut attempts = 0;
        loop {
            attempts += 1;
            let sent_ms = journal.now_ms();
            let ended = self.attempt(action, timeout).await;
            let took_ms = began.elapsed().as_secs_f64() * 1e3;
            let ended = ActionEnded { action: id.to_owned(), attempts, sent_ms, took_ms, ..ended };
            let is_repeated = !matches!(action.deed, ActionKind::Settings(_)) && began.elapsed() < within;
            if action.is_met_by(&ended) || !is_repeated {
                journal.write(Event::ActionEnded(Box::new(ended.clone())));
                return ended;
            }
            tokio::time::sleep(AGAIN_AFTER).await;
        }
    }

    async fn attempt(&self, action: &Action, timeout: Option<Duration>) -> ActionEnded {
        let unsent = |reason: &str| ActionEnded { unsent: Some(reason.to_owned()), ..ActionEnded::default() };
        let Some(token) = self.token(action.actor) else { return unsent("the blueprint has no tenant") };
        if let ActionKind::Restore { name } = &action.deed
            && !self.snapshots.lock().unwrap().contains_key(name)
        {
            return unsent(&format!("there is no intact snapshot `{name}`"));
        }
        if matches!(action.deed, ActionKind::Settings(_)) {
            self.all_serve().await;
        }
        let Some(index) = self.find(&action.node).await else { return unsent("there is no such node now") };
        let node = &self.context.cluster.nodes()[index];
        let ended = match &action.deed {
            ActionKind::Run(program) => self.run_command(program, node, token).await,
            ActionKind::Settings(step) => {
                match self.do_settings(*step, action.within.unwrap_or_default().0, node, token).await {
                    Ok(text) => ActionEnded { status: Some(200), said: vec![text], ..ActionEnded::default() },
                    Err(reason) => self.unanswered(&reason.to_string()),
                }
            }
            _ => self.send(action, node, token, timeout).await,
        };
        ActionEnded { node: Some(node.id.clone()), ..ended }
    }

    fn unanswered(&self, reason: &str) -> ActionEnded {
        ActionEnded { unanswered: Some(self.unsecret.clean(reason)), ..ActionEnded::default() }
    }

    async fn send(
        &self,
        action: &Action,
        node: &Node,
        token: &str,
        timeout: Option<Duration>,
    ) -> ActionEnded {
        let within = match action.deed {
            ActionKind::Snapshot { .. } | ActionKind::Restore { .. } => SNAPSHOT_WITHIN,
            _ => timeout.unwrap_or(RESPONSE_WITHIN),
        };
        let refusals = node.endpoint.quota_refusals();
        let answered = tokio::time::timeout(within, self.request(action, node, token, timeout)).await;
        match answered {
            Ok(Ok((response, incomplete))) => ActionEnded {
                unanswered: incomplete,
                status: Some(response.status),
                said: self.texts(&response, "errors"),
                warnings: self.texts(&response, "warnings"),
                ..ActionEnded::default()
            },
            Ok(Err(error)) => self.unanswered(&error.to_string()),
            Err(_) if node.endpoint.quota_refusals() > refusals => {
                ActionEnded { unsent: Some(QUOTA_REFUSED.to_owned()), ..ActionEnded::default() }
            }
            Err(_) => self.unanswered(&format!("none within {} s", within.as_secs_f64())),
        }
    }

    /// The response, and why its body is incomplete. The error says why there is no response.
    async fn request(
        &self,
        action: &Action,
        node: &Node,
        token: &str,
        timeout: Option<Duration>,
    ) -> Result<(Response, Option<String>)> {
        // The caller's deadline comes first.
        let client =
            client_for(node, token, action.status)?.with_timeout(timeout.map(|time| time + RESPONSE_WITHIN));
        let fill = |path: &str| self.names.fill(path);
        let response = match &action.deed {
            ActionKind::Read { path } => client.call(Method::GET, &fill(path), None).await,
            ActionKind::List { path } => client.call(Method::GET, &listing(&fill(path)), None).await,
            ActionKind::Delete { path } => client.call(Method::DELETE, &fill(path), None).await,
            ActionKind::Write { path, data } => {
                client.call(Method::POST, &fill(path), Some(&self.names.fill_in(data))).await
            }
            ActionKind::Policy { name, rules } => {
                let body = json!({ "policy": fill(rules) });
                client.call(Method::POST, &format!("sys/policies/acl/{}", fill(name)), Some(&body)).await
            }
            ActionKind::Snapshot { name } => {
                let asked_ms = self.context.journal.now_ms();
                let (response, bytes) =
                    snapshot::save(&client, &self.folder, &format!("taken-{name}")).await?;
                if !response.is_success() {
                    return Ok((response, None));
                }
                let (damage, bytes) = blocking(move || Ok((look_into(&bytes[..]).err(), bytes))).await?;
                if damage.is_none() {
                    if let Some(to_verify) = &self.to_verify
                        && !self.has_restored.load(Ordering::Relaxed)
                    {
                        let taken = Taken::record(
                            &self.context.journal,
                            &node.id,
                            asked_ms,
                            bytes.clone(),
                            self.context.keys(),
                        );
                        to_verify.lock().unwrap().push(taken);
                    }
                    self.snapshots.lock().unwrap().insert(name.clone(), bytes);
                }
                return Ok((response, damage));
            }
            ActionKind::Restore { name } => {
                let taken = self.snapshots.lock().unwrap().get(name).cloned();
                let bytes = taken.ok_or_else(|| format!("the snapshot `{name}` was not taken"))?;
                self.has_restored.store(true, Ordering::Relaxed);
                let body = Body::Bytes(bytes);
                let upload = Exchange { method: Method::POST, path: SNAPSHOT, headers: &[], body };
                client.exchange(upload).await.map(|(response, _)| response)
            }
            ActionKind::Run(_) | ActionKind::Settings(_) => {
                return Err("this is not a single request".into());
            }
        };
        Ok((response?, None))
    }

    /// The texts that a response lists under `key`, without secrets.
    pub(super) fn texts(&self, response: &Response, key: &str) -> Vec<String> {
        let texts = response.body[key].as_array().into_iter().flatten().filter_map(Value::as_str);
        texts.map(|text| self.unsecret.clean(text)).collect()
    }
}

/// Waits for a quota, unless its refusal is what the scenario expects.
pub(super) fn client_for(node: &Node, token: &str, expected: Option<u16>) -> Result<Client, ClientError> {
    let client = Client::new(&node.endpoint)?.with_token(token);
    Ok(if expected == Some(429) { client.without_quota_wait() } else { client })
}

pub(super) fn listing(path: &str) -> String {
    format!("{path}?list=true")
}

#[cfg(test)]
mod tests {
    use crate::action::{ActionContext, Names};
    use crate::fault::testing::{context, journal};
    use serde_json::json;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::record::RunFolder;
    use vaultquake_model::{Action, ActionKind, Actor, Event, NodeSelector, Role, Span};

    fn action(status: Option<u16>, within: Option<Span>) -> Action {
        let deed = ActionKind::Write { path: "{mount}/a".into(), data: json!({ "at": "{prefix}x" }) };
        Action {
            at: Span::default(),
            deed,
            node: NodeSelector::Leader,
            actor: Actor::Operator,
            status,
            within,
            timeout: None,
            disrupts: None,
        }
    }

    #[tokio::test]
    async fn an_action_is_repeated_until_it_succeeds_and_its_answer_is_recorded() {
        let mut requests = 0;
        let node = Scripted::start(move |what, body| {
            assert_eq!((what, &body["at"]), ("POST kv/a", &json!("vq-x")));
            requests += 1;
            let errors =
                json!({ "errors": ["not yet: s.0123456789abcdefghijklm"], "data": { "key": "hidden" } });
            Some(if requests < 3 { (503, errors) } else { (200, json!({ "warnings": ["old"] })) })
        })
        .await;
        let (context, folder) = context(&[&node], None);
        context.view.saw(0, Role::Active);
        let names = Names { mount: "kv".into(), prefix: "vq-".into(), tenant: None };
        let acting = ActionContext::new(context, names, None, RunFolder::at(folder.path()));
        let once = acting.perform("a1", &action(None, None), None).await;
        assert_eq!((once.status, once.attempts, once.said), (Some(503), 1, vec!["not yet: (secret)".into()]));
        let ended = acting.perform("a2", &action(None, Some(Span::from_secs(20))), None).await;
        assert_eq!(
            (ended.status, ended.attempts, &ended.warnings[..]),
            (Some(200), 2, &["old".to_owned()][..])
        );
        let events: Vec<_> = journal(&folder).into_iter().map(|entry| entry.event).collect();
        assert!(
            matches!(&events[0], Event::ActionRequested { what, .. } if what == "write kv/a"),
            "{events:?}"
        );
        assert_eq!(events.len(), 4, "{events:?}");
        assert!(!format!("{events:?}").contains("hidden"));
    }

    #[tokio::test]
    async fn without_a_leader_nothing_is_sent() {
        let node = Scripted::start(|_, _| None).await;
        let (context, folder) = context(&[&node], None);
        let acting = ActionContext::new(context, Names::default(), None, RunFolder::at(folder.path()));
        let ended = acting.perform("a1", &action(None, None), None).await;
        assert!(ended.unsent.is_some() && ended.node.is_none() && ended.status.is_none(), "{ended:?}");
    }

    #[tokio::test]
    async fn a_download_that_is_no_whole_snapshot_fails_and_is_not_restored() {
        let node = Scripted::start(|_, _| Some((200, json!({})))).await;
        let (context, folder) = context(&[&node], None);
        context.view.saw(0, Role::Active);
        let acting =
            ActionContext::new(context, Names::default(), None, RunFolder::make(folder.path()).unwrap());
        let take = Action { deed: ActionKind::Snapshot { name: "a".into() }, ..action(None, None) };
        let ended = acting.perform("a1", &take, None).await;
        assert!(!take.is_met_by(&ended));
        assert!(ended.words().starts_with("status 200, but the snapshot is damaged"), "{ended:?}");
        let restore = Action { deed: ActionKind::Restore { name: "a".into() }, ..take };
        assert!(acting.perform("a2", &restore, None).await.unsent.is_some());
    }
}
