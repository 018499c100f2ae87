//! A quota limits the logins of its mount or role, however they are encoded.

use crate::explore::case::Case;
use crate::explore::invariant::Invariant;
use crate::explore::request::{Method, Request};
use crate::explore::session::Session;
use serde_json::json;

const LOGINS: usize = 3;

/// Two quotas cannot cover the same requests, so a sequence has one.
pub fn quota(method: Method) -> Request {
    Request::new(method, "sys/quotas/rate-limit/{name}").with("name", "logins")
}

/// `login` has just succeeded, with the role alpha.
pub fn check(session: &mut Session, mount: &str, login: &Request) -> Option<()> {
    for (scope, role) in [("mount", ""), ("role", "alpha")] {
        for (encoding, is_form) in [("", false), (" as a form", true)] {
            session.send(quota(Method::Delete))?;
            let one_an_hour = quota(Method::Post).with("rate", json!(1)).with("interval", "1h");
            let limit = session.send(one_an_hour.with("path", mount).with("role", role))?;
            if limit.response.is_success() {
                let logins = session.send_all(vec![Request { is_form, ..login.clone() }; LOGINS]);
                let accepted = logins.iter().filter(|login| login.response.is_success()).count();
                if accepted > 0 {
                    session.tally.checked(Invariant::TakesEffect);
                }
                if accepted == LOGINS {
                    let case = Case::new(
                        Invariant::TakesEffect,
                        format!("{}{encoding} escapes the quota of its {scope}", login.operation),
                    );
                    let case = case
                        .given(&[limit.id])
                        .given(&logins.iter().map(|login| login.id).collect::<Vec<_>>());
                    session
                        .suspect(case.keeping(limit.request.arguments.keys().chain(login.arguments.keys())));
                    break;
                }
            }
        }
    }
    session.send(quota(Method::Delete)).map(drop)
}
