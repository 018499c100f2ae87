//! Policies: those of the documents, word for word, and how the server applies rules.

mod api;
mod documented_policies;
mod least_privilege;
mod rule_precedence;
mod tenants;
mod workflow;

pub use documented_policies::{NOTHING, WORKFLOW_CI, WORKFLOW_SERVICE};

use crate::Cases;

pub fn register(cases: &mut Cases) {
    workflow::register(cases);
    least_privilege::register(cases);
    tenants::register(cases);
    rule_precedence::register(cases);
    api::register(cases);
}
