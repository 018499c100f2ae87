//! Seals: a server is unsealed with key shares, or by another system that holds the key.
//!
//! The server itself shows whether it knows a seal: it is started with the document's configuration. If it
//! reports that it does not know the seal, the case is not applicable, and its error is the reason.
//! `moto_server` imitates AWS KMS. Users install it themselves. It is searched for on PATH and in the cache,
//! only when the server knows the seal, and is never downloaded.

mod auto;
mod awskms;
mod cloud;
mod shamir;
mod static_key;
mod transit;

use crate::Cases;

pub fn register(cases: &mut Cases) {
    shamir::register(cases);
    static_key::register(cases);
    transit::register(cases);
    awskms::register(cases);
    cloud::register(cases);
}
