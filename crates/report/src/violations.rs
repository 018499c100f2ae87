//! Violations as people read them. Those that look alike are counted together. The worst kind comes first and
//! is the headline of its row. `result.json` lists each violation on its own.

use crate::number_format;
use serde::Deserialize;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use vaultquake_model::{InvariantRow, Verdict, Violation};

/// Violations of one invariant on the same node whose summaries differ only in numbers.
pub struct Kind<'r> {
    /// The first of them.
    pub example: &'r Violation,
    /// `node n2 let tenant t3 read tenant t1's secret, 645 times from 12.10 s`.
    pub sentence: String,
    /// Whether its row begins with this sentence.
    pub is_headline: bool,
}

/// The kinds of violations in a row: new ones before known ones, each in the checker's order. If several
/// nodes violate the invariant in the same way, the node with the most violations comes first.
pub fn kinds(row: &InvariantRow) -> Vec<Kind<'_>> {
    let nodes: BTreeSet<String> =
        row.violations.iter().flat_map(occasions).filter_map(|occasion| occasion.node).collect();
    let mut groups: Vec<ViolationGroup> = Vec::new();
    for violation in &row.violations {
        let (pattern, node) = pattern(violation, &nodes);
        let same = groups.iter().position(|group| {
            group.pattern == pattern
                && group.node == node
                && group.alike[0].known == violation.known
                && group.alike[0].code() == violation.code()
        });
        if let Some(index) = same {
            groups[index].alike.push(violation);
        } else {
            let first = groups.iter().find(|group| group.pattern == pattern);
            let rank = first.map_or(groups.len(), |group| group.rank);
            groups.push(ViolationGroup { pattern, node, rank, alike: vec![violation] });
        }
    }
    groups.sort_by_key(|group| (group.is_known(), group.rank, Reverse(group.alike.len())));
    let is_headline =
        |i: usize, group: &ViolationGroup| i == 0 && !group.is_known() && row.verdict == Verdict::Fail;
    let kinds = groups.iter().enumerate().map(|(i, group)| Kind {
        example: group.alike[0],
        sentence: group.sentence(row, i == 0),
        is_headline: is_headline(i, group),
    });
    kinds.collect()
}

/// The worst violation of a row that fails. A known finding is never the headline.
pub fn headline(row: &InvariantRow) -> Option<String> {
    kinds(row).into_iter().find(|kind| kind.is_headline).map(|kind| kind.sentence)
}

/// `no violation`, `2 violations, 1 known finding` or `4 known findings`. Only a pass says that there was no
/// violation.
pub fn counted(row: &InvariantRow) -> String {
    let counts = [(count(row, false), "violation"), (count(row, true), "known finding")];
    let found: Vec<String> = counts
        .into_iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, noun)| number_format::counted(count, noun))
        .collect();
    match row.verdict {
        _ if !found.is_empty() => found.join(", "),
        _ if row.does_not_apply() => crate::labels::DOES_NOT_APPLY.to_owned(),
        Verdict::Pass => "no violation".to_owned(),
        Verdict::Fail => "failed".to_owned(),
        _ => "undecided".to_owned(),
    }
}

/// How many violations the checker found, either the known ones or the others.
pub fn count(row: &InvariantRow, known: bool) -> u64 {
    let listed = row.violations.iter().filter(|violation| violation.known.is_some() == known).count();
    listed as u64 + unlisted(row, known)
}

/// How many violations were cut from a long list.
fn unlisted(row: &InvariantRow, known: bool) -> u64 {
    match &row.metrics {
        Some(metrics) if known => metrics.unlisted_known,
        Some(metrics) => metrics.unlisted_violations,
        None => unlisted_in_old_note(row, known),
    }
}

/// The oldest results call known findings differences.
fn unlisted_in_old_note(row: &InvariantRow, known: bool) -> u64 {
    let starts: &[&str] = if known {
        &["known findings not listed: ", "known differences not listed: "]
    } else {
        &["violations not listed: "]
    };
    let missing = |part: &str| starts.iter().find_map(|start| part.strip_prefix(*start))?.parse::<u64>().ok();
    row.note.split("; ").filter_map(missing).sum()
}

struct ViolationGroup<'r> {
    pattern: String,
    node: String,
    /// Groups with the same pattern have the same rank.
    rank: usize,
    /// Never empty.
    alike: Vec<&'r Violation>,
}

impl ViolationGroup<'_> {
    fn is_known(&self) -> bool {
        self.alike[0].known.is_some()
    }

    fn sentence(&self, row: &InvariantRow, is_first: bool) -> String {
        let text = &self.alike[0].summary;
        let first_ms = self.alike.iter().filter_map(|violation| moment_ms(violation)).reduce(f64::min);
        let from = first_ms.map(|ms| format!(" from {}", number_format::moment(ms))).unwrap_or_default();
        let times = number_format::count(self.alike.len() as u64);
        let is_cut = unlisted(row, self.is_known()) > 0;
        if is_cut && is_first && !self.is_known() {
            // The kinds of the missing ones are not known, so the sentence gives the number of all.
            let first =
                first_ms.map(|ms| format!(", first at {}", number_format::moment(ms))).unwrap_or_default();
            return format!("{text}{first}; {} violations in all", number_format::count(count(row, false)));
        }
        let at_least = if is_cut { "at least " } else { "" };
        match &self.alike[..] {
            [_] => text.clone(),
            alike if alike.iter().all(|violation| violation.summary == *text) => {
                format!("{text}, {at_least}{times} times{from}")
            }
            _ => format!("{text}; {at_least}{times} such violations{from}"),
        }
    }
}

/// The summary without numbers and nodes, and the nodes that it names. If it names none, the evidence names
/// one.
fn pattern(violation: &Violation, nodes: &BTreeSet<String>) -> (String, String) {
    let mut pattern = String::new();
    let mut named = Vec::new();
    for word in violation.summary.split(' ') {
        let bare = word.trim_matches(|letter: char| !letter.is_alphanumeric());
        let bare = bare.strip_suffix("'s").unwrap_or(bare);
        if nodes.contains(bare) {
            named.push(bare);
            pattern.push_str("node");
        } else if !is_id(bare) {
            pattern.extend(
                word.chars().filter(|letter| !letter.is_ascii_digit() && !['.', ','].contains(letter)),
            );
        }
        pattern.push(' ');
    }
    let node = if named.is_empty() {
        occasions(violation).rev().find_map(|occasion| occasion.node).unwrap_or_default()
    } else {
        named.join(", ")
    };
    (pattern, node)
}

/// A serial number, a digest or a UUID.
fn is_id(word: &str) -> bool {
    word.contains(|letter: char| letter.is_ascii_digit())
        && word.chars().all(|letter| letter.is_ascii_hexdigit() || matches!(letter, ':' | '-'))
}

/// When and where something happened. Each line of the journal or history tells it in some of these fields.
#[derive(Deserialize)]
struct Occasion {
    node: Option<String>,
    event: Option<String>,
    sent_us: Option<f64>,
    /// Set if it was found in a log later.
    after_ms: Option<f64>,
    t_ms: Option<f64>,
}

fn occasions(violation: &Violation) -> impl DoubleEndedIterator<Item = Occasion> {
    violation.evidence.iter().filter_map(|line| serde_json::from_str::<Occasion>(line).ok())
}

/// The time of the last piece of evidence. Data that was read after the load only shows what had happened
/// before.
fn moment_ms(violation: &Violation) -> Option<f64> {
    occasions(violation)
        .rev()
        .filter(|occasion| !matches!(occasion.event.as_deref(), Some("read_back" | "restored")))
        .find_map(|occasion| occasion.sent_us.map(|us| us / 1e3).or(occasion.after_ms).or(occasion.t_ms))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn violation(summary: &str, node: &str, sent_ms: u64) -> Violation {
        let evidence = vec![format!(r#"{{"op":"kv2.read","node":"{node}","sent_us":{sent_ms}000}}"#)];
        Violation { summary: summary.into(), evidence, ..Violation::default() }
    }

    fn known(summary: &str) -> Violation {
        Violation { known: Some("K1".into()), ..violation(summary, "n1", 1_000) }
    }

    fn row(verdict: Verdict, violations: Vec<Violation>) -> InvariantRow {
        let note = String::new();
        InvariantRow {
            id: "isolation".into(),
            gating: true,
            verdict,
            checked: 900,
            note,
            violations,
            metrics: None,
        }
    }

    fn sentences(row: &InvariantRow) -> Vec<String> {
        kinds(row).into_iter().map(|kind| kind.sentence).collect()
    }

    #[test]
    fn equal_violations_are_counted_with_the_time_of_the_first() {
        let one = |sent_ms| violation("node n2 let tenant t3 read tenant t1's secret", "n2", sent_ms);
        let row = row(Verdict::Fail, vec![one(12_100), one(12_300), one(14_000)]);
        let expected = "node n2 let tenant t3 read tenant t1's secret, 3 times from 12.10 s";
        assert_eq!(headline(&row).as_deref(), Some(expected));
        assert_eq!(counted(&row), "3 violations");
    }

    #[test]
    fn violations_that_differ_in_numbers_are_one_kind_and_nodes_are_not() {
        let lost = |version: u64, node: &str| {
            violation(&format!("version {version} of key 7 is missing on {node}"), node, version * 1_000)
        };
        let row = row(Verdict::Fail, vec![lost(1, "n1"), lost(2, "n3"), lost(13, "n3")]);
        let worst = "version 2 of key 7 is missing on n3; 2 such violations from 2.00 s";
        assert_eq!(sentences(&row), [worst, "version 1 of key 7 is missing on n1"]);
    }

    #[test]
    fn the_node_is_taken_from_the_evidence_if_the_summary_names_none() {
        let stale = |node| violation("a client read an old version", node, 1_000);
        let row = row(Verdict::Fail, vec![stale("east"), stale("west"), stale("west")]);
        assert_eq!(sentences(&row).len(), 2);
        assert_eq!(headline(&row).as_deref(), Some("a client read an old version, 2 times from 1.00 s"));
    }

    #[test]
    fn a_known_difference_is_never_the_headline() {
        let mixed =
            row(Verdict::Fail, vec![known("n1 hangs"), known("n1 hangs"), violation("n1 lies", "n1", 1)]);
        assert_eq!(headline(&mixed).as_deref(), Some("n1 lies"));
        assert_eq!(counted(&mixed), "1 violation, 2 known findings");
        let all_known = row(Verdict::Pass, vec![known("n1 hangs"); 4]);
        assert_eq!((headline(&all_known), counted(&all_known)), (None, "4 known findings".to_owned()));
        // This row fails because a known finding did not occur.
        assert_eq!(headline(&row(Verdict::Fail, vec![known("n1 hangs")])), None);
    }

    #[test]
    fn a_list_that_was_cut_gives_the_number_of_all() {
        let cut = InvariantRow {
            note: "2 nodes; violations not listed: 545; known differences not listed: 3".into(),
            ..row(Verdict::Fail, vec![violation("n2 lies", "n2", 12_100); 100])
        };
        assert_eq!(headline(&cut).as_deref(), Some("n2 lies, first at 12.10 s; 645 violations in all"));
        assert_eq!(counted(&cut), "645 violations, 3 known findings");
        let mut metrics = vaultquake_model::InvariantMetrics::default();
        metrics.unlisted_violations = 7;
        metrics.unlisted_known = 2;
        assert_eq!(
            counted(&InvariantRow { metrics: Some(metrics), ..cut }),
            "107 violations, 2 known findings"
        );
    }

    #[test]
    fn a_loss_has_the_time_of_the_write_and_not_of_the_reading() {
        let mut lost = violation("version 4 of key 1 is missing on n3", "n1", 27_200);
        lost.evidence.push(r#"{"t_ms":62000.5,"event":"read_back","key":1,"node":"n3"}"#.into());
        assert_eq!(moment_ms(&lost), Some(27_200.0));
        lost.evidence = vec!["no JSON".into()];
        assert_eq!(moment_ms(&lost), None);
    }

    #[test]
    fn ids_are_numbers_too() {
        assert!(is_id("3f:0b:aa") && is_id("1c62b77b-b8bf") && !is_id("added") && !is_id("kv2"));
    }
}
