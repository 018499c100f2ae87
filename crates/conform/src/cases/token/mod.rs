//! Tokens: creation, lookup, renewal, revocation and expiry.

mod create;
mod expiry;
mod fixture;
mod renewing;

use crate::Cases;

pub fn register(cases: &mut Cases) {
    create::register(cases);
    renewing::register(cases);
    expiry::register(cases);
}
