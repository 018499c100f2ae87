//! The user's alert rules and scrape jobs in the drills.

use serde_json::json;
use vaultquake_driver::twin::alerts::scale;
use vaultquake_intake::Rules;
use vaultquake_scenario::{Node, map};

pub const SCRAPE_FILE: &str = "files/scrape.yml";
const RULE_FILE: &str = "files/rules.yml";

pub fn files(rules: &Rules) -> impl Iterator<Item = (String, String)> {
    let scrape = rules.scrape.iter().map(|scrape| (SCRAPE_FILE.to_owned(), scrape.for_drills.clone()));
    scrape.chain([(RULE_FILE.to_owned(), rules.for_drills.clone())])
}

/// The key `alerts` of a drill.
pub fn key(rules: &Rules) -> Node {
    let (scale, scrape) = (scale(rules), rules.scrape.as_ref().map(|_| SCRAPE_FILE));
    let key = map! { "rule_files" => [RULE_FILE], "scale" => scale, "scrape" => scrape };
    key.with("labels", Node::quoted(&json!(Some(&rules.labels).filter(|labels| !labels.is_empty()))))
}
