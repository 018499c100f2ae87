//! One sequence on one cluster: the steps so far, and what the laws suspect.

use crate::explore::case::{Case, Condition, Relation};
use crate::explore::coverage::CoverageTally;
use crate::explore::description::Description;
use crate::explore::generator::Generator;
use crate::explore::invariant::Invariant;
use crate::explore::player::Player;
use crate::explore::request::{Action, Event, Operation, Request, Role, Step, StepId};
use crate::explore::response::{NO_RESPONSE, Response};
use crate::explore::vocabulary::VOCABULARY;
use std::collections::BTreeSet;
use std::sync::Mutex;
use std::time::Duration;

/// Long enough for a clock in a response to tick, and for work in the background to end.
pub const SETTLE: Duration = Duration::from_millis(1100);

/// The one operation whose response is always wrapped.
pub const WRAP: &str = "sys/wrapping/wrap";

/// What all sequences on a server learn from each other.
#[derive(Default)]
pub struct Knowledge {
    /// Parts of responses that have changed between two reads with nothing in between.
    pub volatile: Mutex<BTreeSet<(Operation, Vec<String>)>>,
    /// The ids of the findings that need no further case.
    pub confirmed: Mutex<BTreeSet<String>>,
}

/// A request that was sent, with its response.
#[derive(Clone)]
pub struct Exchange {
    pub id: StepId,
    pub request: Request,
    pub response: Response,
}

impl Exchange {
    pub fn differs_from(&self, other: &Self, keys: &[String]) -> Condition {
        Relation::Differs.of(self.id.at(keys), other.id.at(keys))
    }
}

pub struct Session<'a> {
    pub player: Player,
    pub generator: Generator<'a>,
    pub description: &'a Description,
    pub knowledge: &'a Knowledge,
    pub namespace: Option<&'static str>,
    pub steps: Vec<Step>,
    /// See [`Case::set_up_until`].
    pub set_up_until: Option<StepId>,
    /// The families of operations on which the standby has disagreed with the leader.
    pub diverged: BTreeSet<String>,
    pub suspects: Vec<Case>,
    pub tally: CoverageTally,
}

impl Session<'_> {
    fn play(&mut self, action: Action, subject: &dyn ToString) -> StepId {
        // Odd numbers stay free for the pauses of `suspect_after_pause`.
        let step = Step { id: StepId(2 * self.steps.len() + 2), action };
        let id = step.id;
        // What only a standby does is for the law about nodes.
        let is_at_leader = step.request().is_some_and(|request| request.node == Role::Leader);
        self.player.play(&step);
        self.steps.push(step);
        if let Some(response) = self.player.responses.get(id) {
            if response.status() == NO_RESPONSE {
                self.suspect(Case::new(Invariant::Responds, subject.to_string()).given(&[id]));
            } else if response.is_internal_error() && is_at_leader {
                let error = Condition::as_seen(id.at(&["errors"]), &self.player.responses);
                self.suspect(
                    Case::new(Invariant::Responds, format!("{} fails internally", subject.to_string()))
                        .when(error),
                );
            }
            self.tally.checked(Invariant::Responds);
        }
        id
    }

    /// `None` if there was no response, which is then all that is reported.
    pub fn send(&mut self, mut request: Request) -> Option<Exchange> {
        request.namespace = request.namespace.or(self.namespace);
        if request.operation.path == WRAP {
            request.wrap_seconds.get_or_insert(3600);
        }
        let id = self.play(Action::Send(request.clone()), &request.operation);
        let response = self.player.responses.get(id)?.clone();
        self.tally.record(&request, &response);
        if response.status() == NO_RESPONSE {
            self.generator.avoid_view(&request.operation);
        }
        if response.status() != NO_RESPONSE { Some(Exchange { id, request, response }) } else { None }
    }

    pub fn send_all(&mut self, requests: impl IntoIterator<Item = Request>) -> Vec<Exchange> {
        requests.into_iter().filter_map(|request| self.send(request)).collect()
    }

    /// Sends the read, unless it has been sent since anything last happened.
    pub fn current(&mut self, mut read: Request) -> Option<Exchange> {
        read.namespace = self.namespace;
        let recent = self.steps.iter().rev().map_while(|step| Some((step.id, step.request()?)));
        let mut reads = recent
            .take_while(|(_, sent)| sent.operation.method.reads() && VOCABULARY.is_view(&sent.operation));
        match reads.find(|(_, sent)| **sent == read) {
            Some((id, _)) => {
                Some(Exchange { id, request: read, response: self.player.responses.get(id)?.clone() })
            }
            None => self.send(read),
        }
    }

    pub fn repeat(&mut self, exchanges: &[Exchange]) -> Vec<(Exchange, Exchange)> {
        exchanges
            .iter()
            .filter_map(|first| Some((first.clone(), self.send(first.request.clone())?)))
            .collect()
    }

    /// Sends the requests of `work` to the root namespace, instead of that of the sequence.
    pub fn in_root<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        let inside = self.namespace.take();
        let result = work(self);
        self.namespace = inside;
        result
    }

    pub fn cause(&mut self, event: Event) -> StepId {
        let subject = format!("{} ({})", event.description(), self.generator.repertoire.area.name);
        self.play(Action::Event(event), &subject)
    }

    pub fn wait(&mut self, time: Duration) -> StepId {
        self.play(Action::Wait(time), &"a pause")
    }

    pub fn is_new(&self, case: &Case) -> bool {
        let id = case.id();
        !self.knowledge.confirmed.lock().unwrap().contains(&id)
            && self.suspects.iter().all(|other| other.id() != id)
    }

    /// Keeps the case if its conditions hold. Each essential step must keep its status, so that shrinking
    /// cannot slip into another cause.
    pub fn suspect(&mut self, mut case: Case) -> Option<&mut Case> {
        let responses = &self.player.responses;
        if !case.holds(responses) || !self.is_new(&case) {
            return None;
        }
        let responded = case.essential_steps().into_iter().filter(|&step| responses.get(step).is_some());
        case.conditions.extend(responded.map(|step| Condition::as_seen(step.at(&["status"]), responses)));
        case.steps = self.steps.clone();
        case.refused =
            responses.0.iter().filter(|(_, response)| response.is_refusal()).map(|(id, _)| *id).collect();
        case.set_up_until = self.set_up_until.unwrap_or(StepId(usize::MAX));
        self.suspects.push(case);
        self.suspects.last_mut()
    }

    /// The same, with a pause before a step. A replay then shows whether work in the background explains the
    /// responses.
    pub fn suspect_after_pause(&mut self, case: Case, before: StepId) {
        if let Some(case) = self.suspect(case) {
            let pause = Step { id: StepId(before.0 - 1), action: Action::Wait(SETTLE) };
            case.premises.push(pause.id);
            case.steps.insert(case.steps.partition_point(|step| step.id < before), pause);
        }
    }

    /// The parts in which two reads differ, without those that are known to differ by nature or by the
    /// manual.
    pub fn differences(&self, invariant: Invariant, first: &Exchange, second: &Exchange) -> Vec<Vec<String>> {
        let operation = &first.request.operation;
        let mut parts = first.response.differences(&second.response);
        parts.retain(|keys| {
            !self.knowledge.volatile.lock().unwrap().contains(&(operation.clone(), keys.clone()))
                && !VOCABULARY.excepts(invariant, operation, &keys[keys.len() - 1])
        });
        parts
    }

    /// Reads again, to learn what differs by nature. Nothing but a pause may have happened since.
    pub fn read_again(&mut self, read: &Exchange) -> Option<Exchange> {
        let again = self.send(read.request.clone())?;
        // One change can be work in the background. Only clocks and counters are taken to change always.
        let mut parts = read.response.differences(&again.response);
        parts.retain(|keys| {
            keys.len() > 1 && !again.response.at(keys).is_array() && !again.response.at(keys).is_null()
        });
        let operation = &read.request.operation;
        self.knowledge
            .volatile
            .lock()
            .unwrap()
            .extend(parts.into_iter().map(|keys| (operation.clone(), keys)));
        Some(again)
    }
}
