//! Compares what the two versions of an upgrade use. A process grows with its age and its work, so only
//! processes in the same role, after the same time under load and of similar age are compared. There are few
//! of them, and their samples are not independent. So no probability is given: a difference counts if it is
//! large and the samples hardly overlap.

use super::from_load::LEASE_BYTES;
use super::samples::{Sample, Samples, Stretch};
use super::shape::quantile;
use super::trend::material;
use super::words::span;
use vaultquake_model::{Gauge, Role, RunInfo, VersionUsage, VersionUsageRow};

const SAMPLES_MIN: usize = 3;
const MORE: f64 = 1.2;
const CONNECTION_BYTES: f64 = 131_072.0;
const CONNECTION_GOROUTINES: f64 = 2.0;
/// Processes of this age have warmed up. Of younger ones, neither may be twice as old as the other.
const WARM_MS: f64 = 300e3;

pub fn compare(info: &RunInfo, samples: &Samples) -> Option<VersionUsage> {
    info.upgraded_to.as_ref()?;
    // The active node of a copy has read the whole store before the load.
    let roles =
        [Role::Active, Role::Standby].into_iter().skip(usize::from(info.scenario.deployment.from_snapshot));
    let mut rows = Vec::new();
    for gauge in [Gauge::Memory, Gauge::Goroutines] {
        let stretches = samples.stretches(gauge, None);
        rows.extend(roles.clone().filter_map(|role| row(&stretches, gauge, role)));
    }
    Some(VersionUsage { summary: summary(&rows), rows })
}

fn row(stretches: &[Stretch], gauge: Gauge, role: Role) -> Option<VersionUsageRow> {
    // Nobody knows what a process did before the run.
    let sides = [false, true].map(|is_upgraded| {
        let fits = move |first: &Sample| {
            first.is_upgraded == is_upgraded && first.usage.role == role && first.usage.started_ms >= 0.0
        };
        stretches.iter().filter(move |stretch| fits(stretch.first()))
    });
    let after_ms = sides.clone().map(|side| side.map(Stretch::watched_ms).fold(0.0, f64::max));
    let after_ms = after_ms[0].min(after_ms[1]);
    let [old, new] = sides.map(|side| -> Vec<&Sample> {
        let late = side.flat_map(|stretch| {
            let window = stretch.first().t_ms + after_ms / 2.0..=stretch.first().t_ms + after_ms + 1e3;
            stretch.samples.iter().filter(move |sample| window.contains(&sample.t_ms))
        });
        late.collect()
    });
    let ages = [&old, &new].map(|side| quantile(side.iter().map(|it| it.t_ms - it.usage.started_ms), 0.5));
    let younger = ages[0].min(ages[1]);
    let older = ages[0].max(ages[1]);
    if old.len().min(new.len()) < SAMPLES_MIN || after_ms == 0.0 || younger < WARM_MS && older > 2.0 * younger
    {
        return None;
    }
    let of = |side: &[&Sample], gauge, share| quantile(side.iter().filter_map(|it| it.value(gauge)), share);
    let old_value = of(&old, gauge, 0.5);
    let new_value = of(&new, gauge, 0.5);
    // The new version comes later. By then the load holds more leases, and each outage has made it open
    // connections.
    let more = |gauge| (of(&new, gauge, 0.5) - of(&old, gauge, 0.5)).max(0.0);
    let expected = match gauge {
        Gauge::Memory => {
            old_value + more(Gauge::Leases) * LEASE_BYTES + more(Gauge::OpenFiles) * CONNECTION_BYTES
        }
        _ => old_value + more(Gauge::OpenFiles) * CONNECTION_GOROUTINES,
    };
    let needs_more = new_value >= (expected * MORE).max(expected + 4.0 * material(gauge, 0.0))
        && of(&new, gauge, 0.25) > of(&old, gauge, 0.75);
    Some(VersionUsageRow { gauge, role, after_ms, old: old_value as u64, new: new_value as u64, needs_more })
}

fn summary(rows: &[VersionUsageRow]) -> String {
    let role = |row: &VersionUsageRow| if row.role == Role::Active { "the active node" } else { "a standby" };
    let described = |row: &VersionUsageRow| {
        let [old, new] = [row.old, row.new].map(|value| row.gauge.amount(value as f64));
        format!("{} of {} {old} → {new} after {}", row.gauge.words(), role(row), span(row.after_ms))
    };
    let listed = |rows: Vec<&VersionUsageRow>| rows.into_iter().map(described).collect::<Vec<_>>().join(", ");
    let more: Vec<_> = rows.iter().filter(|row| row.needs_more).collect();
    let unseen = match [Role::Active, Role::Standby].map(|role| rows.iter().any(|row| row.role == role)) {
        [false, false] => {
            return "What the versions use was not compared: they had no processes of similar age in the \
                    same role under load."
                .to_owned();
        }
        [false, true] => " The active node was not compared.",
        [true, false] => " Standbys were not compared.",
        [true, true] => "",
    };
    if more.is_empty() {
        format!(
            "The new version was not seen to need more memory or goroutines for the same load: {}.{unseen}",
            listed(rows.iter().collect())
        )
    } else {
        format!("The new version needs more for the same load: {}.{unseen}", listed(more))
    }
}
