//! What actions may do on an attached cluster: change only names that begin with the run's own prefix. What
//! they can create there is listed before the run, so that it is removed afterwards.

use super::Names;
use serde_json::Value;
use vaultquake_cluster::bootstrap::CreatedResource;
use vaultquake_model::{
    Action, ActionKind, Actor, Assertion, Bearer, NodeSelector, RequestSpec, Scenario, SetupWrite, Span,
};

/// Why an attached cluster cannot run these actions and expectations; `None` if it can.
pub fn refusal(scenario: &Scenario, names: &Names) -> Option<String> {
    let of_actions = scenario.actions.iter().filter_map(|action| {
        refused(action, names).map(|reason| format!("`{}` is refused: {reason}", action.words()))
    });
    let paths = scenario.own_expectations.iter().map(|Assertion { path, .. }| path);
    let of_expectations = paths
        .filter(|path| !may_read(&names.fill(path), names))
        .map(|path| format!("`read {path}` is refused: {ONLY_OURS}"));
    // A command may do whatever its token allows, and these actions change what that is.
    let grants = |action: &Action| match &action.deed {
        ActionKind::Policy { .. } => true,
        ActionKind::Write { path, .. } => path.starts_with("sys/polic") || path.starts_with("auth/"),
        _ => false,
    };
    let command = scenario.actions.iter().find(|action| action.program().is_some());
    let of_commands = if scenario.actions.iter().any(grants) {
        command
            .map(|run| format!("`{}` is refused: another action changes what its token may do", run.words()))
    } else {
        None
    };
    of_actions.chain(of_expectations).chain(of_commands).next()
}

const ONLY_OURS: &str = "on an attached cluster, actions reach only the names of the run; let the path \
                         begin with `{mount}`, or the name with `{prefix}`";

fn refused(action: &Action, names: &Names) -> Option<&'static str> {
    let fits = match &action.deed {
        ActionKind::Restore { .. } => {
            return Some("a restore would replace the data of everybody who uses the attached cluster");
        }
        ActionKind::Run(_) if action.actor == Actor::Operator => {
            return Some(
                "nothing limits what a command does with the operator's token on an attached cluster",
            );
        }
        ActionKind::Settings(_) => {
            return Some("it would change the settings of everybody who uses the attached cluster");
        }
        ActionKind::Run(_) | ActionKind::Snapshot { .. } => true,
        ActionKind::Read { path } | ActionKind::List { path } => may_read(&names.fill(path), names),
        ActionKind::Write { path, data } if names.fill(path) == REMOUNT => {
            ends_of(&names.fill_in(data)).is_some_and(|ends| ends.iter().all(|end| is_ours(end, names)))
        }
        ActionKind::Write { path, .. } | ActionKind::Delete { path } => is_ours(&names.fill(path), names),
        ActionKind::Policy { name, .. } => names.fill(name).starts_with(&names.prefix),
    };
    if fits { None } else { Some(ONLY_OURS) }
}

/// The setup of a request, which has the limits of actions.
pub fn setup_actions(request: &RequestSpec) -> Vec<Action> {
    let action = |setup: &SetupWrite| Action {
        at: Span::default(),
        deed: ActionKind::Write { path: setup.write.clone(), data: setup.data.clone() },
        node: NodeSelector::Leader,
        actor: Actor::Operator,
        status: None,
        within: None,
        timeout: None,
        disrupts: None,
    };
    request.setup.iter().map(action).collect()
}

/// Why an attached cluster cannot get this request as load; `None` if it can.
pub fn request_refusal(request: &RequestSpec, names: &Names) -> Option<String> {
    let path = names.fill(&request.path);
    let is_allowed = match path.as_str() {
        "auth/token/lookup-self" => true,
        "auth/token/renew-self" => request.bearer == Bearer::Tenant,
        _ if request.method.reads() => may_read(&path, names),
        // Names with a placeholder cannot be listed before the run, so they would not be removed after it.
        _ => is_ours(&path, names) && !path.starts_with("sys/"),
    };
    let refused_setup = setup_actions(request).into_iter().find(|action| refused(action, names).is_some());
    let description =
        if is_allowed { None } else { Some(format!("{} {}", request.method.name(), request.path)) };
    description.or(refused_setup.map(|action| action.words())).map(|description| {
        format!(
            "`{description}` is refused: on an attached cluster, the load reaches only the mounts of the run; let \
             the path begin with `{{mount}}`, or with `{{prefix}}` and the name of a mount that `setup` \
             creates"
        )
    })
}

const REMOUNT: &str = "sys/remount";
/// Where names of mounts and policies follow.
const NAMED: [&str; 5] = ["sys/mounts/", "sys/auth/", "sys/policies/acl/", "sys/policy/", "auth/"];

/// Whether the path is that of a mount or a policy with the run's own prefix, or below such a mount.
fn is_ours(path: &str, names: &Names) -> bool {
    let name = NAMED.iter().find_map(|before| path.strip_prefix(*before)).unwrap_or(path);
    !names.prefix.is_empty() && name.starts_with(&names.prefix)
}

/// Reading below `sys/` changes nothing.
fn may_read(path: &str, names: &Names) -> bool {
    path.starts_with("sys/") || is_ours(path, names)
}

/// The two paths of a move.
fn ends_of(data: &Value) -> Option<[&str; 2]> {
    Some([data["from"].as_str()?, data["to"].as_str()?])
}

/// Everything that the actions can create on an attached cluster.
pub fn creations(actions: &[Action], names: &Names) -> Vec<CreatedResource> {
    let mut made = Vec::new();
    for action in actions {
        match &action.deed {
            ActionKind::Policy { name, .. } => made.push(policy(&names.fill(name))),
            ActionKind::Write { path, data } => {
                let path = names.fill(path);
                let data = names.fill_in(data);
                if path == REMOUNT {
                    made.extend(ends_of(&data).into_iter().flatten().map(mount));
                }
                made.extend(created_at(&path));
            }
            _ => {}
        }
    }
    made
}

fn mount(path: &str) -> CreatedResource {
    let path = path.trim_end_matches('/');
    match path.strip_prefix("auth/") {
        Some(path) => CreatedResource::Auth { path: path.to_owned() },
        None => CreatedResource::Mount { path: path.to_owned() },
    }
}

/// Servers store the names of policies in lower case.
fn policy(name: &str) -> CreatedResource {
    CreatedResource::Policy { name: name.to_lowercase() }
}

fn created_at(path: &str) -> Option<CreatedResource> {
    let (before, name) = NAMED.iter().find_map(|before| Some((*before, path.strip_prefix(*before)?)))?;
    let name = name.trim_end_matches('/').to_owned();
    match before {
        // What follows is a setting of the mount.
        _ if name.ends_with("/tune") => None,
        "sys/mounts/" => Some(CreatedResource::Mount { path: name }),
        "sys/auth/" => Some(CreatedResource::Auth { path: name }),
        "sys/policies/acl/" | "sys/policy/" => Some(policy(&name)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use vaultquake_model::{Method, SettingsStep};

    fn names() -> Names {
        let prefix = "vq-0a1b2c-".to_owned();
        Names { mount: format!("{prefix}secret"), prefix, tenant: None }
    }

    fn action(deed: ActionKind) -> Action {
        let at = Span::default();
        let node = NodeSelector::Leader;
        let actor = Actor::Operator;
        Action { at, deed, node, actor, status: None, within: None, timeout: None, disrupts: None }
    }

    fn write(path: &str, data: Value) -> Action {
        action(ActionKind::Write { path: path.into(), data })
    }

    #[test]
    fn only_names_of_the_run_are_changed_on_an_attached_cluster() {
        let moved = |to: &str| write("sys/remount", json!({ "from": "{prefix}old", "to": to }));
        for action in [
            write("sys/mounts/{prefix}old", json!({ "type": "kv" })),
            write("{mount}/data/a", json!({})),
            write("auth/{prefix}approle/role/x", json!({})),
            moved("{prefix}new"),
            action(ActionKind::Read { path: "sys/mounts".into() }),
            action(ActionKind::Policy { name: "{prefix}readers".into(), rules: String::new() }),
        ] {
            assert_eq!(refused(&action, &names()), None, "{action:?}");
        }
        for action in [
            write("sys/mounts/old", json!({ "type": "kv" })),
            write("sys/config/cors", json!({})),
            write("secret/data/a", json!({})),
            moved("new"),
            action(ActionKind::Delete { path: "sys/auth/approle".into() }),
            action(ActionKind::Read { path: "database/creds/x".into() }),
            action(ActionKind::Policy { name: "readers".into(), rules: String::new() }),
            action(ActionKind::Restore { name: "before".into() }),
            action(ActionKind::Settings(SettingsStep::Check)),
        ] {
            assert!(refused(&action, &names()).is_some(), "{action:?}");
        }
    }

    #[test]
    fn a_load_stays_inside_the_mounts_of_the_run() {
        let is_refused = |method, path: &str, setup: &str| {
            let setup = vec![SetupWrite { write: setup.into(), data: json!({}) }];
            let path = path.into();
            let bearer = Bearer::Operator;
            let request = RequestSpec { method, path, bearer, setup, ..RequestSpec::default() };
            request_refusal(&request, &names()).is_some()
        };
        let own = "sys/mounts/{prefix}totp";
        assert!(!is_refused(Method::Post, "{prefix}totp/keys/{n}", own));
        assert!(!is_refused(Method::Get, "sys/mounts", own));
        assert!(is_refused(Method::Get, "{mount}/data/a", "sys/mounts/totp"));
        assert!(is_refused(Method::Get, "database/creds/app", own));
        for path in ["secret/data/a", "sys/mounts/{prefix}{n}", "auth/token/create", "auth/token/renew-self"]
        {
            assert!(is_refused(Method::Post, path, own), "{path}");
        }
    }

    #[test]
    fn everything_that_can_be_created_is_listed() {
        let actions = [
            write("sys/mounts/{prefix}old", json!({ "type": "kv" })),
            write("sys/mounts/{mount}/tune", json!({})),
            write("sys/remount", json!({ "from": "{prefix}old/", "to": "{prefix}new" })),
        ];
        let made = creations(&actions, &names());
        let paths: Vec<_> = made.iter().map(CreatedResource::name).collect();
        assert_eq!(paths, ["vq-0a1b2c-old", "vq-0a1b2c-old", "vq-0a1b2c-new"]);
    }
}
