//! AppRole: logins for programs that do not run in Kubernetes.

mod login;
mod mount;
mod secret_id;

use crate::Cases;

pub fn register(cases: &mut Cases) {
    login::register(cases);
    secret_id::register(cases);
}
