//! SSH: the server as a CA that signs users' keys. A library that is not the server's reads and verifies the
//! certificates.

mod certificate;
mod mount;
mod sign;

use crate::Cases;

pub fn register(cases: &mut Cases) {
    sign::register(cases);
}
