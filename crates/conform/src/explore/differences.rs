//! Two servers, one sequence. Each server runs it twice, and only what both of its runs agree on is compared.

use crate::explore::certificate;
use crate::explore::cluster::{Launcher, Topology};
use crate::explore::description::Description;
use crate::explore::invariant::Invariant;
use crate::explore::player::{Player, Responses};
use crate::explore::reproduction::narrative::request_line;
use crate::explore::request::{Operation, Request, Step, StepId};
use crate::explore::response::{Response, normal, redacted, shown};
use crate::explore::result::{Comparison, Difference, DifferenceKind, Share};
use crate::explore::vocabulary::{Area, VOCABULARY};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;
use vaultquake_model::error::Result;

/// How often a sequence is run again without the writes on which the servers parted.
const PASSES: usize = 2;

/// The two runs of the first server, and those of the second.
type Runs<T> = [[T; 2]; 2];

#[derive(Default)]
pub struct Differences {
    requests: usize,
    operations: BTreeSet<Operation>,
    /// By kind, cause and operation: an example, and what each server gave.
    seen: BTreeMap<(DifferenceKind, String, Operation), (String, [String; 2])>,
    /// Values on which the two runs of a server have ever disagreed. Elsewhere they may have agreed by
    /// chance.
    volatile: BTreeSet<(String, Operation)>,
}

impl Differences {
    /// `drawn` are the responses from when the steps were drawn.
    pub fn measure(
        steps: &[Step],
        drawn: &Responses,
        topology: Topology,
        launchers: &mut [Launcher],
        deadline: Instant,
    ) -> Result<Self> {
        let mut differences = Self::default();
        let mut steps = informative(steps, drawn);
        for _ in 0..PASSES {
            let mut run = |server: usize, lineage| -> Result<Responses> {
                if Instant::now() > deadline {
                    return Ok(Responses::default());
                }
                let mut player = Player::new(launchers[server].fresh_of(lineage, topology)?);
                steps.iter().take_while(|_| Instant::now() < deadline).for_each(|step| player.play(step));
                Ok(player.responses)
            };
            // In this order, a clock that differs between the servers also differs between the runs of the
            // first.
            let [first, second, second_again, first_again] = [run(0, 0)?, run(1, 0)?, run(1, 1)?, run(0, 1)?];
            let parted = differences.compare(&steps, &[[first, first_again], [second, second_again]]);
            if parted.is_empty() {
                break;
            }
            steps.retain(|step| !parted.contains(&step.id));
        }
        Ok(differences)
    }

    /// Returns the writes that not all runs accepted. After the first of them the states differ, so nothing
    /// is compared.
    fn compare(&mut self, steps: &[&Step], runs: &Runs<Responses>) -> Vec<StepId> {
        let mut parted = Vec::new();
        let mut compared = 0;
        for (id, request) in steps.iter().filter_map(|step| Some((step.id, step.request()?))) {
            let responses = runs.each_ref().map(|runs| runs.each_ref().map(|run| run.get(id)));
            if parted.is_empty()
                && let [[Some(a), Some(b)], [Some(c), Some(d)]] = responses
            {
                compared += 1;
                self.operations.insert(request.operation.clone());
                self.compare_responses(request, [[a, b], [c, d]]);
            }
            let successes =
                responses.iter().flatten().flatten().filter(|response| response.is_success()).count();
            if (1..4).contains(&successes) && !VOCABULARY.is_view(&request.operation) {
                parted.push(id);
            }
        }
        self.requests = self.requests.max(compared);
        parted
    }

    fn compare_responses(&mut self, request: &Request, responses: Runs<&Response>) {
        let operation = &request.operation;
        let [[first, _], [second, _]] = responses;
        let outcomes = responses.map(|runs| runs.map(Response::outcome));
        if responses.iter().any(|[once, again]| once.status() != again.status()) {
            return;
        }
        let is_repeatable = outcomes.iter().all(|[once, again]| once == again);
        let [[ours, _], [theirs, _]] = outcomes;
        if first.status() != second.status() || is_repeatable && ours != theirs {
            let kind = if first.status() == second.status() {
                DifferenceKind::Message
            } else {
                DifferenceKind::Status
            };
            let cause = format!("{} becomes {}", general(&ours), general(&theirs));
            return self.note((kind, cause, operation.clone()), (request_line(request), [ours, theirs]));
        }
        let leaves = responses.map(|runs| runs.map(leaves));
        for pointer in leaves.iter().flatten().flat_map(BTreeMap::keys).collect::<BTreeSet<_>>() {
            let values = leaves.each_ref().map(|runs| runs.each_ref().map(|leaves| leaves.get(pointer)));
            // If a whole object is missing, that is the cause, and not each of its fields.
            let is_everywhere = |keys: &[String]| {
                leaves.iter().flatten().all(|run| {
                    run.range(keys.to_vec()..).next().is_some_and(|(other, _)| other.starts_with(keys))
                })
            };
            let depth =
                (1..pointer.len()).find(|&depth| !is_everywhere(&pointer[..depth])).unwrap_or(pointer.len());
            let name = general(&redacted(&pointer[depth - 1]));
            let (kind, cause) = match values {
                [[None, None], [Some(_), Some(_)]] => (DifferenceKind::Field, format!("{name} appears")),
                [[Some(_), Some(_)], [None, None]] => (DifferenceKind::Field, format!("{name} is gone")),
                [[a, b], [c, d]] if a != b || c != d => {
                    self.volatile.insert((name, operation.clone()));
                    continue;
                }
                [[Some(a), _], [Some(c), _]] if !is_alike(a, c) => (DifferenceKind::Value, name),
                _ => continue,
            };
            let values = values.map(|[value, _]| value.map_or("nothing".to_owned(), shown));
            if kind == DifferenceKind::Field || !VOCABULARY.excepts(Invariant::NodesAgree, operation, "data")
            {
                self.note((kind, cause, operation.clone()), (request_line(request), values));
            }
        }
    }

    fn note(&mut self, key: (DifferenceKind, String, Operation), example: (String, [String; 2])) {
        if self.seen.get(&key).is_none_or(|(known, _)| known.len() > example.0.len()) {
            self.seen.insert(key, example);
        }
    }

    pub fn add(&mut self, other: Self) {
        self.requests += other.requests;
        self.operations.extend(other.operations);
        self.volatile.extend(other.volatile);
        other.seen.into_iter().for_each(|(key, example)| self.note(key, example));
    }

    fn compare_descriptions(&mut self, [first, second]: [&Description; 2]) {
        for (ours, theirs, change) in
            [(first, second, "no longer described"), (second, first, "newly described")]
        {
            for (operation, signature) in &ours.0 {
                let causes = match theirs.0.get(operation) {
                    None => vec![format!("operations are {change}")],
                    Some(other) => {
                        let only_here =
                            signature.fields.keys().filter(|name| !other.fields.contains_key(*name));
                        only_here.map(|name| format!("{name} is {change}")).collect()
                    }
                };
                for cause in causes {
                    self.note((DifferenceKind::Description, cause, operation.clone()), Default::default());
                }
            }
        }
    }

    pub fn grouped(mut self, descriptions: [&Description; 2], areas: &[&Area]) -> Comparison {
        let shared = descriptions[0].shared_with(descriptions[1]);
        let in_scope: BTreeSet<_> = areas
            .iter()
            .flat_map(|area| shared.of_area(area))
            .map(|(operation, _)| operation.clone())
            .collect();
        let operations =
            Share { reached: in_scope.intersection(&self.operations).count(), total: in_scope.len() };
        self.compare_descriptions(descriptions);
        let mut differences: Vec<Difference> = Vec::new();
        for ((kind, cause, operation), (example, responses)) in self.seen {
            let name = operation.to_string();
            if kind == DifferenceKind::Value && self.volatile.contains(&(cause.clone(), operation)) {
                continue;
            }
            match differences.last_mut().filter(|last| last.kind == kind && last.cause == cause) {
                Some(group) => group.operations.push(name),
                None => {
                    differences.push(Difference { kind, cause, operations: vec![name], example, responses })
                }
            }
        }
        Comparison { requests: self.requests, operations, differences }
    }
}

/// The requests, without the reads that only repeated an earlier response of another object than the one just
/// written.
fn informative<'s>(steps: &'s [Step], drawn: &Responses) -> Vec<&'s Step> {
    let taken: BTreeSet<_> = steps
        .iter()
        .filter_map(Step::request)
        .flat_map(Request::references)
        .map(|reference| reference.step)
        .collect();
    let mut newest = BTreeMap::new();
    let mut written = None;
    let is_informative = |step: &&Step| {
        let Some((request, response)) = step.request().zip(drawn.get(step.id)) else { return false };
        if !VOCABULARY.is_view(&request.operation) {
            written = Some(request.operation.path.clone());
            return true;
        }
        let earlier = newest.insert(request_line(request), response);
        written.take().as_ref() == Some(&request.operation.path)
            || taken.contains(&step.id)
            || earlier.is_none_or(|earlier| !earlier.differences(response).is_empty())
    };
    steps.iter().filter(is_informative).collect()
}

/// A remaining lifetime depends on the speed of the server, and an address on the ports of its cluster.
fn is_alike(a: &Value, b: &Value) -> bool {
    let is_countdown = a.as_f64().zip(b.as_f64()).is_some_and(|(a, b)| a > 600.0 && (a - b).abs() < 20.0);
    a == b || is_countdown || [a, b].iter().all(|value| value.to_string().contains("127.0.0.1:8"))
}

/// Without the names that the sequence chose.
fn general(text: &str) -> String {
    ["alpha", "beta", "Gamma", "gamma"].iter().fold(text.to_owned(), |text, name| text.replace(name, "NAME"))
}

/// The values by their keys.
fn leaves(response: &Response) -> BTreeMap<Vec<String>, Value> {
    let parts = ["data", "auth", "wrap_info", "warnings", "lease_duration", "renewable"];
    let mut open = Vec::from(parts.map(|part| (vec![part.to_owned()], normal(response.at(&[part])))));
    let mut leaves = BTreeMap::new();
    while let Some((pointer, value)) = open.pop() {
        match value.as_str().and_then(certificate::fields).unwrap_or(value) {
            Value::Null => {}
            Value::Object(entries) => {
                open.extend(entries.into_iter().map(|(key, value)| ([&pointer[..], &[key]].concat(), value)))
            }
            value => {
                leaves.insert(pointer, value);
            }
        }
    }
    leaves
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::explore::request::{Action, Method};
    use serde_json::json;

    #[test]
    fn chance_and_consequences_are_no_differences() {
        let step = |id, method| Step { id: StepId(id), action: Action::Send(Request::new(method, "a")) };
        let run = |id: &str, ttl: u32, status: u16| {
            let responses = [
                (200, json!({ "id": id, "ttl": ttl })),
                (status, json!({})),
                (200, json!({ "left": status })),
            ];
            Responses(
                (0..).map(StepId).zip(responses.map(|(status, data)| Response::new(status, data))).collect(),
            )
        };
        let runs = [[run("a", 60, 204), run("b", 60, 204)], [run("c", 90, 400), run("d", 90, 400)]];
        let mut differences = Differences::default();
        let parted = differences
            .compare(&[&step(0, Method::Get), &step(1, Method::Post), &step(2, Method::Get)], &runs);
        assert_eq!(parted, [StepId(1)]);
        let found = differences.grouped([&Description::default(); 2], &[]).differences;
        assert_eq!(
            found.iter().map(|difference| &difference.cause).collect::<Vec<_>>(),
            ["204 becomes 400", "ttl"]
        );
    }
}
