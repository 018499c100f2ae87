//! A suspected violation: steps, and the conditions under which their responses break a law.

use crate::explore::cluster::{Launcher, Topology};
use crate::explore::invariant::Invariant;
use crate::explore::player::{Player, Responses};
use crate::explore::request::{Action, Argument, Event, Reference, Role, Step, StepId};
use crate::explore::response::{is_same, normal};
use serde_json::Value;
use std::collections::BTreeSet;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// How often a pair is sent at once before its race counts as not reproduced.
const RACE_ATTEMPTS: usize = 25;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Relation {
    Equals,
    Differs,
    Exceeds,
    Contains,
    Lacks,
}

#[derive(Clone, Debug)]
pub struct Condition {
    pub left: Reference,
    pub relation: Relation,
    pub right: Argument,
}

impl Relation {
    pub fn of(self, left: Reference, right: impl Into<Argument>) -> Condition {
        Condition { left, relation: self, right: right.into() }
    }
}

impl Condition {
    /// Nothing holds of a step without a response.
    pub fn holds(&self, responses: &Responses) -> bool {
        let right = self.right.resolve(&|reference| responses.value(reference));
        let Some((left, right)) = responses.value(&self.left).zip(right) else { return false };
        let contains = || match (&left, &right) {
            (Value::String(text), Value::String(part)) => text.contains(part),
            _ => normal(&left).as_array().is_some_and(|items| items.contains(&right)),
        };
        match self.relation {
            Relation::Equals => is_same(&left, &right),
            Relation::Differs => !is_same(&left, &right),
            Relation::Exceeds => left.as_f64().zip(right.as_f64()).is_some_and(|(left, right)| left > right),
            Relation::Contains => contains(),
            Relation::Lacks => !contains(),
        }
    }

    /// That a part of a response is what it was this time.
    pub fn as_seen(reference: Reference, responses: &Responses) -> Self {
        let value = responses.value(&reference).unwrap_or(Value::Null);
        Relation::Equals.of(reference, value)
    }

    pub fn steps(&self) -> impl Iterator<Item = StepId> {
        self.right.references().into_iter().chain([&self.left]).map(|reference| reference.step)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Order {
    AsWritten,
    Swapped,
    Together,
}

#[derive(Clone, Debug)]
pub struct Case {
    pub invariant: Invariant,
    /// What the finding is about, such as a path and a field. With the law it is the finding's id.
    pub subject: String,
    pub steps: Vec<Step>,
    /// The last step of the mounts and examples with which the sequence began.
    pub set_up_until: StepId,
    /// The steps that were refused, and so probably do not matter.
    pub refused: BTreeSet<StepId>,
    /// The law is broken if all of them hold.
    pub conditions: Vec<Condition>,
    /// Steps without which the conditions would prove nothing, besides those that they name.
    pub premises: Vec<StepId>,
    /// The same for fields of requests.
    pub premise_fields: Vec<String>,
    /// Whether the conditions would hold in the root namespace, and prove nothing there.
    pub needs_namespace: bool,
    /// This step races with the next one. The last steps then undo the first, so that all can be repeated.
    pub race: Option<StepId>,
}

impl Case {
    pub fn new(invariant: Invariant, subject: impl ToString) -> Self {
        Self {
            invariant,
            subject: subject.to_string(),
            steps: Vec::new(),
            set_up_until: StepId(0),
            refused: BTreeSet::new(),
            conditions: Vec::new(),
            premises: Vec::new(),
            premise_fields: Vec::new(),
            needs_namespace: false,
            race: None,
        }
    }

    pub fn when(mut self, condition: Condition) -> Self {
        self.conditions.push(condition);
        self
    }

    pub fn given(mut self, steps: &[StepId]) -> Self {
        self.premises.extend(steps);
        self
    }

    pub fn keeping<'f>(mut self, fields: impl IntoIterator<Item = &'f String>) -> Self {
        self.premise_fields.extend(fields.into_iter().cloned());
        self
    }

    pub fn id(&self) -> String {
        format!("{}: {}", self.invariant.name(), self.subject)
    }

    pub fn essential_steps(&self) -> BTreeSet<StepId> {
        self.conditions.iter().flat_map(Condition::steps).chain(self.premises.iter().copied()).collect()
    }

    pub fn topology(&self) -> Topology {
        let needs = self.steps.iter().map(|step| match &step.action {
            Action::Event(Event::StandbyStops | Event::StandbyReturns) => Topology::ShortLog,
            Action::Event(Event::Failover) => Topology::TwoNodes,
            Action::Send(request) if request.node == Role::Standby => Topology::TwoNodes,
            _ => Topology::OneNode,
        });
        needs.max().unwrap_or(Topology::OneNode)
    }

    pub fn holds(&self, responses: &Responses) -> bool {
        self.conditions.iter().all(|condition| condition.holds(responses))
    }

    pub fn play(&self, player: &mut Player, order: Order) -> Responses {
        let mut steps = self.steps.iter();
        while let Some(step) = steps.next() {
            let is_reordered = self.race == Some(step.id) && order != Order::AsWritten;
            match is_reordered.then(|| steps.next()).flatten() {
                Some(rival) if order == Order::Together => player.send_together(&[step, rival]),
                Some(rival) => [rival, step].into_iter().for_each(|step| player.play(step)),
                None => player.play(step),
            }
        }
        std::mem::take(&mut player.responses)
    }

    /// The responses of a fresh cluster, if they break the law.
    pub fn reproduce(&self, launcher: &mut Launcher) -> Result<Option<Responses>> {
        let mut player = Player::new(launcher.fresh(self.topology())?);
        let mut attempt =
            |order| Some(self.play(&mut player, order)).filter(|responses| self.holds(responses));
        let evidence = if self.race.is_none() {
            attempt(Order::AsWritten)
        } else {
            // The first round can leave something behind that all later ones see, so it is no race.
            let orders = [Order::AsWritten, Order::Swapped];
            let is_ordinary = attempt(Order::AsWritten).is_some();
            let raced =
                if is_ordinary { None } else { (0..RACE_ATTEMPTS).find_map(|_| attempt(Order::Together)) };
            let happens_in_an_order =
                raced.is_some() && orders.repeat(3).into_iter().any(|order| attempt(order).is_some());
            if happens_in_an_order { None } else { raced }
        };
        if player.breakdown.is_none() && player.cluster.has_lost_leadership() {
            bail!("the leader changed on its own");
        }
        match player.breakdown {
            // Without its orders, a race proves nothing.
            Some(reason)
                if !player.has_panicked
                    && (evidence.is_none() || self.invariant == Invariant::Serializable) =>
            {
                Err(reason.into())
            }
            _ => Ok(evidence),
        }
    }
}
