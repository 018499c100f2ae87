//! Logins with a Kubernetes service account. The server calls the cluster's API to review its token.

mod config;
mod login;
mod mount;
mod refused;

use crate::Cases;

pub fn register(cases: &mut Cases) {
    config::register(cases);
    login::register(cases);
    refused::register(cases);
}
