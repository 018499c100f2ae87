//! The risks of a deployment, the worst first: what the drills have shown, and what the files alone show.
//!
//! A risk is a cause, so several drills can show the same one. The order depends on the kind of harm, and then on the outage
//! in a month. A person's time outweighs what differs between two runs, so the same files give the same order.

mod measured;

use crate::assessment::{Forecast, Risk};
use crate::variant::Variant;
use vaultquake_intake::{Harm, Place, Weakness};

pub const SLOW_FAILOVER: &str = "slow-failover";
pub const BALANCER_KEEPS_NODE: &str = "balancer-keeps-node";
pub const LOST_WRITES: &str = "lost-writes";
pub const PAGES_NOBODY: &str = "outage-pages-nobody";

/// The weaknesses that only make a failover longer.
const SLOW_BY_FILES: [&str; 2] = [SLOW_FAILOVER, "balancer-checks-slowly"];

pub fn client_risk(id: &str) -> String {
    format!("client-{id}")
}

/// `others` are those of the backup, of growth and of the calendar.
pub fn risks(variant: &Variant, forecast: &Forecast, others: Vec<Risk>) -> Vec<Risk> {
    let mut risks = measured::risks(variant, forecast);
    let measured = risks.len();
    for weakness in &variant.deployment.weaknesses {
        let has_run = forecast.events.iter().any(|cost| Some(cost.event) == weakness.shown_by);
        match risks[..measured].iter_mut().find(|risk| explains(weakness, risk)) {
            Some(risk) => {
                add_places(risk, &weakness.places);
                risk.causes.push(weakness.what.clone());
                risk.advice = Some(weakness.advice.clone());
            }
            // It names a time, which the drill has measured.
            None if weakness.code == SLOW_FAILOVER && has_run => {}
            None => match risks[measured..].iter_mut().find(|risk| risk.what == weakness.what) {
                Some(risk) => add_places(risk, &weakness.places),
                None => {
                    let alike =
                        risks.iter().filter(|risk| risk.id.split('#').next() == Some(weakness.code)).count();
                    let id = if alike == 0 {
                        weakness.code.to_owned()
                    } else {
                        format!("{}#{}", weakness.code, alike + 1)
                    };
                    let risk = Risk::new(id, weakness.harm, weakness.what.clone()).advising(&weakness.advice);
                    risks.push(risk.at(weakness.places.clone()));
                }
            },
        }
    }
    risks.extend(others);
    risks.sort_by(|a, b| a.harm.cmp(&b.harm).then(b.month_s.total_cmp(&a.month_s)));
    risks
}

/// Whether the drill that can show the weakness has shown this risk, and both are about the same file.
fn explains(weakness: &Weakness, risk: &Risk) -> bool {
    let shares_a_file =
        weakness.places.iter().any(|own| risk.places.iter().any(|other| own.file == other.file));
    let is_shown = weakness.shown_by.is_some_and(|event| risk.events.contains(&event));
    let fits = SLOW_BY_FILES.contains(&weakness.code) == (risk.id == SLOW_FAILOVER);
    is_shown && shares_a_file && fits
}

fn add_places(risk: &mut Risk, places: &[Place]) {
    for place in places {
        if !risk.places.contains(place) {
            risk.places.push(place.clone());
        }
    }
}

impl Risk {
    pub fn new(id: impl Into<String>, harm: Harm, what: String) -> Self {
        let (causes, places, events, evidence, month_s, advice) = Default::default();
        Self { id: id.into(), harm, what, causes, places, events, evidence, month_s, advice }
    }

    pub fn at(mut self, places: impl IntoIterator<Item = Place>) -> Self {
        add_places(&mut self, &Vec::from_iter(places));
        self
    }

    pub fn advising(self, advice: &str) -> Self {
        Self { advice: Some(advice.to_owned()), ..self }
    }
}

#[cfg(test)]
mod tests;
