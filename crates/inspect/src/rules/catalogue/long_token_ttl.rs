//! The rule `long-token-ttl`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "A role issues tokens that last a week or longer.",
    explanation: "Each login leaves a lease for that long, and each new leader has to load them all.",
    example: "vault write auth/approle/role/shop token_ttl=768h",
    advice: "Set a shorter `token_ttl` once the role's clients renew their tokens or log in again. Dynamic \
             secrets end with the token that has read them.",
    checks: &[Check::One(check)],
};

/// With a shorter TTL, it takes more logins than most deployments have to pile leases up.
const LONG_DAYS: f64 = 7.0;
/// The server's default for both `default_lease_ttl` and `max_lease_ttl`.
const LEASE_TTL_S: f64 = 768.0 * 3600.0;

fn check(context: &Context) -> Option<Finding> {
    let TokenTtls { longest, roles_without, is_tuned } = &context.details.token_ttls;
    let given = longest.iter().map(|ttl| (ttl.value.0.as_secs_f64(), &ttl.location));
    let without = if *is_tuned { None } else { roles_without.first() };
    let by_default =
        without.map(|location| (context.options().default_lease_ttl_s.unwrap_or(LEASE_TTL_S), location));
    let (ttl_s, location) =
        by_default.into_iter().chain(given).max_by(|one, other| one.0.total_cmp(&other.0))?;
    let most = if *is_tuned { ttl_s } else { context.options().max_lease_ttl_s.unwrap_or(LEASE_TTL_S) };
    let days = Some(ttl_s.min(most) / 86_400.0).filter(|days| *days >= LONG_DAYS)?;
    let cause = if without == Some(location) { ", because it sets no `token_ttl`" } else { "" };
    let logins = thousands(((LEASES_MAX / days / 100.0).round() * 100.0) as u64);
    let what = format!(
        "Each login with this role leaves a lease for {days:.0} days{cause}. With {logins} logins a day \
         there are so many that the server warns, and each new leader has to load them all."
    );
    Some(context.report(what, location))
}
