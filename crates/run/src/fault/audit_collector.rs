//! Faults of the audit collector: it hangs, or it is gone. No node is touched. The run records how the
//! servers react, and expects nothing of them.

use super::{Applied, EVERY, FaultContext, FaultError, Injected, JointFault};
use std::time::{Duration, Instant};
use vaultquake_client::{ClientError, wait_until};
use vaultquake_cluster::backend::Ability;
use vaultquake_cluster::services::{Collector, CollectorError};
use vaultquake_model::{NodeId, Role};

pub enum CollectorOutage {
    /// It accepts connections but reads nothing.
    Hanging,
    /// It closes its connections and refuses new ones.
    Gone,
}

/// Even a small load sends far more than fits into the buffers within this time.
const FILLS_WITHIN: Duration = Duration::from_secs(15);
/// A server that cannot write to the collector keeps its clients waiting until the write times out, after 2 s
/// by default.
const KEPT_WAITING: Duration = Duration::from_secs(1);
/// Long enough to fill the collector's buffer and then the server's.
const REQUESTS_WHILE_IT_HANGS: Duration = Duration::from_secs(10);
const REQUESTS_WHILE_GONE: Duration = Duration::from_secs(2);
const REQUEST_EVERY: Duration = Duration::from_millis(50);
/// Requests that were held up are answered first.
const ARRIVES_WITHIN: Duration = Duration::from_secs(30);
/// The server sends an entry before it responds to the request.
const AFTER_THE_RESPONSE: Duration = Duration::from_secs(1);
/// Every server responds to this request, and audits it.
const AUDITED: &str = "auth/token/lookup-self";

impl From<CollectorError> for FaultError {
    fn from(error: CollectorError) -> Self {
        FaultError::Failed(error.to_string())
    }
}

fn collector(context: &FaultContext) -> Result<&Collector, FaultError> {
    let none = || FaultError::NotApplicable("this cluster has no audit collector".into());
    context.collector.as_deref().ok_or_else(none)
}

impl CollectorOutage {
    async fn begin(&self, context: &FaultContext) -> Result<Applied, FaultError> {
        let collector = collector(context)?;
        let ((at, evidence), asked_for) = match self {
            CollectorOutage::Hanging => (collector.hang(FILLS_WITHIN).await?, REQUESTS_WHILE_IT_HANGS),
            CollectorOutage::Gone => (collector.leave().await?, REQUESTS_WHILE_GONE),
        };
        let evidence = format!("{evidence}; {}", leader_reaction(context, asked_for).await?);
        Ok(Applied { at_ms: context.journal.ms_of(at), evidence })
    }
}

impl JointFault for CollectorOutage {
    fn needs(&self) -> Vec<Ability> {
        vec![Ability::DisturbCollector]
    }

    async fn inject(&self, context: &FaultContext, _id: &str, _nodes: &[NodeId]) -> Injected {
        Injected::beside_nodes(self.begin(context).await)
    }

    async fn heal(&self, context: &FaultContext, _id: &str, _nodes: &[NodeId]) -> Result<String, FaultError> {
        let collector = collector(context)?;
        let back = match self {
            CollectorOutage::Hanging => collector.go_on(),
            CollectorOutage::Gone => collector.come_back()?,
        };
        let arrived = wait_for_entries(context, collector, ARRIVES_WITHIN).await?;
        let entries = collector.heard_since();
        Ok(format!("{back}; {arrived}; {entries} entries arrived since the fault"))
    }
}

/// How the leader responds to requests that it must audit. Ends after `asked_for`, or as soon as a request is
/// kept waiting.
async fn leader_reaction(context: &FaultContext, asked_for: Duration) -> Result<String, FaultError> {
    let Some(leader) = context.leader_id() else {
        return Ok("there was no leader to ask".to_owned());
    };
    let client = context.operator(leader)?;
    let began = Instant::now();
    let mut answered = 0;
    let mut refused = None;
    loop {
        let asked_ms = began.elapsed().as_millis();
        match tokio::time::timeout(KEPT_WAITING, client.get(AUDITED)).await {
            Err(_) => {
                let waited_ms = KEPT_WAITING.as_millis();
                return Ok(format!(
                    "{leader} answered {answered} requests and kept the next one waiting for more than \
                     {waited_ms} ms; it was sent after {asked_ms} ms"
                ));
            }
            Ok(Ok(_)) => answered += 1,
            Ok(Err(ClientError::Refused { status, .. })) => refused = Some(format!("status {status}")),
            Ok(Err(error)) => refused = Some(error.to_string()),
        }
        if began.elapsed() >= asked_for {
            break;
        }
        tokio::time::sleep(REQUEST_EVERY).await;
    }
    let seconds = asked_for.as_secs_f64();
    Ok(match refused {
        None => format!("{leader} answered all {answered} requests in {seconds} s, each within 1 s"),
        Some(reason) => {
            format!("{leader} answered {answered} requests in {seconds} s and rejected others: {reason}")
        }
    })
}

/// Shows that audit entries arrive again, with one request through each node that serves.
async fn wait_for_entries(
    context: &FaultContext,
    collector: &Collector,
    within: Duration,
) -> Result<String, FaultError> {
    let mut heard = Vec::new();
    for (index, node) in context.view.ids().iter().enumerate() {
        if !matches!(context.view.role(index), Role::Active | Role::Standby) {
            continue;
        }
        let client = context.operator(node)?;
        let what = format!("an audit entry for a request through {node} arrives");
        wait_until(&what, within, EVERY, || async {
            let response = client.get(AUDITED).await?;
            let id = response.body["request_id"].as_str().ok_or("the answer has no request id")?;
            if collector.has(id, AFTER_THE_RESPONSE).await {
                Ok(())
            } else {
                Err(format!("{node} answered, but no audit entry arrived"))
            }
        })
        .await?;
        heard.push(node.as_str());
    }
    if heard.is_empty() {
        return Err(FaultError::Failed("no node serves requests, so no audit entry can arrive".into()));
    }
    Ok(format!("audit entries for requests through {} arrived", heard.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{context, with_collector};
    use serde_json::json;
    use std::net::Ipv4Addr;
    use std::sync::{Arc, Mutex};
    use tokio::io::AsyncWriteExt;
    use tokio::net::TcpStream;
    use vaultquake_client::Endpoint;
    use vaultquake_client::testing::Scripted;

    #[tokio::test]
    async fn without_a_collector_the_fault_is_not_injected() {
        let (context, _folder) = context(&[], None);
        for how in [CollectorOutage::Hanging, CollectorOutage::Gone] {
            let injected = how.inject(&context, "f1", &[]).await;
            assert!(injected.applied.err().is_some_and(|why| why.contains("no audit collector")));
            assert!(how.heal(&context, "f1", &[]).await.is_err());
        }
    }

    #[tokio::test]
    async fn only_an_entry_of_the_test_request_proves_the_heal() {
        let collector = Collector::reserve().unwrap();
        collector.open_at(Ipv4Addr::LOCALHOST).unwrap();
        let collector = Arc::new(collector);
        let requests = Arc::new(Mutex::new(0));
        let counted = requests.clone();
        let node = Scripted::start(move |_, _| {
            let mut requests = counted.lock().unwrap();
            *requests += 1;
            Some((200, json!({ "request_id": format!("r{requests}") })))
        })
        .await;
        let (context, _folder) = with_collector(&[&node], collector.clone());
        let short = Duration::from_millis(200);
        let reason = wait_for_entries(&context, &collector, short).await.unwrap_err().to_string();
        assert!(reason.contains("no node serves"), "{reason}");
        context.view.saw(0, Role::Active);
        let mut device = TcpStream::connect((Ipv4Addr::LOCALHOST, collector.port())).await.unwrap();
        device.write_all(b"{\"request\":{\"id\":\"somebody\"}}\n").await.unwrap();
        assert!(collector.has("somebody", Duration::from_secs(5)).await);
        let reason = wait_for_entries(&context, &collector, short).await.unwrap_err().to_string();
        assert!(reason.contains("through n1 arrives"), "{reason}");
        // This entry belongs to the next request.
        let next = *requests.lock().unwrap() + 1;
        device.write_all(format!("{{\"request\":{{\"id\":\"r{next}\"}}}}\n").as_bytes()).await.unwrap();
        let seen = wait_for_entries(&context, &collector, Duration::from_secs(5)).await.unwrap();
        assert!(seen.contains("through n1 arrived"), "{seen}");
    }

    #[tokio::test]
    async fn each_reaction_of_the_leader_is_described() {
        let responses = Scripted::start(|_, _| Some((200, json!({})))).await;
        let refuses = Scripted::start(|_, _| Some((500, json!({ "errors": ["no audit backend"] })))).await;
        // Only the kernel accepts connections here.
        let silent = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let url = format!("http://{}", silent.local_addr().unwrap());
        let mut hangs = Scripted::start(|_, _| None).await;
        hangs.endpoint = Endpoint::new(&url, None).unwrap();
        for (node, says) in [
            (&responses, "answered all"),
            (&refuses, "rejected others: status 500"),
            (&hangs, "kept the next one waiting for more than 1000 ms"),
        ] {
            let (context, _folder) = context(&[node], None);
            let short = Duration::from_millis(100);
            assert!(leader_reaction(&context, short).await.unwrap().contains("no leader to ask"));
            context.view.saw(0, Role::Active);
            let seen = leader_reaction(&context, short).await.unwrap();
            assert!(seen.contains(says), "{seen}");
        }
    }
}
