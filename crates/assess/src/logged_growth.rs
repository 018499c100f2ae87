//! What the logins of an audit log add up to: leases, which end, and entities, which do not.

use crate::assessment::Risk;
use crate::words::about;
use vaultquake_inspect::intake::{Code, Harm, LEASES_MAX};
use vaultquake_inspect::traffic::{EntityGrowth, Rates};
use vaultquake_model::thousands;

pub const FEWER_LEASES: &str = "Let clients keep and renew their tokens. A shorter `token_ttl` helps too, \
                                but it must stay longer than an outage.";
const FEWER_ENTITIES: &str = "Let the auth method name its aliases after something that lasts, such as the \
    role, and not after the instance or the job. Those clients then share an entity, so check your groups \
    and templated policies first.";

/// New entities in a year. A leader loads so many in about the time of the leases at which the server warns.
const ENTITIES_MAX: f64 = 50_000.0;
/// Fewer give no rate.
const CREATED_MIN: u64 = 20;
/// A new fleet may take this long for its first logins.
const ROLLOUT_MINUTES: i64 = 15;

pub struct LoggedGrowth {
    pub text: String,
    pub risks: Vec<Risk>,
    pub undecided: Vec<String>,
}

impl LoggedGrowth {
    pub fn of(log: &Rates) -> Self {
        let text = format!(
            "{} logins a second, times the TTL of their tokens, add up to {} leases.",
            about(log.logins),
            about(log.leases.round())
        );
        let risk = if log.leases > LEASES_MAX {
            let limit = thousands(LEASES_MAX as u64);
            let what =
                format!("{text} Each new leader has to load them all, and the server warns from {limit} on.");
            Some(Risk::new(Code::LeasesGrow, Harm::Outage, what).advising(FEWER_LEASES))
        } else {
            None
        };
        let mut growth =
            Self { text, risks: risk.into_iter().collect::<Vec<_>>(), undecided: log.unread.clone() };
        if let Some(entities) = log.entities.as_ref().filter(|entities| entities.created >= CREATED_MIN) {
            growth.add_entities(entities);
        }
        growth
    }

    fn add_entities(&mut self, EntityGrowth { method, created, per_day, minutes }: &EntityGrowth) {
        let mut text = format!("Logins made {} new entities in the log", thousands(*created));
        text += &if method.is_empty() { ".".to_owned() } else { format!(", chiefly those of `{method}`.") };
        let per_year = (per_day * 365.0).round();
        if per_year > ENTITIES_MAX && *minutes < ROLLOUT_MINUTES {
            text += " Give a log of an hour or more, to tell growth from the first logins of a new fleet.";
            self.undecided.push(text.clone());
        } else if per_year > ENTITIES_MAX {
            text += &format!(" At that rate, a year adds {}.", about(per_year));
            let what = format!("{text} Entities never expire, and each new leader has to load them all.");
            self.risks.push(Risk::new(Code::EntitiesGrow, Harm::Outage, what).advising(FEWER_ENTITIES));
        }
        self.text += &format!(" {text}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_logins_with_a_long_ttl_are_a_risk() {
        let risks = |leases| LoggedGrowth::of(&Rates { logins: 1.0, leases, ..Rates::default() }).risks.len();
        assert_eq!([risks(3_600.0), risks(2_764_800.0)], [0, 1]);
    }

    #[test]
    fn entities_are_a_risk_if_many_are_made_for_long() {
        let judged = |per_day, minutes| {
            let entities = Some(EntityGrowth { method: "gcp".into(), created: 500, per_day, minutes });
            let growth = LoggedGrowth::of(&Rates { entities, ..Rates::default() });
            (growth.risks.first().map(|risk| risk.code), growth.undecided.len())
        };
        assert_eq!(judged(1_000.0, 600), (Some(Code::EntitiesGrow), 0));
        assert_eq!([judged(10.0, 600), judged(1e6, 2)], [(None, 0), (None, 1)]);
    }
}
