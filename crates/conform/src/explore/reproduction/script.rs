//! A case as a Bash script that needs only the server, `curl` and `jq`, and `openssl` for certificates.

use super::narrative::{name, number, observation};
use crate::explore::case::{Case, Condition, Relation};
use crate::explore::cluster::{SHORT_LOG, Topology};
use crate::explore::player::{Responses, escape};
use crate::explore::request::{Action, Event, Reference, Request, Role, Step, plain};
use crate::explore::vocabulary::VOCABULARY;
use serde_json::{Value, json};
use vaultquake_model::Server;

pub fn script(case: &Case, evidence: &Responses, server: &Server) -> String {
    let mut text = format!(
        "#!/usr/bin/env bash\n# {}\n# On {}: {}\n#\n# Usage: bash reproduce.sh PATH_OF_VAULT_OR_BAO\n# \
         Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on \
         an error.\n\n",
        case.id(),
        name(server),
        observation(case, evidence).replace(char::is_control, " "),
    );
    for (step, number) in case.steps.iter().zip(1..) {
        let command = match &step.action {
            Action::Send(request) => command(case, request),
            Action::Wait(time) => format!("sleep {}", time.as_secs_f64()),
            Action::Event(event) => format!("event {}", function(*event)),
        };
        text += &format!("step_{number}() {{ {command}; }}\n");
    }
    let mut conditions: Vec<_> = case.conditions.iter().map(|condition| filter(case, condition)).collect();
    conditions.dedup();
    let topology = case.topology();
    text += &format!(
        "finding={}\nsteps={} nodes={} race={} trailing_logs={} tls={}\n\n",
        quoted(&conditions.join("\n    and ")),
        case.steps.len(),
        topology.nodes(),
        case.race.map_or(0, |step| number(case, step)),
        if topology == Topology::ShortLog { SHORT_LOG } else { 10_000 },
        u8::from(case.steps.iter().filter_map(Step::request).any(|request| request.certificate.is_some())),
    );
    text + include_str!("cluster.sh")
}

fn function(event: Event) -> &'static str {
    match event {
        Event::Restart => "restart",
        Event::Failover => "failover",
        Event::Snapshot => "snapshot",
        Event::Restore => "restore",
        Event::StandbyStops => "standby_stops",
        Event::StandbyReturns => "standby_returns",
    }
}

fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// `<<3.data.id>>`, which the script replaces by that field of the third response.
fn placeholder(case: &Case, reference: &Reference) -> String {
    format!("<<{}.{}>>", number(case, reference.step), reference.keys.join("."))
}

fn command(case: &Case, request: &Request) -> String {
    let (path, body) =
        request.resolve(&|reference| Some(placeholder(case, reference).into()), escape).unwrap_or_default();
    let node = if request.node == Role::Leader { "leader" } else { "standby" };
    let words = [
        request.token.as_ref().map(|token| format!("token={}", quoted(&placeholder(case, token)))),
        request.certificate.as_ref().map(|data| format!("certificate={}", number(case, data.step))),
        request.namespace.map(|namespace| format!("namespace={namespace}")),
        request.wrap_seconds.map(|seconds| format!("wrap={seconds}")),
        Some(format!("request {node} {} {}", request.operation.method.name(), quoted(&path))),
        body.map(|body| quoted(&plain(&body))),
        VOCABULARY.works_in_background(request).then(|| "&& sleep 0.3".to_owned()),
    ];
    words.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

/// The condition in the language of `jq`.
fn filter(case: &Case, condition: &Condition) -> String {
    let at =
        |reference: &Reference| format!("at({}; {})", number(case, reference.step), json!(reference.keys));
    let right = condition
        .right
        .resolve(&|reference| Some(placeholder(case, reference).into()))
        .unwrap_or(Value::Null);
    let right = condition.right.references().into_iter().fold(right.to_string(), |text, reference| {
        text.replace(&json!(placeholder(case, reference)).to_string(), &at(reference))
    });
    let function = match condition.relation {
        Relation::Equals => "same",
        Relation::Differs => "differ",
        Relation::Exceeds => "exceeds",
        Relation::Contains => "includes",
        Relation::Lacks => "lacks",
    };
    format!("{function}({}; {right})", at(&condition.left))
}
