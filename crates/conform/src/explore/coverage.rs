//! What the sequences have reached.

use crate::explore::description::Description;
use crate::explore::invariant::Invariant;
use crate::explore::request::{Operation, Request};
use crate::explore::response::Response;
use crate::explore::result::{Coverage, Share};
use crate::explore::vocabulary::{Area, VOCABULARY};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub struct CoverageTally {
    requests: usize,
    checks: BTreeMap<Invariant, usize>,
    /// With the fields that a successful request had.
    succeeded: BTreeMap<Operation, BTreeSet<String>>,
    refusals: BTreeMap<Operation, Response>,
}

impl CoverageTally {
    pub fn checked(&mut self, invariant: Invariant) {
        *self.checks.entry(invariant).or_default() += 1;
    }

    pub fn record(&mut self, request: &Request, response: &Response) {
        self.requests += 1;
        if response.is_success() {
            self.succeeded
                .entry(request.operation.clone())
                .or_default()
                .extend(request.arguments.keys().cloned());
        } else {
            self.refusals.insert(request.operation.clone(), response.clone());
        }
    }

    pub fn add(&mut self, other: Self) {
        self.requests += other.requests;
        self.refusals.extend(other.refusals);
        for (invariant, checks) in other.checks {
            *self.checks.entry(invariant).or_default() += checks;
        }
        for (operation, fields) in other.succeeded {
            self.succeeded.entry(operation).or_default().extend(fields);
        }
    }

    pub fn coverage(&self, description: &Description, areas: &[&Area]) -> Coverage {
        let mut coverage =
            Coverage { requests: self.requests, checks: self.checks.clone(), ..Coverage::default() };
        for (operation, signature) in
            areas.iter().flat_map(|area| description.of_area(area)).collect::<BTreeMap<_, _>>()
        {
            let succeeded = self.succeeded.get(operation);
            count(&mut coverage.operations, succeeded.is_some());
            if succeeded.is_none() {
                let last = self.refusals.get(operation).map_or("never sent".to_owned(), Response::outcome);
                coverage.missed_operations.insert(operation.to_string(), last);
            }
            for name in signature.fields.keys().filter(|name| !operation.has_parameter(name)) {
                let is_reached = succeeded.is_some_and(|fields| fields.contains(name));
                count(&mut coverage.fields, is_reached);
                if !is_reached {
                    coverage.missed_fields.entry(operation.to_string()).or_default().push(name.clone());
                }
            }
        }
        for left_out in &VOCABULARY.left_out {
            let operations = description.0.keys().filter(|operation| left_out.operations.fit(operation));
            coverage.left_out.insert(left_out.reason.clone(), operations.map(Operation::to_string).collect());
        }
        coverage
    }
}

fn count(share: &mut Share, is_reached: bool) {
    share.total += 1;
    share.reached += usize::from(is_reached);
}
