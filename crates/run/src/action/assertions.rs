//! Queries the nodes for the scenario's assertions, and writes each new response to the journal.

use super::execute::{client_for, listing};
use super::{AGAIN_AFTER, ActionContext, RESPONSE_WITHIN};
use reqwest::Method;
use std::time::{Duration, Instant};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::tasks::join_all;
use vaultquake_model::{Assertion, Event, NodeAnswered, NodeSelector};

impl ActionContext {
    /// Queries all nodes at the same time, each until it responds as expected or the time for it is over. At
    /// the end of the run each is queried once.
    pub async fn ask(&self, expectations: &[Assertion], at_end: bool) {
        let mut queries = Vec::new();
        for (number, expectation) in expectations.iter().enumerate() {
            for index in self.all_of(&expectation.on).await {
                let node = &self.context.cluster.nodes()[index];
                queries.push(self.check_node(number, expectation, node, at_end));
            }
        }
        join_all(queries).await;
    }

    async fn all_of(&self, whom: &NodeSelector) -> Vec<usize> {
        match whom {
            NodeSelector::Each => {
                let view = &self.context.view;
                view.running().iter().filter_map(|node| view.index_of(node)).collect()
            }
            one => self.find(one).await.into_iter().collect(),
        }
    }

    async fn check_node(&self, number: usize, expectation: &Assertion, node: &Node, at_end: bool) {
        let journal = &self.context.journal;
        let within = if at_end { Duration::ZERO } else { expectation.within.0 };
        let began = Instant::now();
        let mut before: Option<NodeAnswered> = None;
        loop {
            let sent_ms = journal.now_ms();
            let response = NodeAnswered {
                expectation: number,
                node: node.id.clone(),
                at_end,
                sent_ms,
                asked_for_ms: 0.0,
                status: None,
                said: Vec::new(),
                seen: Vec::new(),
                unanswered: None,
            };
            let response = self.answer(expectation, node, response).await;
            let asked_for = began.elapsed();
            let asked_for_ms = asked_for.as_secs_f64() * 1e3;
            let is_over = expectation.is_met_by(&response) || asked_for >= within;
            let is_new = before.as_ref().is_none_or(|before| {
                (before.status, &before.seen, &before.said)
                    != (response.status, &response.seen, &response.said)
            });
            if is_over || is_new {
                let response = NodeAnswered { asked_for_ms, ..response.clone() };
                journal.write(Event::NodeAnswered(Box::new(response)));
            }
            if is_over {
                return;
            }
            before = Some(response);
            tokio::time::sleep(AGAIN_AFTER).await;
        }
    }

    /// Sends one request and adds its outcome to `response`.
    async fn answer(&self, expectation: &Assertion, node: &Node, response: NodeAnswered) -> NodeAnswered {
        let without =
            |reason: &str| NodeAnswered { unanswered: Some(self.unsecret.clean(reason)), ..response.clone() };
        let Some(token) = self.token(expectation.actor) else {
            return without("the blueprint has no tenant");
        };
        let client = match client_for(node, token, expectation.status) {
            Ok(client) => client,
            Err(error) => return without(&error.to_string()),
        };
        let path = self.names.fill(&expectation.path);
        let path = if expectation.list { listing(&path) } else { path };
        match tokio::time::timeout(RESPONSE_WITHIN, client.call(Method::GET, &path, None)).await {
            Ok(Ok(came))
                if came.status == 429
                    && expectation.status != Some(429)
                    && came.errors().contains("quota") =>
            {
                without("a quota refused it (status 429)")
            }
            Ok(Ok(came)) => NodeAnswered {
                status: Some(came.status),
                said: self.texts(&came, "errors"),
                seen: expectation.fields.iter().map(|field| field.look(&came.body)).collect(),
                ..response
            },
            Ok(Err(error)) => without(&error.to_string()),
            Err(_) => without(&format!("none within {} s", RESPONSE_WITHIN.as_secs())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::action::Names;
    use crate::fault::testing::{context, journal};
    use serde_json::json;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::record::RunFolder;
    use vaultquake_model::{Actor, FieldCondition, Role, SeenField, Span};

    #[tokio::test]
    async fn every_node_is_asked_until_it_answers_as_expected() {
        let mut requests = 0;
        let late = Scripted::start(move |_, _| {
            requests += 1;
            Some(if requests < 3 {
                (404, json!({ "errors": [] }))
            } else {
                (200, json!({ "data": { "ttl": 60 } }))
            })
        })
        .await;
        let ready = Scripted::start(|_, _| Some((200, json!({ "data": { "ttl": 60 } })))).await;
        let (context, folder) = context(&[&late, &ready], None);
        context.view.saw(1, Role::Active);
        let expectation = Assertion {
            path: "new/a".into(),
            list: false,
            on: NodeSelector::Each,
            status: Some(200),
            within: Span::from_secs(20),
            actor: Actor::Operator,
            fields: vec![FieldCondition { name: "data.ttl".into(), condition: "> 0".to_owned().into() }],
        };
        let acting = ActionContext::new(context, Names::default(), None, RunFolder::at(folder.path()));
        acting.ask(&[expectation], false).await;
        assert_eq!((late.count("GET new/a"), ready.count("GET new/a")), (3, 1));
        let responses = journal(&folder).into_iter().filter_map(|entry| match entry.event {
            Event::NodeAnswered(response) => {
                Some((response.node.to_string(), response.status, response.seen))
            }
            _ => None,
        });
        let mut responses: Vec<_> = responses.collect();
        responses.sort_by_key(|(node, status, _)| (node.clone(), std::cmp::Reverse(*status)));
        let seen = |seen| vec![seen];
        assert_eq!(
            responses,
            [
                ("n1".to_owned(), Some(404), seen(SeenField::Missing)),
                ("n1".to_owned(), Some(200), seen(SeenField::Number(60.0))),
                ("n2".to_owned(), Some(200), seen(SeenField::Number(60.0))),
            ]
        );
    }
}
