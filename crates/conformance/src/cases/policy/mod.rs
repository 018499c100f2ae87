//! Policies: those of the documents, word for word, and how the server applies rules.

mod api;
mod documents;
mod rules;
mod services;
mod tenants;
mod workflow;

pub use documents::{NOTHING, WORKFLOW_CI, WORKFLOW_SERVICE};

use crate::Cases;

pub fn register(cases: &mut Cases) {
    workflow::register(cases);
    services::register(cases);
    tenants::register(cases);
    rules::register(cases);
    api::register(cases);
}
