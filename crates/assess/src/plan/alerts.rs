//! The user's alert rules and scrape jobs in the drills, and how they differ from the given ones.

use crate::words::listed;
use serde_json::json;
use vaultquake_intake::Rules;
use vaultquake_model::FileDifference;
use vaultquake_scenario::{Node, map};

pub const SCRAPE_FILE: &str = "files/scrape.yml";
const RULE_FILE: &str = "files/rules.yml";
/// The rules are sped up until the slowest waits this long.
const WAIT_S: f64 = 8.0;
const SCALE_MIN: f64 = 0.05;

pub fn files(rules: &Rules) -> impl Iterator<Item = (String, String)> {
    let scrape = rules.scrape.iter().map(|scrape| (SCRAPE_FILE.to_owned(), scrape.for_drills.clone()));
    scrape.chain([(RULE_FILE.to_owned(), rules.for_drills.clone())])
}

/// The key `alerts` of a drill.
pub fn key(rules: &Rules) -> Node {
    let (scale, scrape) =
        ((scale(rules) * 100.0).round() / 100.0, rules.scrape.as_ref().map(|_| SCRAPE_FILE));
    let key = map! { "rule_files" => [RULE_FILE], "scale" => scale, "scrape" => scrape };
    key.with("labels", Node::quoted(&json!(Some(&rules.labels).filter(|labels| !labels.is_empty()))))
}

fn scale(rules: &Rules) -> f64 {
    let longest_s = rules.alerts.iter().map(|alert| alert.value.1.0.as_secs_f64()).fold(0.0, f64::max);
    (WAIT_S / longest_s).clamp(SCALE_MIN, 1.0)
}

pub fn differences(rules: &Rules) -> Vec<FileDifference> {
    let done = format!(
        "The rules were evaluated once a second, with {:.0} % of their times, without annotations and \
         without the labels that route alerts.",
        scale(rules) * 100.0
    );
    let scaled = FileDifference::minor(done, "who is notified, and with what text");
    let mut all = Vec::from_iter(rules.sources.iter().map(|source| scaled.clone().in_file(&source.file)));
    if rules.scrape.is_none() {
        let mut labels = rules.labels.clone();
        labels.entry("job".to_owned()).or_insert_with(|| "vault".to_owned());
        let labels = listed(labels.iter().map(|(name, value)| format!("`{name}={value}`")), "and");
        let done =
            format!("Each node was scraped with {labels}, and without a token if a listener allows it.");
        all.push(FileDifference::minor(done, "the jobs of your prometheus.yml"));
    }
    for difference in &rules.differences {
        match all.iter_mut().find(|known| known.file == difference.file && known.done == difference.done) {
            Some(known) => {
                known.lines.extend(&difference.lines);
                known.lines.sort_unstable();
                known.lines.dedup();
            }
            None => all.push(difference.clone()),
        }
    }
    all
}
