//! Actions of an operator: requests, commands, snapshots and policies in the timeline. They are no faults:
//! nothing has to heal, and the service must go on.

use crate::names::names;
use crate::{NodeId, Program, Span};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::fmt;

/// The name of the row about the actions of the timeline.
pub const ACTIONS_ROW: &str = "actions";

/// One action of the timeline.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Action {
    /// Counted from the end of the steady phase. The action starts later if the one before it is not over.
    pub at: Span,
    pub deed: ActionKind,
    pub node: NodeSelector,
    pub actor: Actor,
    /// The expected status of the response; `None` for any success.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// The action is repeated for this long until it succeeds. For settings: how long a node may take to
    /// learn of a change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub within: Option<Span>,
    /// How long a request may take. A command has its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeout: Option<Span>,
    /// For how long after the action requests may fail and the leader may change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disrupts: Option<Span>,
}

/// What an action does. In paths, names, data and rules, `{mount}`, `{prefix}` and `{tenant}` are replaced.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ActionKind {
    Read {
        path: String,
    },
    List {
        path: String,
    },
    Write {
        path: String,
        data: Value,
    },
    Delete {
        path: String,
    },
    /// Runs a command with the address of the node and the token of the actor.
    Run(Program),
    /// Takes a snapshot of the cluster and keeps it under this name.
    Snapshot {
        name: String,
    },
    /// Restores the snapshot with this name into the running cluster.
    Restore {
        name: String,
    },
    /// Creates or replaces a policy.
    Policy {
        name: String,
        rules: String,
    },
    /// Changes, reads or removes every setting that the program knows.
    Settings(SettingsStep),
}

/// Whose token a request carries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Actor {
    #[default]
    Tenant,
    Operator,
}

impl Actor {
    names!(Tenant = "tenant", Operator = "operator");
}

/// Who is queried. A role is resolved to a node at the moment of the request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum NodeSelector {
    Leader,
    /// One node that is not the leader.
    Follower,
    /// Every node. Only expectations query all of them.
    Each,
    Node(NodeId),
}

impl From<String> for NodeSelector {
    fn from(text: String) -> Self {
        match text.as_str() {
            "leader" => NodeSelector::Leader,
            "follower" => NodeSelector::Follower,
            "each" => NodeSelector::Each,
            _ => NodeSelector::Node(NodeId::new(text)),
        }
    }
}

impl From<NodeSelector> for String {
    fn from(whom: NodeSelector) -> Self {
        whom.to_string()
    }
}

impl fmt::Display for NodeSelector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            NodeSelector::Leader => "leader",
            NodeSelector::Follower => "follower",
            NodeSelector::Each => "each",
            NodeSelector::Node(id) => id.as_str(),
        })
    }
}

impl Action {
    /// The command that it runs, if it runs one.
    pub fn program(&self) -> Option<&Program> {
        match &self.deed {
            ActionKind::Run(program) => Some(program),
            _ => None,
        }
    }

    /// The earliest moment at which a failed action is given up, from the start of the timeline.
    pub fn over(&self) -> Span {
        Span(self.at.0 + self.within.unwrap_or_default().0)
    }

    /// For example `write sys/mounts/old`. Contains no data, because it may be secret.
    pub fn words(&self) -> String {
        match &self.deed {
            ActionKind::Read { path } => format!("read {path}"),
            ActionKind::List { path } => format!("list {path}"),
            ActionKind::Write { path, .. } => format!("write {path}"),
            ActionKind::Delete { path } => format!("delete {path}"),
            ActionKind::Run(program) => format!("run {}", program.command.join(" ")),
            ActionKind::Snapshot { name } => format!("snapshot {name}"),
            ActionKind::Restore { name } => format!("restore {name}"),
            ActionKind::Policy { name, .. } => format!("policy {name}"),
            ActionKind::Settings(step) => format!("{} settings", step.name()),
        }
    }

    /// Whether the action ended as the scenario says.
    pub fn is_met_by(&self, ended: &ActionEnded) -> bool {
        match (&self.deed, self.status) {
            (ActionKind::Run(_), _) => ended.exit_code == Some(0),
            _ if ended.unanswered.is_some() => false,
            (_, Some(status)) => ended.status == Some(status),
            (_, None) => ended.status.is_some_and(is_success),
        }
    }
}

pub(crate) fn is_success(status: u16) -> bool {
    (200..300).contains(&status)
}

/// Whether a request that should have been refused has succeeded, or has got past the policies.
pub fn is_forbidden_access(expected: Option<u16>, status: Option<u16>) -> bool {
    matches!((expected, status), (Some(400..500), Some(200..300)) | (Some(401 | 403), Some(404 | 405)))
}

/// How an action ended. Of several attempts, this is the last one. It contains no body of a response.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ActionEnded {
    /// The name of the action in this run: `a1`, `a2`, …
    pub action: String,
    /// `None` if no node could be queried.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeId>,
    pub attempts: u32,
    /// When the last attempt began.
    pub sent_ms: f64,
    /// From the first attempt to the end of the last one.
    pub took_ms: f64,
    /// The status of the response. For a command, the status that its output names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// For a command that ended by itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exit_code: Option<i32>,
    /// The error texts of the server, or the last lines of a command that failed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub said: Vec<String>,
    /// The warnings of the server.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// Why a request got no response. Beside a status: why the response is incomplete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unanswered: Option<String>,
    /// Why nothing was sent, for example because no node led.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unsent: Option<String>,
}

impl ActionEnded {
    /// What came, in words: `status 404 (no handler for route)`.
    pub fn words(&self) -> String {
        let text = if self.said.is_empty() { String::new() } else { format!(" ({})", self.said.join("; ")) };
        match (&self.unsent, &self.unanswered, self.exit_code, self.status) {
            (Some(reason), ..) => format!("it was not sent: {reason}"),
            (_, Some(reason), _, Some(status)) => format!("status {status}, but {reason}"),
            (_, Some(reason), ..) => format!("no answer: {reason}"),
            (_, _, Some(code), _) => format!("exit code {code}{text}"),
            (.., Some(status)) => format!("status {status}{text}"),
            _ => format!("it did not end by itself{text}"),
        }
    }
}

/// What the action `settings` does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SettingsStep {
    /// Writes every setting, reads it on every node, changes it, and reads it again.
    Change,
    /// Reads every setting on every node.
    Check,
    /// Removes every setting and reads it on every node.
    Remove,
}

impl SettingsStep {
    names!(Change = "change", Check = "check", Remove = "remove");
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(status: Option<u16>) -> Action {
        let deed = ActionKind::Read { path: "old/a".into() };
        Action {
            at: Span::default(),
            deed,
            node: NodeSelector::Leader,
            actor: Actor::Tenant,
            status,
            within: None,
            timeout: None,
            disrupts: None,
        }
    }

    #[test]
    fn an_action_succeeds_with_any_success_or_with_the_status_that_it_names() {
        let answered = |status| ActionEnded { status: Some(status), ..ActionEnded::default() };
        assert!(read(None).is_met_by(&answered(204)) && !read(None).is_met_by(&answered(404)));
        assert!(read(Some(404)).is_met_by(&answered(404)) && !read(Some(404)).is_met_by(&answered(200)));
        assert!(!read(None).is_met_by(&ActionEnded::default()));
    }

    #[test]
    fn an_action_is_saved_and_read_again() {
        for whom in [NodeSelector::Leader, NodeSelector::Follower, NodeSelector::Node(NodeId::new("n2"))] {
            let deed = ActionKind::Write { path: "old/a".into(), data: serde_json::json!({ "ttl": 60 }) };
            let action = Action { node: whom, deed, within: Some(Span::from_secs(5)), ..read(Some(204)) };
            let text = serde_json::to_string(&action).unwrap();
            assert_eq!(serde_json::from_str::<Action>(&text).unwrap(), action, "{text}");
        }
    }
}
