//! The list of all cases.

use crate::case::{Case, Cases};
use crate::cases;

/// All cases about the server itself.
pub fn all() -> Vec<Case> {
    let mut all = Cases::default();
    cases::kv2::register(&mut all);
    cases::database::register(&mut all);
    cases::pki::register(&mut all);
    cases::kubernetes::register(&mut all);
    cases::ssh::register(&mut all);
    cases::aws::register(&mut all);
    cases::agent::register(&mut all);
    cases::transit::register(&mut all);
    cases::policy::register(&mut all);
    cases::approle::register(&mut all);
    cases::token::register(&mut all);
    cases::sys::register(&mut all);
    cases::tls::register(&mut all);
    cases::storage::register(&mut all);
    cases::seals::register(&mut all);
    all.cases
}
