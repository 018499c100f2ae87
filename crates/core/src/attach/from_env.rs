//! A cluster described by environment variables instead of an attach file. It is measured and never
//! disturbed, because no variable names it as disposable.

use super::balancer::balancer;
use super::connection::{Connection, Options, variable_of_this_process};
use super::discover::{DiscoveredNode, discover};
use crate::error::CommandError;
use vaultquake_model::{AttachFile, AttachNode, AttachService, HeaderText, NodeId, Route};

/// Queries the cluster for its nodes. `notify` reports which variables are used.
pub fn from_environment(notify: &mut dyn FnMut(&str)) -> Result<AttachFile, CommandError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime =
        runtime.map_err(|error| CommandError::setup(format!("cannot start the runtime: {error}")))?;
    runtime.block_on(described(&variable_of_this_process, notify))
}

async fn described(
    variable: &dyn Fn(&str) -> Option<String>,
    notify: &mut dyn FnMut(&str),
) -> Result<AttachFile, CommandError> {
    let mut connection = Connection::resolve(&Options::without("--cluster"), variable, notify)?;
    let token = connection.require_token(variable, notify)?;
    let found = discover(&connection).await?;
    if let Some(reason) = found.incomplete {
        notify(&format!("nodes may be missing: {reason}"));
    }
    let (mut nodes, away): (Vec<DiscoveredNode>, Vec<DiscoveredNode>) =
        found.nodes.into_iter().partition(|node| node.answers);
    for node in away {
        notify(&format!("left out: {}", node.remarks.join(", ")));
    }
    // Behind a load balancer or a forwarded port, only the given address responds.
    if nodes.is_empty() {
        notify("only the given address is used, because no address that the cluster lists answers");
        let api_addr = connection.endpoint.url.clone();
        nodes.push(DiscoveredNode { id: "n1".to_owned(), api_addr, remarks: Vec::new(), answers: true });
    }
    let service = balancer(&connection, &nodes).map(|api_addr| {
        notify(&format!("{api_addr} is no node's own address, so it is measured as a load balancer too"));
        AttachService { id: Route::BALANCER.to_owned(), api_addr }
    });
    let file = connection.into_attach_file(nodes.into_iter().map(measured).collect());
    Ok(AttachFile { services: service.into_iter().collect(), token: Some(HeaderText(token)), ..file })
}

fn measured(found: DiscoveredNode) -> AttachNode {
    AttachNode { id: NodeId(found.id), api_addr: found.api_addr, ..AttachNode::default() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use vaultquake_client::testing::Scripted;

    async fn with(variables: &[(&str, &str)]) -> (Result<AttachFile, String>, Vec<String>) {
        let variable = |name: &str| {
            let found = variables.iter().find(|(known, _)| *known == name);
            found.map(|(_, value)| (*value).to_owned())
        };
        let mut notices = Vec::new();
        let file = described(&variable, &mut |text| notices.push(text.to_owned())).await;
        (file.map_err(|error| error.why), notices)
    }

    #[tokio::test]
    async fn the_variables_describe_a_cluster_that_is_never_disturbed() {
        let server = Scripted::start(|what, _| match what {
            "GET sys/storage/raft/configuration" => Some((403, json!({}))),
            _ => Some((200, json!({ "sealed": false, "initialized": true, "is_self": true }))),
        })
        .await;
        let url = server.endpoint.url.as_str();
        let (file, notices) = with(&[
            ("VAULT_ADDR", "http://127.0.0.1:1"),
            ("BAO_ADDR", url),
            ("VAULT_TOKEN", "hunter2"),
            ("VAULT_NAMESPACE", "team-a"),
        ])
        .await;
        let file = file.unwrap();
        assert_eq!((file.nodes.len(), file.nodes[0].api_addr.as_str()), (1, url));
        assert_eq!((file.disposable, file.namespace.as_deref()), (None, Some("team-a")));
        assert_eq!(file.token, Some(HeaderText("hunter2".to_owned())));
        assert_eq!(notices[0], "BAO_ADDR is used, because --cluster is not given");
        assert!(notices.iter().any(|text| text.starts_with("VAULT_TOKEN is used")), "{notices:?}");
        assert!(!notices.concat().contains("hunter2"), "{notices:?}");
    }

    #[tokio::test]
    async fn an_address_in_front_of_the_leader_is_a_service() {
        let leading_at = |address: String| {
            Scripted::start(move |_, _| {
                Some((200, json!({ "sealed": false, "is_self": true, "leader_address": address })))
            })
        };
        let node = leading_at(String::new()).await;
        let node_url = node.endpoint.url.as_str();
        for (leader, is_reachable) in [(node_url, true), ("http://127.0.0.1:1", false)] {
            let front = leading_at(leader.to_owned()).await;
            let front = front.endpoint.url.as_str();
            let file = with(&[("VAULT_ADDR", front), ("VAULT_TOKEN", "hunter2")]).await.0.unwrap();
            let nodes: Vec<_> = file.nodes.iter().map(|node| node.api_addr.as_str()).collect();
            let services: Vec<_> = file.services.iter().map(|service| service.api_addr.as_str()).collect();
            assert_eq!(
                (nodes, services),
                if is_reachable { (vec![node_url], vec![front]) } else { (vec![front], vec![]) }
            );
        }
    }

    #[tokio::test]
    async fn what_is_missing_is_named_and_no_value_is_quoted() {
        for (variables, reason) in [
            (&[][..], "add --cluster FILE, or set VAULT_ADDR and VAULT_TOKEN"),
            (&[("VAULT_ADDR", "http://me:hunter2@127.0.0.1:1")][..], "VAULT_ADDR is not the address"),
            (&[("VAULT_ADDR", "unix:///run/hunter2")][..], "Unix sockets are not supported"),
            (&[("VAULT_ADDR", "http://127.0.0.1:1")][..], "there is no token: set VAULT_TOKEN"),
        ] {
            let (file, _) = with(variables).await;
            let message = file.unwrap_err();
            assert!(message.contains(reason) && !message.contains("hunter2"), "{message}");
        }
    }
}
