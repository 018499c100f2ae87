//! Transit: encryption as a service.

mod batch;
mod encrypt;
mod key_protection;
mod keys;
mod mount;
mod rotation;

use crate::Cases;

pub fn register(cases: &mut Cases) {
    keys::register(cases);
    encrypt::register(cases);
    batch::register(cases);
    rotation::register(cases);
    key_protection::register(cases);
}
