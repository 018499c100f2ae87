//! `run --for`: stretches the steady phase or the random faults of a scenario to a long run.

use std::time::Duration;
use vaultquake_model::error::Result;
use vaultquake_model::{FaultKind, Scenario, Span, bail};

/// A weekend. The journal is in memory while a run is judged.
pub const LENGTH_MAX: Span = Span::from_secs(72 * 3600);
/// Each fault has its rows in `run.json` and `result.json`.
const FAULTS_MAX: f64 = 20_000.0;
/// For what comes before and after the load, and for a last fault that ends late.
const SPARE_TOKEN_LIFE: Duration = Duration::from_secs(3600);

/// Stretches the scenario. Returns a sentence for each thing that is now different from its file. `compare`
/// treats runs with different sentences as different, so the wording must not change.
///
/// # Errors
/// Why it cannot be stretched, with a way out.
pub fn stretch(scenario: &mut Scenario, length: Span) -> Result<Vec<String>> {
    check(scenario, length)?;
    let what = match &mut scenario.random {
        Some(random) => {
            random.lasting = length;
            "random faults start"
        }
        None => {
            scenario.steady = length;
            "the steady phase lasts"
        }
    };
    scenario.deployment.stretched_to = Some(length);
    let mut changes = vec![format!("a long run: {what} for {length}")];
    let recovery = scenario.recovery.within.0 + scenario.recovery.hold.0;
    let steady = if scenario.random.is_some() { scenario.steady.0 } else { Duration::ZERO };
    let last_fault = scenario.random.as_ref().map_or(Duration::ZERO, |random| random.lasts.to.0);
    let needed = scenario.warm_up.0 + steady + length.0 + last_fault + recovery + SPARE_TOKEN_LIFE;
    if let Some(max) = scenario.blueprint.approle.token_max_ttl.as_mut().filter(|max| max.0 < needed) {
        let raised = Span::from_secs(needed.as_secs().next_multiple_of(3600));
        changes.push(format!("token_max_ttl {max} documented, tested with {raised} to outlast the run"));
        *max = raised;
    }
    if scenario.load.iter().any(|load| load.workload.is_login()) {
        changes.push("the token of each login is revoked at once, in a request that is not measured".into());
    }
    Ok(changes)
}

fn check(scenario: &Scenario, length: Span) -> Result<()> {
    const INSTEAD: &str = "name a steady or random scenario, such as `read-latency` or `long-haul`";
    if length < Span::from_secs(1) || length > LENGTH_MAX {
        bail!("--for must be between 1s and {LENGTH_MAX}; use --repeat for more");
    }
    if scenario.load.iter().any(|load| load.rate.ramp_length().is_some()) {
        bail!("--for cannot stretch a ramp, which ends when it has found the limit; {INSTEAD}");
    }
    if !scenario.timeline.is_empty() || !scenario.actions.is_empty() {
        bail!("--for cannot stretch a `timeline`, whose steps have fixed times; use --repeat, or {INSTEAD}");
    }
    let Some(random) = &scenario.random else { return Ok(()) };
    if random.faults.iter().any(|(kind, _)| *kind == FaultKind::FillData) {
        let reason = "its small disk would fill by itself in a long run";
        bail!("--for does not work with `fill-data`: {reason}; remove it from `random.faults`");
    }
    if random.faults.iter().any(|(kind, _)| *kind == FaultKind::PowerLoss) {
        let reason = "a long run counts audit entries before they are on the disk";
        bail!(
            "--for does not work with `power-loss`: {reason}; use --repeat, or remove it from `random.faults`"
        );
    }
    let mean_s = (random.every.from.0 + random.every.to.0).as_secs_f64() / 2.0;
    let faults = length.0.as_secs_f64() / mean_s;
    if faults > FAULTS_MAX {
        let longest = Span::from_secs((FAULTS_MAX * mean_s) as u64);
        bail!(
            "--for {length} would draw about {faults:.0} faults, and the limit is {FAULTS_MAX}; use at most \
             --for {longest}, or raise `random.every`"
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{load_scenario, with_faults_drawn};
    use std::path::Path;

    fn shipped(name: &str) -> Scenario {
        load_scenario(&Path::new(env!("CARGO_MANIFEST_DIR")).join("shipped").join(name)).unwrap()
    }

    fn hours(hours: u64) -> Span {
        Span::from_secs(hours * 3600)
    }

    #[test]
    fn random_faults_keep_their_density_and_begin_like_those_of_a_shorter_run() {
        let mut scenario = shipped("soak/random-nodes.yaml");
        let short = with_faults_drawn(&scenario, 7).timeline;
        stretch(&mut scenario, hours(8)).unwrap();
        let long = with_faults_drawn(&scenario, 7).timeline;
        assert!(long.starts_with(&short));
        for hour in 0..8 {
            let faults = long.iter().filter(|step| (hours(hour)..hours(hour + 1)).contains(&step.at)).count();
            assert!((380..420).contains(&faults), "{faults} in hour {hour}");
        }
    }

    #[test]
    fn tokens_outlast_a_stretched_steady_phase() {
        let mut scenario = shipped("systems/workflow-steady.yaml");
        let changes = stretch(&mut scenario, hours(8)).unwrap();
        assert_eq!((scenario.steady, scenario.stretched_to()), (hours(8), Some(hours(8))));
        assert_eq!(scenario.blueprint.approle.token_max_ttl, Some(hours(10)));
        assert!(changes[1].starts_with("token_max_ttl 4h documented, tested with 10h"), "{changes:?}");
    }

    #[test]
    fn what_cannot_be_stretched_is_refused_and_stays_unchanged() {
        for (name, length, reason) in [
            ("failover/leader-kill.yaml", hours(1), "use --repeat"),
            ("changes/policy-changed.yaml", hours(1), "`timeline`"),
            ("steady/ramp.yaml", hours(1), "a ramp"),
            ("steady/read-latency.yaml", hours(73), "between 1s and 3d"),
            ("steady/read-latency.yaml", hours(0), "between 1s and 3d"),
            ("soak/random-nodes.yaml", hours(72), "at most --for 2d2h"),
        ] {
            let mut scenario = shipped(name);
            let refusal = stretch(&mut scenario, length).unwrap_err().to_string();
            assert!(refusal.contains(reason), "{refusal}");
            assert_eq!(scenario, shipped(name));
        }
    }
}
