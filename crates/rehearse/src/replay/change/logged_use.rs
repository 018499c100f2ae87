//! What the audit logs say about an edit: who uses something and from where, how long tokens are used, and
//! how fast requests come.

use crate::replay::audit_replay::{Logged, Sender, hash};
use crate::replay::client_identity::Client;
use crate::replay::networks::Networks;
use crate::replay::policy_parser::seconds;
use crate::replay::read_access_config::{Role, Survey};
use crate::replay::request::text;
use ring::hmac;
use serde_json::Value;
use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};
use vaultquake_auditlog::{self as auditlog, LoggedOutcome, Observation, Observations};
use vaultquake_model::rehearsal::ImpactKind::{Gained, Inferred, Lost, Undecided};
use vaultquake_model::rehearsal::{ClientName, Impact, describe_lifetime};

const SECOND_US: i64 = 1_000_000;
/// A longer silence is taken for missing files.
const GAP_HOURS_MAX: i64 = 7 * 24;

pub type Users = Vec<(ClientName, u64)>;

pub struct LoggedUse {
    /// By their index in the traffic.
    requests: Vec<Use>,
    observations: Observations,
    salts: Vec<hmac::Key>,
}

#[derive(Default)]
pub struct Use {
    pub path: String,
    client: Option<ClientName>,
    /// The path of the client's role, and the id of its entity.
    pub role: Option<String>,
    pub entity: Option<String>,
    pub is_login: bool,
    pub names_version: bool,
    pub creates: bool,
    /// The lifetime that it asks for; `u64::MAX` if the log hides it.
    pub ttl_s: Option<u64>,
    /// The number of the client that replays it.
    pub sender: Option<usize>,
    /// Whether the server chose the role of a login.
    pub names_no_role: bool,
    pub alias: Option<String>,
    succeeded: u64,
}

/// In seconds and requests. What has no limit is `u64::MAX`.
#[derive(Clone, Copy, PartialEq)]
pub struct Lifetime {
    ttl: u64,
    max: u64,
    uses: u64,
}

impl Lifetime {
    pub fn from_role(role: &Role) -> Self {
        let number = |name: &str| role.settings[name].as_u64().filter(|number| *number > 0);
        let limit = number("token_max_ttl").unwrap_or(u64::MAX).min(role.mount.max_ttl_s);
        let period = number("token_period");
        let max =
            number("token_explicit_max_ttl").unwrap_or(u64::MAX).min(period.map_or(limit, |_| u64::MAX));
        Self {
            ttl: role.ttl_s().min(limit).min(max),
            max,
            uses: number("token_num_uses").unwrap_or(u64::MAX),
        }
    }

    /// `role` is the path of the role whose tokens get the lifetime `new`.
    pub fn impact(self, new: Self, role: &str, log: Option<&LoggedUse>) -> Impact {
        let is_shorter = new.ttl < self.ttl || new.max < self.max || new.uses < self.uses;
        match log {
            Some(log) if is_shorter => log.shorter_lifetime(self, new, role),
            None if is_shorter => Impact::new(
                Undecided,
                "Tokens end earlier, and only --audit-log shows how long they are used",
            ),
            _ if new.max == u64::MAX && self.max < u64::MAX => {
                Impact::new(Gained, "Its tokens can be renewed for ever")
            }
            _ if new.uses > self.uses => Impact::new(Gained, "Its tokens can be used more often"),
            _ => Impact::new(Inferred, "No token ends earlier"),
        }
    }
}

impl LoggedUse {
    /// A request counts as a use even if its client is not in the snapshot.
    pub fn uses(traffic: &auditlog::Traffic) -> Vec<Use> {
        let used = |request: &auditlog::Request| Use {
            path: format!("{}{}", request.namespace, request.path),
            succeeded: if matches!(request.outcome, LoggedOutcome::Denied | LoggedOutcome::Failed) {
                0
            } else {
                request.times
            },
            names_version: request.data.get("version").is_some(),
            ttl_s: request
                .data
                .get("ttl")
                .or(request.data.get("not_after"))
                .map(|ttl| seconds(ttl).unwrap_or(u64::MAX)),
            creates: request.operation == auditlog::Operation::Create,
            ..Use::default()
        };
        traffic.requests.iter().map(used).collect()
    }

    pub fn days(&self) -> u64 {
        let hours = self.observations.hours.iter();
        let gaps = hours.clone().zip(hours.skip(1)).map(|(hour, next)| next - hour);
        (gaps.filter(|gap| *gap <= GAP_HOURS_MAX).sum::<i64>() / 24) as u64
    }

    pub fn new(
        (mut requests, observations, salts): (Vec<Use>, Observations, Vec<hmac::Key>),
        logged: &[Logged],
        clients: &[Client],
        survey: &Survey,
    ) -> Self {
        for one @ Logged { number, sender, entity, .. } in logged {
            let used = &mut requests[*number];
            used.names_no_role = one.names_no_role();
            used.alias = one.alias(survey).map(|alias| alias.name.clone());
            (used.client, used.role, used.entity, used.is_login) = match sender {
                Sender::Role(path) => (
                    Some(ClientName::Role(survey.roles[path].role_name())),
                    Some(path.clone()),
                    entity.clone(),
                    true,
                ),
                Sender::Client(number) => {
                    used.sender = Some(*number);
                    let Client { name, role, entity, .. } = clients[*number].clone();
                    (Some(name), role, entity, false)
                }
            };
        }
        Self { requests, observations, salts }
    }

    /// The clients whose successful requests fit, the busiest first.
    pub fn users(&self, fits: impl Fn(&Use) -> bool) -> Users {
        sum(self.successes().filter(|used| fits(used)).map(|used| (used, used.succeeded)))
    }

    pub fn successes(&self) -> impl Iterator<Item = &Use> {
        self.requests.iter().filter(|used| used.succeeded > 0)
    }

    fn senders<'s>(&self, observations: impl IntoIterator<Item = &'s Observation>) -> Users {
        sum(observations.into_iter().map(|observation| (&self.requests[observation.request as usize], 1)))
    }

    pub fn users_of_token(&self, accessor: &str) -> Users {
        let names: Vec<String> =
            self.salts.iter().map(|salt| hash(salt, accessor)).chain([accessor.to_owned()]).collect();
        let token = self.observations.tokens.iter().position(|token| names.contains(&token.accessor));
        let Some(token) = token else { return Users::new() };
        self.senders(
            self.observations.all.iter().filter(|observation| observation.token == Some(token as u32)),
        )
    }

    fn shorter_lifetime(&self, old: Lifetime, new: Lifetime, role: &str) -> Impact {
        let request = |observation: &Observation| &self.requests[observation.request as usize];
        let mut tokens: BTreeMap<u32, Vec<&Observation>> = BTreeMap::new();
        for observation in self.observations.all.iter().filter(|it| request(it).succeeded > 0) {
            observation.token.iter().for_each(|token| tokens.entry(*token).or_default().push(observation));
        }
        tokens.retain(|_, uses| request(uses[0]).role.as_deref() == Some(role));
        let in_us = |seconds: u64| (seconds.min(u32::MAX.into()) as i64) * SECOND_US;
        let mut late = Vec::new();
        let mut oldest_us = 0;
        let mut renews_late = false;
        let mut lives = Vec::new();
        let mut is_used_up = false;
        for (token, uses) in &tokens {
            let has_login = request(uses[0]).is_login;
            // Other entries cut the time of issue off after its second.
            let issued = if has_login { None } else { self.observations.tokens[*token as usize].issued_us };
            let issued = issued.map_or(uses[0].at_us, |issued| (issued + SECOND_US).min(uses[0].at_us));
            let renews = |used: &Observation| request(used).path.ends_with("token/renew-self");
            let is_renewed = uses.iter().any(|used| renews(used));
            let mut ends = issued + in_us(new.ttl);
            for (count, used) in (1..).zip(&uses[usize::from(has_login)..]) {
                if used.at_us > issued + in_us(new.max)
                    || count > new.uses
                    || used.at_us > ends && !is_renewed
                {
                    oldest_us = oldest_us.max(used.at_us - issued);
                    late.push(*used);
                }
                is_used_up |= count > new.uses;
                renews_late |= used.at_us > ends;
                ends = if renews(used) { used.at_us + in_us(new.ttl) } else { ends };
            }
            lives.push((issued, uses[uses.len() - 1].at_us));
        }
        lives.sort_unstable();
        let shortened = [(new.ttl < old.ttl, new.ttl), (new.max < old.max, new.max)]
            .map(|(is, limit)| if is { limit } else { 0 });
        let log_ends = self.observations.all.last().map_or(0, |last| last.at_us);
        let is_outlasted = lives
            .first()
            .is_some_and(|(issued, _)| issued + in_us(shortened[0].max(shortened[1])) < log_ends);
        let logs_in_again = lives.len() > 1 && lives.windows(2).all(|pair| pair[0].1 <= pair[1].0);
        match () {
            () if !late.is_empty() => {
                let used = if is_used_up {
                    "more often".to_owned()
                } else {
                    format!("after {}", describe_lifetime((oldest_us / SECOND_US) as u64))
                };
                Impact::new(Lost, format!("A token that the log shows in use {used} would have ended"))
                    .concerning(self.senders(late))
            }
            () if renews_late => {
                Impact::new(Undecided, "Its clients renew too late for that, unless they follow the TTL")
            }
            () if (is_outlasted || logs_in_again) && !self.observations.is_partial => {
                Impact::new(Inferred, "No token in the log is used beyond the new limits")
            }
            () => Impact::new(
                Undecided,
                "The log does not cover the life of one of its tokens; pass a longer one",
            ),
        }
    }

    /// `networks` are those that the role is bound to now: its logins, and with `binds_tokens` all its
    /// requests.
    pub fn narrower_networks(&self, role: &str, networks: &Networks, binds_tokens: bool) -> Impact {
        let request = |observation: &Observation| &self.requests[observation.request as usize];
        let uses = self.observations.all.iter().filter(|it| request(it).succeeded > 0);
        let uses: Vec<_> = uses.filter(|it| request(it).role.as_deref() == Some(role)).collect();
        let is_admitted =
            |it: &Observation| Some(networks.admits(self.observations.addresses[it.address as usize]?));
        let is_refused =
            |it: &&Observation| is_admitted(it) == Some(false) && (binds_tokens || request(it).is_login);
        let refused = self.senders(uses.iter().copied().filter(is_refused));
        match () {
            () if !refused.is_empty() => {
                Impact::new(Lost, "The log has requests from other networks").concerning(refused)
            }
            () if uses.is_empty() || self.observations.is_partial => {
                Impact::new(Undecided, "The log does not show where all its clients are")
            }
            () if uses.iter().all(|it| is_admitted(it) == Some(true)) => {
                Impact::new(Inferred, "All its requests in the log come from these networks")
            }
            () => Impact::new(Undecided, "Its tokens are used in other networks, which could not log in"),
        }
    }

    /// Servers count the requests of each address against the most specific quota.
    pub fn quota(&self, path: &str, quotas: &[BTreeMap<String, Value>; 2]) -> Impact {
        let applying = |side: usize, used: &Use| {
            let fitting = quotas[side].iter().filter(|(_, quota)| {
                let [scope, role] = ["path", "role"].map(|name| quota[name].as_str().unwrap_or_default());
                let is_prefix = scope.is_empty() || scope.ends_with(['/', '*']);
                let has_role = used.is_login
                    && used.role.as_ref().is_some_and(|used_role| used_role.ends_with(&format!("/{role}")));
                (used.path == scope || is_prefix && used.path.starts_with(scope.trim_end_matches('*')))
                    && (role.is_empty() || has_role)
            });
            fitting.max_by_key(|(_, quota)| (quota["role"].as_str() > Some(""), text(&quota["path"]).len()))
        };
        let concerned = |used| {
            let [old, new] = [0, 1].map(|side| applying(side, used));
            if [old, new].iter().flatten().any(|(name, _)| *name == path) { new } else { None }
        };
        let of_request: Vec<_> = self.requests.iter().map(concerned).collect();
        let mut windows = BTreeMap::<_, VecDeque<i64>>::new();
        let mut refused = Vec::new();
        let mut peak = 0;
        for observation in &self.observations.all {
            let Some((name, quota)) = of_request[observation.request as usize] else { continue };
            let window = windows.entry((name, observation.address)).or_default();
            let begins = observation.at_us - quota["interval"].as_i64().unwrap_or(1) * SECOND_US;
            window.drain(..window.partition_point(|at| *at <= begins));
            window.push_back(observation.at_us);
            peak = peak.max(window.len());
            if Some(window.len() as f64) > quota["rate"].as_f64() {
                refused.push(observation);
            }
        }
        let peak = format!("The log has up to {peak} requests from one address in its interval");
        match () {
            () if !refused.is_empty() => {
                Impact::new(Lost, format!("{peak}, so some get 429")).concerning(self.senders(refused))
            }
            () if self.observations.is_partial => {
                Impact::new(Undecided, "Not all requests of the log could be counted")
            }
            () => Impact::new(Inferred, peak),
        }
    }
}

fn sum<'u>(uses: impl Iterator<Item = (&'u Use, u64)>) -> Users {
    let mut sums: BTreeMap<ClientName, u64> = BTreeMap::new();
    uses.for_each(|(used, times)| {
        *sums.entry(used.client.clone().unwrap_or(ClientName::Anonymous)).or_default() += times
    });
    let mut users: Users = sums.into_iter().collect();
    users.sort_by_key(|(_, times)| Reverse(*times));
    users
}

#[cfg(test)]
impl LoggedUse {
    /// A log in which one client has made each of these requests once.
    pub(super) fn of_requests(requests: Vec<Use>) -> Self {
        let client = ClientName::Entity { name: "shop".into(), role: None };
        let requests =
            requests.into_iter().map(|used| Use { client: Some(client.clone()), succeeded: 1, ..used });
        Self { requests: requests.collect(), observations: Observations::default(), salts: Vec::new() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use vaultquake_auditlog::ObservedToken;

    const LOGIN: u32 = 0;
    const READ: u32 = 1;
    const DAY: Lifetime = Lifetime { ttl: 86_400, max: 86_400, uses: u64::MAX };

    /// The requests of one token of the role `app`: the second, the kind, and whether it comes from 10.0.0.1
    /// or 10.9.0.1.
    fn log(seen: &[(i64, u32, u32)]) -> LoggedUse {
        let used = |path: &str, is_login| Use {
            path: path.to_owned(),
            role: Some("app".to_owned()),
            is_login,
            succeeded: 1,
            ..Use::default()
        };
        let mut observations = Observations::default();
        observations.tokens.push(ObservedToken { accessor: "accessor".to_owned(), issued_us: None });
        observations.addresses = ["10.0.0.1", "10.9.0.1"].map(|text| text.parse().ok()).to_vec();
        let observation = |&(at_s, request, address)| Observation {
            at_us: at_s * SECOND_US,
            request,
            token: Some(0),
            address,
        };
        observations.hours = seen.iter().map(|(at_s, ..)| at_s / 3600).collect();
        observations.all = seen.iter().map(observation).collect();
        let requests = vec![used("auth/approle/login", true), used("kv/app", false)];
        LoggedUse { requests, observations, salts: Vec::new() }
    }

    #[test]
    fn a_token_that_is_used_after_65_s_does_not_survive_a_ttl_of_60() {
        let kind = |new, last_s| {
            DAY.impact(new, "app", Some(&log(&[(0, LOGIN, 0), (1, READ, 0), (last_s, READ, 0)]))).kind
        };
        assert_eq!(kind(Lifetime { ttl: 60, ..DAY }, 65), Lost);
        assert_eq!(kind(Lifetime { uses: 1, ..DAY }, 2), Lost);
        assert_eq!(kind(Lifetime { uses: 2, ..DAY }, 2), Inferred);
        // The log ends before the token would.
        assert_eq!(kind(Lifetime { ttl: 60, ..DAY }, 30), Undecided);
        assert_eq!(DAY.impact(Lifetime { ttl: 60, ..DAY }, "app", None).kind, Undecided);
    }

    #[test]
    fn a_quota_counts_each_address_by_itself() {
        let quota = json!({ "path": "kv/", "rate": 2, "interval": 10 });
        let quotas = [BTreeMap::new(), BTreeMap::from([("limit".to_owned(), quota)])];
        let kind = |third| log(&[(0, READ, 0), (1, READ, 0), third]).quota("limit", &quotas).kind;
        assert_eq!([(2, READ, 0), (2, READ, 1), (12, READ, 0)].map(kind), [Lost, Inferred, Inferred]);
    }

    #[test]
    fn a_network_must_hold_every_address_of_the_role() {
        let networks = Networks::parse(&json!(["10.0.0.0/24"])).unwrap();
        let kind =
            |seen: &[_], binds_tokens| log(seen).narrower_networks("app", &networks, binds_tokens).kind;
        assert_eq!(kind(&[(0, LOGIN, 0), (1, READ, 0)], true), Inferred);
        assert_eq!(kind(&[(0, LOGIN, 0), (1, LOGIN, 1)], false), Lost);
        assert_eq!(kind(&[(0, LOGIN, 0), (1, READ, 1)], true), Lost);
        assert_eq!(kind(&[(0, LOGIN, 0), (1, READ, 1)], false), Undecided);
        assert_eq!(kind(&[], false), Undecided);
    }

    #[test]
    fn two_days_that_are_a_month_apart_are_no_month() {
        let days =
            |days: &[i64]| log(&days.iter().map(|day| (day * 86_400, READ, 0)).collect::<Vec<_>>()).days();
        assert_eq!((days(&[0, 1, 34, 35]), days(&[0, 7, 14, 21, 28, 35])), (2, 35));
    }

    #[test]
    fn a_token_is_found_by_its_accessor() {
        let log = log(&[(0, LOGIN, 0), (1, READ, 0)]);
        assert_eq!(["accessor", "other"].map(|accessor| log.users_of_token(accessor).len()), [1, 0]);
    }
}
