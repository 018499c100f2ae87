//! An audit log in a few numbers.

use super::entities::{self, EntityGrowth};
use super::log_account;
use super::mix_scenario::workload;
use vaultquake_auditlog::{LoggedOutcome, Operation, Request, Traffic};
use vaultquake_model::error::Result;

/// Requests a second, in the time in which the log was in use.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Rates {
    pub reads: f64,
    /// Without logins.
    pub writes: f64,
    pub logins: f64,
    /// The leases that the new tokens add up to, unless clients revoke them.
    pub leases: f64,
    pub entities: Option<EntityGrowth>,
    /// What may hold requests and could not be read.
    pub unread: Vec<String>,
}

pub fn rates(traffic: &Traffic) -> Result<Rates> {
    let rate_of_one = log_account::rate_of_one(traffic)?;
    let mut rates = Rates { unread: log_account::unread(traffic), ..Rates::default() };
    let succeeded =
        |request: &&Request| !matches!(request.outcome, LoggedOutcome::Denied | LoggedOutcome::Failed);
    for request in traffic.requests.iter().filter(succeeded) {
        let rate = match (workload(request), request.operation) {
            (Some(workload), _) if workload.ends_with(".login") => &mut rates.logins,
            // Such requests use POST, and store nothing.
            (Some(workload), _) if workload.starts_with("transit.") => &mut rates.reads,
            (_, Operation::Read | Operation::List | Operation::Other) => &mut rates.reads,
            _ => &mut rates.writes,
        };
        *rate += request.times as f64 * rate_of_one;
    }
    let with_lease = traffic.issued_tokens.iter().filter(|tokens| !tokens.is_batch);
    rates.leases = with_lease.map(|tokens| tokens.times as f64 * rate_of_one * tokens.ttl_s as f64).sum();
    rates.entities = entities::growth(traffic, rate_of_one);
    if traffic.over_limit > 0 {
        let requests = vaultquake_model::counted(traffic.over_limit, "request");
        rates.unread.push(format!(
            "Not counted: {requests} beyond the limit of distinct ones. The rates are too low; \
             give a shorter log."
        ));
    }
    Ok(rates)
}
