//! What `vaultquake conform` prints at the end: counts for each server, and all cases that do not simply conform.

use super::{detail, inheritance, remarkable_cases, words};
use crate::sanitize;
use std::fmt::Write;
use vaultquake_model::{CaseStatus, ConformanceResult, Verdict};

pub fn terminal(result: &ConformanceResult, colour: bool) -> String {
    let (word, code) = match result.verdict {
        Verdict::Pass => ("PASS", 32),
        Verdict::Fail => ("FAIL", 31),
        Verdict::Inconclusive => ("INCONCLUSIVE", 33),
    };
    let word = if colour { format!("\x1b[1;{code}m{word}\x1b[0m") } else { word.to_owned() };
    let mut text = String::new();
    let _ = writeln!(text, "{word}  conformance, {:.1} s", result.duration_ms / 1e3);
    for server in &result.servers {
        let counts = CaseStatus::ALL.iter().filter_map(|standing| match server.count(*standing) {
            0 => None,
            count => Some(format!("{count} {}", standing.words())),
        });
        let counts = counts.collect::<Vec<_>>().join(", ");
        let name = format!("{} {}", server.server.product, server.server.version);
        let _ = writeln!(text, "  {name} ({}): {} cases: {counts}", server.backend, server.cases.len());
        for case in remarkable_cases(server) {
            let _ = writeln!(text, "    {:24} {}", words(case), case.id);
            let _ = writeln!(text, "      {}", detail(case));
        }
        text.extend(inheritance(server).map(|sentences| format!("  {sentences}\n")));
    }
    text.chars()
        .map(
            |letter| {
                if letter != '\n' && letter != '\x1b' && sanitize::is_harmful(letter) { ' ' } else { letter }
            },
        )
        .collect()
}
