//! Plain words for ids, verdicts, faults and products. Nothing is judged here.

use vaultquake_model::{
    ACTIONS_ROW, Criterion, FaultKind, FaultRow, RunResult, Server, Servers, Target, Verdict,
};

pub const DOES_NOT_APPLY: &str = "does not apply";

/// It fits the column of verdicts.
pub fn invariant_verdict(row: &vaultquake_model::InvariantRow) -> &'static str {
    if row.does_not_apply() { "not needed" } else { row.verdict.name() }
}

/// The heading for an objective or invariant, or the id itself if it is unknown.
pub fn title(id: &str) -> &str {
    match Criterion::find(id) {
        Some(criterion) => criterion.title,
        None if id == ACTIONS_ROW => "Every action succeeds",
        None if id == vaultquake_model::ALERTED_ROW => "Outages and lost nodes raise an alert",
        None => id,
    }
}

/// How the metric is measured, or what the invariant says. Empty for an unknown id.
pub fn meaning(id: &str) -> &'static str {
    Criterion::find(id).map_or("", |criterion| criterion.meaning)
}

/// `PASS`, `FAIL`, `INCONCLUSIVE`.
pub fn verdict_word(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Pass => "PASS",
        Verdict::Fail => "FAIL",
        Verdict::Inconclusive => "INCONCLUSIVE",
    }
}

/// Explains the verdict to people who see it for the first time.
pub fn verdict_meaning(result: &RunResult) -> &'static str {
    match result.verdict {
        Verdict::Pass if result.invariants.iter().any(|row| row.gating && !row.violations.is_empty()) => {
            "Only known or accepted findings, or those shown on purpose, break a promise that this scenario tests."
        }
        Verdict::Pass => "All promises that this scenario tests hold.",
        Verdict::Fail => "At least one promise is broken.",
        Verdict::Inconclusive => "The run cannot show whether the promises hold. This is not a pass.",
    }
}

/// `OpenBao 2.7.2`.
pub fn server_name(server: &Server) -> String {
    let product = match server.product.as_str() {
        "openbao" => "OpenBao",
        "vault" => "HashiCorp Vault",
        other => other,
    };
    if server.version.is_empty() { product.to_owned() } else { format!("{product} {}", server.version) }
}

/// `OpenBao 2.7.1, upgraded to 2.7.2`.
pub fn servers_name(servers: &Servers) -> String {
    match servers.all() {
        [from, to] if from.product == to.product => {
            format!("{}, upgraded to {}", server_name(from), to.version)
        }
        all => all.iter().map(server_name).collect::<Vec<_>>().join(", then "),
    }
}

/// A fault in a phrase: `leader n2 killed`, `token left to expire`.
pub fn fault_phrase(fault: &FaultRow) -> String {
    let nodes = fault.nodes.iter().map(|node| node.as_str()).collect::<Vec<_>>().join(", ");
    let whom = match &fault.target {
        Target::Credential(_) => fault.target.to_string(),
        target if target.is_external_service() => target.to_string(),
        Target::Node(id) => format!("node {id}"),
        Target::Several(targets) => {
            let one = |(index, target): (usize, &Target)| match (target, fault.nodes.get(index)) {
                (Target::Node(id), _) => format!("node {id}"),
                (role, Some(node)) => format!("{role} {node}"),
                (role, None) => role.to_string(),
            };
            targets.iter().enumerate().map(one).collect::<Vec<_>>().join(" and ")
        }
        Target::Each if !nodes.is_empty() => format!("node {nodes}"),
        Target::All => "all nodes".to_owned(),
        Target::Named => nodes,
        Target::Minority if nodes.is_empty() => "a minority".to_owned(),
        Target::Minority => format!("a minority ({nodes})"),
        Target::Majority if nodes.is_empty() => "a majority".to_owned(),
        Target::Majority => format!("a majority ({nodes})"),
        target if nodes.is_empty() => target.to_string(),
        target => format!("{target} {nodes}"),
    };
    let done = fault.kind.done();
    match (fault.kind, &fault.network, &fault.strain) {
        (FaultKind::Degrade, None, Some(asked)) => format!("{whom} slowed ({asked})"),
        (FaultKind::Isolate, Some(network), _)
            if fault.target != Target::Storage && network.asked.contains("storage") =>
        {
            format!("{whom} cut off from the storage")
        }
        (FaultKind::Degrade, Some(network), _) => format!("{whom} {done} ({})", network.asked),
        (
            FaultKind::SlowDisk | FaultKind::LimitCpu | FaultKind::LimitMemory | FaultKind::Clock,
            _,
            Some(asked),
        ) => {
            format!("{whom} {done} ({asked})")
        }
        _ if fault.stays_down() => format!("{whom} {done} for good"),
        _ => format!("{whom} {done}"),
    }
}

/// For example: the fault `kill n1` had no effect.
pub fn fault_without_effect(fault: &FaultRow) -> String {
    format!("the fault `{}` had no effect", fault_label(fault))
}

fn whom(fault: &FaultRow) -> String {
    let nodes = fault.nodes.iter().map(|node| node.as_str()).collect::<Vec<_>>().join(", ");
    if nodes.is_empty() { fault.target.to_string() } else { nodes }
}

/// The label for a fault in a chart: `kill n2`.
pub fn fault_label(fault: &FaultRow) -> String {
    format!("{} {}", fault.kind, whom(fault))
}

/// Changes the first letter to upper case, for the start of a sentence.
pub fn capitalised(text: &str) -> String {
    let mut letters = text.chars();
    match letters.next() {
        Some(first) => first.to_uppercase().chain(letters).collect(),
        None => String::new(),
    }
}

/// The workload in the `operation` of a row. The load's own name may follow it.
pub fn workload_of(operation: &str) -> &str {
    operation.split_once(' ').map_or(operation, |(workload, _)| workload)
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::NodeId;

    #[test]
    fn several_targets_are_named_with_their_nodes() {
        let phrase = |target: &str, nodes: &[&str]| {
            fault_phrase(&FaultRow {
                id: "f1".into(),
                kind: FaultKind::Kill,
                target: Target::from(target),
                nodes: nodes.iter().map(|node| NodeId::new(*node)).collect(),
                requested_ms: 0.0,
                applied_ms: None,
                evidence: String::new(),
                healed_ms: None,
                heal_evidence: String::new(),
                strain: None,
                network: None,
                links: Vec::new(),
            })
        };
        assert_eq!(phrase("leader+follower", &["n2", "n1"]), "leader n2 and follower n1 killed");
        assert_eq!(phrase("n1+n3", &["n1", "n3"]), "node n1 and node n3 killed");
        assert_eq!(phrase("leader+follower", &[]), "leader and follower killed");
    }

    #[test]
    fn an_unknown_id_is_its_own_title() {
        assert_eq!(title("session"), "Clients never read older data");
        assert_eq!((title("brand.new"), meaning("brand.new")), ("brand.new", ""));
    }
}
