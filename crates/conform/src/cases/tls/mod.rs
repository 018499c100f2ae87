//! TLS: versions, client certificates, and certificate rotation.

mod handshake;
mod listener;
mod mtls;
mod rotation;
mod version;

use crate::Cases;

pub fn register(cases: &mut Cases) {
    version::register(cases);
    mtls::register(cases);
    rotation::register(cases);
}
