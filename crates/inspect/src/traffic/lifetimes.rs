//! How long the tokens of a log live. With the rate of the logins, this decides how many leases a cluster
//! holds.

use vaultquake_auditlog::{IssuedTokens, Request, Traffic};
use vaultquake_model::{counted, thousands};
use vaultquake_scenario::TOKEN_TTL_MAX;

/// The tokens that the requests of one line of the load made.
pub(super) struct Lifetimes {
    service: Vec<IssuedTokens>,
    batch: u64,
}

impl Lifetimes {
    pub fn new(traffic: &Traffic, is_of_line: impl Fn(&Request) -> bool) -> Self {
        let issued = traffic.issued_tokens.iter().filter(|it| is_of_line(&traffic.requests[it.request]));
        let (batch, service): (Vec<IssuedTokens>, Vec<IssuedTokens>) = issued.partition(|it| it.is_batch);
        Self { service, batch: batch.iter().map(|it| it.times).sum() }
    }

    fn service_tokens(&self) -> u64 {
        self.service.iter().map(|it| it.times).sum()
    }

    /// Tokens that all have the mean TTL add up to as many leases.
    fn mean_ttl_s(&self) -> Option<u64> {
        let sum_s: f64 = self.service.iter().map(|it| it.ttl_s as f64 * it.times as f64).sum();
        if self.service.is_empty() {
            None
        } else {
            Some((sum_s / self.service_tokens() as f64).round() as u64)
        }
    }

    /// The TTL for the scenario.
    pub fn ttl(&self) -> Option<String> {
        self.mean_ttl_s().map(|ttl_s| duration(ttl_s.min(TOKEN_TTL_MAX.0.as_secs())))
    }

    /// `rate` is that of the line, which stands for so many `requests`.
    pub fn comments(&self, noun: &str, rate: f64, requests: u64) -> Vec<String> {
        let mut comments = Vec::new();
        if let Some(mean_s) = self.mean_ttl_s() {
            let ttls = || self.service.iter().map(|it| it.ttl_s);
            let least_s = ttls().min().unwrap_or(mean_s);
            let most_s = ttls().max().unwrap_or(mean_s);
            let mut ttl = duration(mean_s);
            if least_s < most_s {
                ttl += &format!(" (the mean of TTLs from {} to {})", duration(least_s), duration(most_s));
            }
            let leases = rate * (1.0 - self.batch as f64 / requests as f64) * mean_s as f64;
            let leases = if leases >= 1e6 {
                format!("{:.1} million", leases / 1e6)
            } else {
                thousands(leases.round() as u64)
            };
            comments.push(format!(
                "{rate} {noun} a second with token_ttl {ttl} add up to {leases} leases, unless the clients \
                 revoke them."
            ));
            comments.push(
                "A run makes only those of its own time. `fill` adds leases before the load.".to_owned(),
            );
            if mean_s > TOKEN_TTL_MAX.0.as_secs() {
                comments
                    .push("The scenario has 768h, which is the most that a fresh cluster allows.".to_owned());
            }
        } else if self.batch == 0 {
            comments.push(
                "The log does not show the TTL of these tokens, so they get the default of the scenario."
                    .to_owned(),
            );
        }
        if self.batch > 0 {
            let batch = counted(self.batch, "batch token");
            comments.push(format!(
                "The log has {batch}, without leases. This line makes service tokens, which cost more."
            ));
        }
        comments
    }
}

/// As roles are written: in hours, never in days.
fn duration(seconds: u64) -> String {
    let parts = [(seconds / 3600, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s")];
    parts.iter().filter(|(count, _)| *count > 0).map(|(count, unit)| format!("{count}{unit}")).collect()
}
