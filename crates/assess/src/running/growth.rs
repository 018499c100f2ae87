//! When growth at its present rate breaks a promise or fills a disk.

use crate::assessment::{Risk, Standing, Topic};
use crate::statements::Statements;
use crate::variant::Variant;
use crate::words::{about, capitalised, duration};
use vaultquake_inspect::intake::running::{LeaseGrowth, Record, api_location};
use vaultquake_inspect::intake::{Code, Harm, LEASES_MAX};
use vaultquake_model::{Fill, Span, thousands};

const DAY_S: f64 = 86_400.0;
/// Load rises and falls within a day, so a shorter time shows no trend.
const TREND_MIN: Span = Span::from_secs(20 * 3600);
/// The record that is nearest to this age is compared, because load also follows the week.
const BASELINE_S: f64 = 7.0 * DAY_S;
/// What happens within the month of the forecast is a risk.
const SOON_DAYS: f64 = 30.0;
const HORIZON_DAYS: f64 = 365.0;

pub struct Growth<'r> {
    leases: Option<LeaseGrowth>,
    /// An earlier record, and its age.
    baseline: Option<(&'r Record, Span)>,
}

struct Limit {
    days: f64,
    /// A clause that "in 9 days" can follow.
    what: String,
    observed: Span,
    code: Code,
    harm: Harm,
}

fn per_day(now: u32, before: u32, age: Span) -> f64 {
    (f64::from(now) - f64::from(before)) * DAY_S / age.0.as_secs_f64()
}

impl<'r> Growth<'r> {
    pub fn of(record: &Record, earlier: &[&'r Record]) -> Self {
        let aged = earlier.iter().filter_map(|old| {
            Some((*old, Span(record.collected_at.duration_since(old.collected_at).try_into().ok()?)))
        });
        let baseline = aged
            .filter(|(_, age)| !age.0.is_zero())
            .min_by_key(|(_, age)| (*age < TREND_MIN, (age.0.as_secs_f64() - BASELINE_S).abs() as u64));
        let of_records = baseline.and_then(|(old, observed)| {
            Some(LeaseGrowth { per_day: per_day(record.size.leases?, old.size.leases?, observed), observed })
        });
        let of_history = record.history.as_ref().and_then(|history| history.leases);
        Self {
            leases: of_records.into_iter().chain(of_history).max_by_key(|growth| growth.observed),
            baseline,
        }
    }

    /// `None` unless they grow.
    pub fn leases_per_day(&self) -> Option<f64> {
        self.leases.map(|growth| growth.per_day).filter(|count| *count >= 1.0)
    }

    pub fn state(&self, variant: &Variant, record: &Record, statements: &mut Statements) {
        let before = statements.counts();
        let mut text = match (
            self.leases.map(|growth| duration(growth.observed.0.as_secs_f64())),
            self.leases_per_day(),
        ) {
            (None, _) => "How fast the leases grow is not known. Add --prometheus, or assess again tomorrow \
                          with the same --out."
                .to_owned(),
            (Some(time), None) => format!("The leases did not grow in the last {time}."),
            (Some(time), Some(count)) => {
                format!("In the last {time} the leases grew by {} a day.", about(count))
            }
        };
        let mut limits = self.lease_limits(variant, record);
        limits.extend(self.first_full_disk(record));
        for Limit { days, what, observed, code, harm } in
            limits.into_iter().filter(|limit| limit.days < HORIZON_DAYS)
        {
            let clause = if days > 0.0 {
                format!("at the present rate, {what} in {}.", duration(days * DAY_S))
            } else {
                format!("{what} already.")
            };
            text += &format!(" {}", capitalised(&clause));
            if days < SOON_DAYS && observed >= TREND_MIN {
                let risk = Risk::new(code, harm, capitalised(&clause)).at([api_location(&record.address)]);
                statements.risks.push(Risk { id: format!("{}-soon", risk.id), ..risk });
            }
        }
        let has_trend = self.leases.is_some_and(|growth| growth.observed >= TREND_MIN);
        if self.leases.is_some() && !has_trend {
            text += " Less than a day shows no trend.";
        }
        statements.state(
            Topic::Growth,
            if has_trend { Standing::OnTrack } else { Standing::Undecided },
            before,
            text,
            None,
        );
    }

    fn lease_limits(&self, variant: &Variant, record: &Record) -> Vec<Limit> {
        let (Some(growth), Some(rate), Some(now)) =
            (self.leases, self.leases_per_day(), record.size.leases.map(f64::from))
        else {
            return Vec::new();
        };
        let limit = |leases: f64, what, code| Limit {
            days: (leases - now) / rate,
            what,
            observed: growth.observed,
            code,
            harm: Harm::Outage,
        };
        let warns = format!("the leases pass the server's warning at {}", thousands(LEASES_MAX as u64));
        let mut limits: Vec<_> =
            (now < LEASES_MAX).then(|| limit(LEASES_MAX, warns, Code::LeasesGrow)).into_iter().collect();
        if let Some((takeover, promise)) = variant.takeover.get().zip(variant.deployment.promises.failover) {
            let promise_s = promise.0.as_secs_f64();
            let what =
                format!("the election and the loading take longer than the promised {}", duration(promise_s));
            limits.push(limit(
                now * (promise_s - takeover.elected_s) / takeover.loaded_s,
                what,
                Code::SlowTakeover,
            ));
        }
        limits
    }

    /// Without an earlier record, only the room that new leases take is known.
    fn first_full_disk(&self, record: &Record) -> Option<Limit> {
        let disks = record.nodes.iter().flat_map(|node| node.disks.iter().map(move |disk| (node, disk)));
        let limits = disks.filter(|(node, disk)| record.may_need(node, disk)).filter_map(|(node, disk)| {
            let measured = self.baseline.and_then(|(old, age)| {
                let of_node = old.nodes.iter().find(|earlier| earlier.node == node.node)?;
                let before = of_node.disks.iter().find(|earlier| earlier.path == disk.path)?;
                Some((per_day(disk.used_mib, before.used_mib, age), age))
            });
            let of_leases = if node.store_disk() == Some(disk) { self.leases } else { None };
            let (mib_per_day, observed) = measured.or(of_leases
                .map(|growth| (growth.per_day * Fill::BYTES_EACH as f64 / 1_048_576.0, growth.observed)))?;
            // A log may be rotated only once a week.
            let is_certain = measured.is_some()
                && observed.0.as_secs_f64() > BASELINE_S - DAY_S
                && record.content_of(node, disk).is_some();
            if mib_per_day > 0.0 {
                Some(Limit {
                    days: f64::from(disk.free_mib) / mib_per_day,
                    what: format!("the disk {} of {} is full", disk.path.display(), node.node),
                    observed,
                    code: Code::DiskFills,
                    harm: if is_certain { Harm::NeedsPerson } else { Harm::Outage },
                })
            } else {
                None
            }
        });
        limits.min_by(|one, other| one.days.total_cmp(&other.days))
    }
}
