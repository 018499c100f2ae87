//! PKI: CAs, certificates for services, revocation and intermediates. Libraries that are not the server's
//! read and verify the certificates.

mod intermediate;
mod issue;
mod mount;
mod names;
mod renewal;
mod revoke;
mod root;
mod x509;

use crate::Cases;

pub fn register(cases: &mut Cases) {
    root::register(cases);
    names::register(cases);
    issue::register(cases);
    renewal::register(cases);
    revoke::register(cases);
    intermediate::register(cases);
}
