//! The safety guard: compares the cluster ids that the nodes report with the one that the attach file marks
//! as disposable. It only reads.

use crate::backend::Node;
use crate::tasks::join_all;
use reqwest::Method;
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_model::{AttachSource, NodeId, Product};

/// Whether the cluster may be disturbed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Consent {
    /// Every node that reports a cluster id reports the disposable one.
    Disposable,
    /// The attach file names no disposable cluster. The text says what to write.
    NotDisposable(String),
    /// A node belongs to another cluster. The text names both ids and says what to write.
    Mismatch(String),
    /// No node reports a cluster id.
    Silent,
}

/// What a hook is about to do to a node.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum HookPurpose {
    Disturb,
    Heal,
}

const RESPONSE_WITHIN: Duration = Duration::from_secs(1);

/// The `cluster_id` in each node's `sys/health`; `None` if the node does not respond or is sealed.
pub async fn read_cluster_ids(nodes: &[Node]) -> Vec<(NodeId, Option<String>)> {
    let requests = nodes.iter().map(|node| async {
        let health = health(node).await;
        let id = health.and_then(|body| body["cluster_id"].as_str().map(str::to_owned));
        (node.id.clone(), id.filter(|id| !id.is_empty()))
    });
    join_all(requests).await
}

/// The body of `sys/health`, whatever the status of the response.
pub async fn health(node: &Node) -> Option<serde_json::Value> {
    let client = Client::new(&node.endpoint).ok()?;
    let response = tokio::time::timeout(RESPONSE_WITHIN, client.call(Method::GET, "sys/health", None)).await;
    Some(response.ok()?.ok()?.body)
}

/// `vault`, `openbao` or `unknown`, from the body of `sys/health`.
pub fn product_of(health: &serde_json::Value) -> &'static str {
    Product::from_health(health).map_or("unknown", Product::name)
}

/// The ids must be identical: an id that differs in one character belongs to another cluster.
pub fn judge(disposable: Option<&str>, reported: &[(NodeId, Option<String>)]) -> Consent {
    judge_of(AttachSource::File, disposable, reported)
}

pub(super) fn judge_of(
    source: AttachSource,
    disposable: Option<&str>,
    reported: &[(NodeId, Option<String>)],
) -> Consent {
    let setting = |id: &str| format!("`{} {id}`", source.pick("disposable:", "--disposable"));
    let mend = |id: &str| format!("{} {}", source.pick("write", "use"), setting(id));
    let mut ids = reported.iter().filter_map(|(node, id)| Some((node, id.as_deref()?)));
    let Some(disposable) = disposable else {
        return Consent::NotDisposable(format!(
            "{}, so no node is disturbed; if this cluster may be harmed, {}",
            source.pick("the attach file marks no cluster as disposable", "--disposable is missing"),
            mend(ids.next().map_or("<cluster_id of sys/health>", |(_, id)| id))
        ));
    };
    let mut seen = false;
    for (node, id) in ids {
        if id != disposable {
            return Consent::Mismatch(format!(
                "{} {}, but {node} belongs to cluster {id}, so nothing is done; {} the right cluster, or, \
                 if this one may be harmed, {}",
                source.pick("the attach file says", "the run has"),
                setting(disposable),
                source.pick("attach to", "name"),
                mend(id)
            ));
        }
        seen = true;
    }
    if seen { Consent::Disposable } else { Consent::Silent }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(ids: &[Option<&str>]) -> Vec<(NodeId, Option<String>)> {
        let node = |(number, id): (usize, &Option<&str>)| {
            (NodeId::new(format!("n{}", number + 1)), id.map(str::to_owned))
        };
        ids.iter().enumerate().map(node).collect()
    }

    #[test]
    fn only_the_named_cluster_is_disposable() {
        assert_eq!(judge(Some("a"), &nodes(&[Some("a"), None, Some("a")])), Consent::Disposable);
        assert_eq!(judge(Some("a"), &nodes(&[None, None])), Consent::Silent);
    }

    #[test]
    fn one_node_of_another_cluster_is_enough_to_refuse() {
        let Consent::Mismatch(text) = judge(Some("a1"), &nodes(&[Some("a1"), Some("b2")])) else { panic!() };
        assert!(text.contains("`disposable: a1`") && text.contains("n2 belongs to cluster b2"), "{text}");
        assert!(text.contains("write `disposable: b2`"), "{text}");
        for nearly in ["A1", "a1 ", "a", ""] {
            assert!(matches!(judge(Some(nearly), &nodes(&[Some("a1")])), Consent::Mismatch(_)), "{nearly:?}");
        }
    }

    #[test]
    fn without_a_disposable_cluster_the_error_says_what_to_write() {
        let Consent::NotDisposable(text) = judge(None, &nodes(&[None, Some("b2")])) else { panic!() };
        assert!(text.contains("`disposable: b2`"), "{text}");
    }
}
