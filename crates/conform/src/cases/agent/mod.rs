//! The server's own agent, which the consciousness document injects beside each service. It logs in
//! automatically and renders secrets into files.

mod auto_auth;
mod failover;
mod process;
mod template;

use crate::Cases;

pub fn register(cases: &mut Cases) {
    template::register(cases);
    auto_auth::register(cases);
    failover::register(cases);
}
