//! Promises about certificates, keys and credentials: how long they live, and how often keys are rotated.

use super::measurement::{Judged, Measurement, ms_in, not_a_time};
use super::verdict_of;
use crate::facts::Facts;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use std::collections::BTreeMap;
use vaultquake_model::{Bound, Certificate, Comparison, Event, Operation, Verdict, Workload};

/// The server counts in whole seconds.
const WHOLE_SECOND_MS: f64 = 1_000.0;

pub fn overstay(facts: &Facts, bound: Bound) -> Judged {
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    let all = crate::invariants::overstays_ms(facts);
    let [least, most] = [0, 1].map(|side| all.iter().map(|times| times[side] * unit).fold(0.0, f64::max));
    let measurement = match Measurement::exact(&bound, least) {
        _ if all.is_empty() => Measurement::unknown("no database user was seen"),
        _ if most.is_finite() => Measurement::polled(&bound, most, most - least),
        so_far if so_far.verdict == Verdict::Pass => {
            so_far.doubted("a user still existed when the run ended".to_owned())
        }
        so_far => so_far,
    };
    Measurement { samples: all.len() as u64, ..measurement }.into()
}

/// How long each certificate was valid after it was issued, which happened between the request and its
/// response.
pub fn certificate_ttl(facts: &Facts, bound: Bound) -> Judged {
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    let ends_ms: BTreeMap<&str, f64> = facts
        .events()
        .filter_map(|(_, event)| match event {
            Event::Certificate { serial, der } => {
                let certificate = Certificate::parse(&STANDARD.decode(der).ok()?).ok()?;
                Some((serial.as_str(), certificate.not_after_s as f64 * 1e3))
            }
            _ => None,
        })
        .collect();
    let began_ms = facts.run.info.started_at.as_millisecond() as f64;
    let issued = facts.read_operations(|kind| kind == Workload::PkiIssue).filter(|op| op.is_ok());
    let lives = issued.filter_map(|op| {
        let end_ms = ends_ms.get(op.subject.as_deref()?)? - began_ms;
        // The promise is about the role, so the time counts on the issuer's clock.
        let offsets_s = facts.clocks.offsets_s(None, op.sent_ms()..=op.done_ms());
        let shortest = end_ms - op.done_ms() - *offsets_s.last()? as f64 * 1e3;
        let longest = end_ms - op.sent_ms() - offsets_s[0] as f64 * 1e3;
        Some([shortest, longest + WHOLE_SECOND_MS].map(|ms| ms * unit))
    });
    let lives: Vec<[f64; 2]> = lives.collect();
    let verdict = |life: &[f64; 2]| match bound.comparison {
        Comparison::Equal if life[0] <= bound.value && bound.value <= life[1] => Verdict::Pass,
        _ => verdict_of(&bound, *life),
    };
    let Some(worst) = lives.iter().max_by_key(|life| verdict(life)) else {
        return Measurement::unknown("no certificate was issued").into();
    };
    let measured = Some(worst[0]);
    let interval = Some(*worst);
    let samples = lives.len() as u64;
    let verdict = verdict(worst);
    Measurement { measured, interval, samples, verdict, note: String::new() }.into()
}

/// The time to live of the issued credentials. One that misses the promise counts first, then the one
/// furthest from it. Not judged if the scenario sets another time to live.
pub fn credentials_ttl(facts: &Facts, bound: Bound) -> Judged {
    if ms_in(bound.unit, 1.0).is_none() {
        return not_a_time(&bound);
    }
    let scenario = &facts.run.info.scenario;
    if let (Some(tested), Some((_, engine))) = (scenario.lease_ttl, scenario.blueprint.database()) {
        let reason = format!("documented TTL {}, tested with {tested}: see lease-expiry", engine.default_ttl);
        return Measurement::unknown(reason).into();
    }
    let given = facts.read_operations(|kind| kind == Workload::DatabaseCreds).filter(|op| op.is_ok());
    let granted = |op: &Operation| {
        // The time to live counts down while a slow request is still being answered, and is then rounded.
        let left_ms = op.ttl_s? as f64 * 1e3;
        let left = ms_in(bound.unit, left_ms)?;
        let at_most = ms_in(bound.unit, left_ms + WHOLE_SECOND_MS / 2.0 + op.done_ms() - op.sent_ms())?;
        let is_as_promised = bound.comparison == Comparison::Equal && (left..=at_most).contains(&bound.value);
        Some(if is_as_promised { bound.value } else { left })
    };
    let ttls: Vec<f64> = given.filter_map(|op| granted(&op)).collect();
    let misses = |ttl: &&f64| !bound.holds(**ttl);
    let off = |ttl: &&f64| (*ttl - bound.value).abs();
    let Some(worst) = ttls.iter().max_by(|a, b| misses(a).cmp(&misses(b)).then(off(a).total_cmp(&off(b))))
    else {
        return Measurement::unknown("no credentials were issued").into();
    };
    Measurement { samples: ttls.len() as u64, ..Measurement::exact(&bound, *worst) }.into()
}

/// The longest time between two acknowledged rotations. A promise about months is tested with seconds.
pub fn rotation(facts: &Facts, bound: Bound) -> Judged {
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    let rotations = facts.history().key_versions().iter().filter(|op| op.op == Workload::TransitRotate);
    let mut at_ms: Vec<f64> = rotations.map(|op| op.done_ms()).collect();
    at_ms.sort_by(f64::total_cmp);
    let longest_ms = at_ms.windows(2).map(|pair| pair[1] - pair[0]).reduce(f64::max);
    let Some(longest_ms) = longest_ms else {
        return Measurement::unknown("fewer than two rotations were acknowledged").into();
    };
    let samples = at_ms.len() as u64 - 1;
    let note = format!("{} rotations, at most {:.1} s apart", at_ms.len(), longest_ms / 1e3);
    let figure = Measurement { samples, note, ..Measurement::exact(&bound, longest_ms * unit) };
    let since_ms = facts.load_end_ms - at_ms[at_ms.len() - 1];
    if figure.verdict == Verdict::Pass && since_ms > longest_ms && !bound.holds(since_ms * unit) {
        return figure.doubted(format!("no rotation in the last {:.1} s of the load", since_ms / 1e3)).into();
    }
    figure.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use rcgen::{CertificateParams, KeyPair};
    use std::time::{Duration, UNIX_EPOCH};
    use vaultquake_model as model;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{DatabaseEngine, DatabaseRole, Mount, Outcome, Span};

    fn bound(text: &str) -> Bound {
        text.parse().unwrap()
    }

    #[test]
    fn rotations_are_as_far_apart_as_their_answers() {
        let rotated =
            |until_ms| {
                RunBuilder::new()
                    .load("transit.rotate", "leader", 0.5)
                    .phases(0.0, 1e3, 2e3, 20e3)
                    .traffic(0, 0.0, until_ms, |t_ms| {
                        if t_ms == 4e3 { Response::timeout() } else { Response::ok(5.0) }
                    })
                    .build()
            };
        let run = rotated(10e3);
        let figure = rotation(&Facts::of(&run), bound("<= 3 s")).figure;
        assert_eq!((figure.measured, figure.samples, figure.verdict), (Some(4.0), 3, Verdict::Fail));
        assert_eq!(figure.note, "4 rotations, at most 4.0 s apart");
        assert_eq!(rotation(&Facts::of(&run), bound("<= 2160 h")).figure.verdict, Verdict::Pass);
        let stopped = rotation(&Facts::of(&run), bound("<= 5 s")).figure;
        assert_eq!(
            (stopped.verdict, stopped.note.as_str()),
            (Verdict::Inconclusive, "no rotation in the last 6.0 s of the load")
        );
        let once = rotated(2e3);
        assert_eq!(rotation(&Facts::of(&once), bound("<= 3 s")).figure.verdict, Verdict::Inconclusive);
    }

    #[test]
    fn credentials_live_as_long_as_their_answer_says() {
        let mut run = RunBuilder::new()
            .load("database.creds", "any", 1.0)
            .phases(0.0, 1e3, 2e3, 5e3)
            .traffic(0, 0.0, 3e3, |_| Response::ok(30.0))
            .build();
        let judged = |run: &SavedRun| credentials_ttl(&Facts::of(run), bound("= 1 h")).figure;
        assert_eq!(judged(&run).verdict, Verdict::Inconclusive, "no answer names a time");
        run.history.iter_mut().for_each(|op| op.ttl_s = Some(3_600));
        assert_eq!((judged(&run).samples, judged(&run).verdict), (3, Verdict::Pass));
        run.history[0].ttl_s = Some(3_599);
        assert_eq!(judged(&run).verdict, Verdict::Fail);
        run.history[0].done_us += 600_000;
        assert_eq!(judged(&run).verdict, Verdict::Pass, "the server rounds 3,599.4 s down");
        run.history[1].ttl_s = Some(3_598);
        assert_eq!(judged(&run).verdict, Verdict::Fail, "a quick response explains no two seconds");
        run.history[1].done_us += 2_500_000;
        assert_eq!(judged(&run).verdict, Verdict::Pass, "a slow one does");
        run.history[1].ttl_s = Some(1_800);
        assert_eq!((judged(&run).measured, judged(&run).verdict), (Some(0.5), Verdict::Fail));
        run.history[2].ttl_s = Some(3_700);
        assert_eq!(credentials_ttl(&Facts::of(&run), bound("<= 1 h")).figure.verdict, Verdict::Fail);
        let roles = vec![DatabaseRole { name: "app".into(), grants: None }];
        let default_ttl = Span::from_secs(3_600);
        let max_ttl = Span::from_secs(86_400);
        let engine = DatabaseEngine { connection: "app-db".into(), default_ttl, max_ttl, roles };
        let mount = Mount { path: "database".into(), empty: false, engine: model::Engine::Database(engine) };
        run.info.scenario.blueprint.mounts.push(mount);
        run.info.scenario.lease_ttl = Some(Span::from_secs(5));
        assert_eq!(judged(&run).verdict, Verdict::Inconclusive);
        assert!(judged(&run).note.contains("tested with 5s"), "{}", judged(&run).note);
    }

    #[test]
    fn a_certificate_lives_from_the_moment_it_is_issued() {
        let mut run = RunBuilder::new()
            .load("pki.issue", "leader", 1.0)
            .phases(0.0, 1e3, 2e3, 5e3)
            .traffic(0, 0.0, 3e3, |_| Response::ok(300.0))
            .build();
        assert_eq!(certificate_ttl(&Facts::of(&run), bound("= 1 h")).figure.verdict, Verdict::Inconclusive);
        let began_s = run.info.started_at.as_second() as u64;
        for (number, op) in run.history.iter_mut().enumerate() {
            assert_eq!(op.outcome, Outcome::Ok);
            op.subject = Some(number.to_string().into());
            let mut params = CertificateParams::new(vec!["service.example.com".to_owned()]).unwrap();
            params.not_after = (UNIX_EPOCH + Duration::from_secs(began_s + number as u64 + 3_600)).into();
            let der = params.self_signed(&KeyPair::generate().unwrap()).unwrap().der().to_vec();
            let event = Event::Certificate { serial: number.to_string(), der: STANDARD.encode(der) };
            run.journal.push(vaultquake_model::Entry { t_ms: 5_500.0, event });
        }
        let facts = Facts::of(&run);
        let figure = certificate_ttl(&facts, bound("= 1 h")).figure;
        assert_eq!((figure.samples, figure.verdict), (3, Verdict::Pass));
        for wrong in ["= 24 h", "<= 59 min"] {
            assert_eq!(certificate_ttl(&facts, bound(wrong)).figure.verdict, Verdict::Fail, "{wrong}");
        }
    }
}
