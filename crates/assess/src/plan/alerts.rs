//! The user's alert rules and scrape jobs in the drills.

use serde_json::{Value, json};
use vaultquake_inspect::intake::Rules;
use vaultquake_model::AlertWatch;
use vaultquake_scenario::{Node, map};

pub const SCRAPE_FILE: &str = "files/scrape.yml";
const RULE_FILE: &str = "files/rules.yml";
/// The rules are sped up until the slowest waits this long.
const WAIT_S: f64 = 8.0;

pub fn files(rules: &Rules) -> impl Iterator<Item = (String, String)> {
    let scrape = rules.scrape.iter().map(|scrape| (SCRAPE_FILE.to_owned(), scrape.for_drills.clone()));
    scrape.chain([(RULE_FILE.to_owned(), rules.for_drills.clone())])
}

/// The key `alerts` of a drill.
pub fn key(rules: &Rules) -> Node {
    let scale = scale(rules);
    let scrape = rules.scrape.as_ref().map(|_| SCRAPE_FILE);
    let key = map! { "rule_files" => [RULE_FILE], "scale" => scale, "scrape" => scrape };
    let labels = if rules.labels.is_empty() { Value::Null } else { json!(rules.labels) };
    key.with("labels", Node::quoted(&labels))
}

/// The factor by which the drills shorten the times of the rules, rounded to two decimals.
pub fn scale(rules: &Rules) -> f64 {
    let longest_s = rules.alerts.iter().map(|alert| alert.value.1.0.as_secs_f64()).fold(0.0, f64::max);
    ((WAIT_S / longest_s).clamp(AlertWatch::SCALE_MIN, 1.0) * 100.0).round() / 100.0
}
