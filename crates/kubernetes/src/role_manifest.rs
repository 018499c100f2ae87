//! The rights of a run as YAML, for people and for `kubectl apply -f -`.

use crate::rbac_role::{ACCOUNT, ApiAction, OPERATOR, Scope, operator_rights, pod_rights};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use vaultquake_inspect::kubecheck::resources::name;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// What is missing if a scenario drains and no node is named.
pub const WITHOUT_DRAINS: &str =
    "The rights to drain are left out: add --drain NAME for each node that may be drained.";

/// Cluster-wide rules come last, under a line that says so.
pub fn manifest(scope: &Scope, actions: &BTreeSet<ApiAction>) -> Result<String> {
    check_names(scope)?;
    let pod = pod_rights(scope, actions);
    let operator = operator_rights(scope, actions);
    let namespace = scope.namespace;
    let to_operator = format!(
        "# For whoever starts the run. With --load-from here, bind the role {ACCOUNT} too.\n\
         #   kubectl --namespace {namespace} create rolebinding {OPERATOR} --role {OPERATOR} --user NAME\n"
    );
    let mut documents = vec![
        document("# For the runner pod.\n", json!(pod.account)),
        document("", json!(pod.role)),
        document("", json!(pod.binding)),
        document(&to_operator, json!(operator.role)),
    ];
    if let Some(((role, binding), of_operator)) = pod.cluster_wide.zip(operator.cluster_wide) {
        let to_operator = format!(
            "# For whoever starts the run. With --load-from here, bind the cluster role {} too.\n\
             #   kubectl create clusterrolebinding {own} --clusterrole {own} --user NAME\n",
            name(&role),
            own = name(&of_operator)
        );
        documents.extend([
            document("# Beyond the namespace: without the rest, no node can be drained.\n", json!(role)),
            document("", json!(binding)),
            document(&to_operator, json!(of_operator)),
        ]);
    }
    let lacks_drains = actions.contains(&ApiAction::Drain) && scope.nodes.is_empty();
    Ok(documents.join("---\n") + &if lacks_drains { format!("# {WITHOUT_DRAINS}\n") } else { String::new() })
}

/// They stand in comments and commands too.
fn check_names(scope: &Scope) -> Result<()> {
    let nodes = scope.nodes.iter().map(|node| ("--drain", node.as_str()));
    for (option, name) in
        [("--namespace", scope.namespace), ("--statefulset", scope.set)].into_iter().chain(nodes)
    {
        let is_in_word = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
        let is_allowed = |c: char| is_in_word(c) || c == '-' || (c == '.' && option != "--namespace");
        if !(name.starts_with(is_in_word) && name.ends_with(is_in_word) && name.chars().all(is_allowed)) {
            bail!(
                "{option}: `{}` is no name in Kubernetes; write one name of lower-case letters, digits and \
                 `-`",
                name.escape_debug()
            );
        }
    }
    Ok(())
}

fn document(comment: &str, object: Value) -> String {
    let mut text = comment.to_owned();
    // The order of keys that people know.
    for key in ["apiVersion", "kind", "metadata", "rules", "subjects", "roleRef"] {
        match &object[key] {
            Value::Null => {}
            Value::Array(items) => {
                text += &format!("{key}:\n");
                items.iter().for_each(|item| text += &format!("  - {}\n", flow(item)));
            }
            value => text += &format!("{key}: {}\n", flow(value)),
        }
    }
    text
}

/// On one line, as people write it.
fn flow(value: &Value) -> String {
    match value {
        Value::Object(map) => {
            let pairs: Vec<_> = map.iter().map(|(key, value)| format!("{key}: {}", flow(value))).collect();
            format!("{{ {} }}", pairs.join(", "))
        }
        Value::Array(items) => format!("[{}]", items.iter().map(flow).collect::<Vec<_>>().join(", ")),
        Value::String(text) if is_text_without_quotes(text) => text.clone(),
        other => other.to_string(),
    }
}

/// `kubectl` reads YAML 1.1, where `2024` is a number and `no` is false.
fn is_text_without_quotes(text: &str) -> bool {
    const OTHER_TYPES: [&str; 9] = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];
    text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-./".contains(c))
        && !OTHER_TYPES.contains(&text.to_ascii_lowercase().as_str())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rbac_role::IMAGE_TRIAL;
    use vaultquake_inspect::kubecheck::resources::{Resources, items, named};

    fn printed(namespace: &str, nodes: &[&str], actions: &[ApiAction]) -> Result<String> {
        let pods = ["vault-0".into(), "vault-1".into()];
        let nodes: Vec<_> = nodes.iter().map(|it| it.to_string()).collect();
        manifest(
            &Scope { namespace, set: "vault", pods: &pods, nodes: &nodes },
            &actions.iter().copied().collect(),
        )
    }

    /// The objects that the role may do this to.
    fn objects_of(text: &str, role: &str, verb: &str, resource: &str) -> Vec<String> {
        let read = Resources::parse(text).unwrap();
        let rules = items(&named(&read.roles, role).unwrap().rules).iter();
        let fitting =
            rules.filter(|it| it.verbs.contains(&verb.into()) && items(&it.resources) == [resource]);
        fitting.flat_map(|rule| rule.resource_names.clone().unwrap_or(vec!["*".into()])).collect()
    }

    #[test]
    fn the_pod_and_the_operator_get_the_pods_that_they_need() {
        let text =
            printed("vault", &["node-1"], &[ApiAction::Upgrade, ApiAction::Share(2), ApiAction::Drain])
                .unwrap();
        assert_eq!(objects_of(&text, ACCOUNT, "delete", "pods"), ["vault-0", "vault-1"]);
        let ours = ["vaultquake-runner", "vaultquake-runner-2", IMAGE_TRIAL];
        assert_eq!(objects_of(&text, OPERATOR, "delete", "pods"), ours);
        assert_eq!(objects_of(&text, OPERATOR, "create", "pods"), ["*"]);
        let wide = Resources::parse(&text).unwrap().cluster_roles;
        assert_eq!(
            wide.iter().map(name).collect::<Vec<_>>(),
            ["vaultquake-vault", "vaultquake-operator.vault"]
        );
        assert!(wide.iter().all(|role| items(&items(&role.rules)[0].resource_names) == ["node-1"]));
        let before = text.split("# Beyond the namespace").next().unwrap();
        assert!(
            !before.contains("ClusterRole") && !text.contains("secrets") && !text.contains(WITHOUT_DRAINS),
            "{text}"
        );
    }

    #[test]
    fn a_pod_that_only_looks_may_change_nothing() {
        let text = printed("vault", &[], &[ApiAction::Look, ApiAction::Share(1)]).unwrap();
        let of_pod = text.split("# For whoever").next().unwrap();
        assert!(!["create", "delete", "patch", "update"].iter().any(|verb| of_pod.contains(verb)), "{text}");
    }

    #[test]
    fn a_drain_without_nodes_gets_no_rights_and_a_remark() {
        let text = printed("vault", &[], &[ApiAction::Look, ApiAction::Drain]).unwrap();
        assert!(text.contains(WITHOUT_DRAINS) && !text.contains("ClusterRole"), "{text}");
    }

    #[test]
    fn names_stay_text() {
        for name in ["2024", "1e3", "0x10", "no", "null"] {
            let text = printed(name, &["10.0"], &[ApiAction::Look, ApiAction::Drain]).unwrap();
            assert!(
                text.contains(&format!("namespace: \"{name}\"")) && text.contains("[\"10.0\"]"),
                "{text}"
            );
        }
        assert!(
            printed("a\nkind: x", &[], &[])
                .unwrap_err()
                .to_string()
                .starts_with("--namespace: `a\\nkind: x`")
        );
        assert!(printed("a", &["node-1,node-2"], &[]).unwrap_err().to_string().starts_with("--drain:"));
    }
}
