//! The entries that a rehearsal proposes for the file of `--accept`.

use serde_json::json;
use std::collections::BTreeSet;
use vaultquake_model::rehearsal::{Calendar, RehearsalReport};
use vaultquake_model::{Accepted, Verdict};

pub const ACCEPT: &str = "to-accept.yaml";
/// Keeps the proposal below the size of a file that can be read.
const PROPOSED_MAX: usize = 2_000;

/// An entry without a reason for each finding that can be accepted. `None` if there is none, or names are
/// hidden.
pub fn proposal(report: &RehearsalReport) -> Option<String> {
    let entry = |(what, about): &(Accepted, String)| {
        let fields = match what {
            Accepted::Access { access, client, request, .. } => {
                format!("access: {}, client: {}, request: {}", json!(access), json!(client), json!(request))
            }
            Accepted::Gone { path, .. } => format!("gone: {}", json!(path)),
            Accepted::Change { path } => format!("change: {}", json!(path)),
            Accepted::Difference { name } => format!("difference: {}", json!(name)),
        };
        let about = if about.is_empty() { String::new() } else { format!("  # {}\n", json!(about)) };
        format!("{about}  - {{ {fields}, reason: \"\" }}\n")
    };
    let entries: String = report.to_accept.iter().take(PROPOSED_MAX).map(entry).collect();
    let head = format!(
        "# Keep the entries that you accept, give each a reason, and pass the file with --accept. At most \
         {PROPOSED_MAX} are\n# proposed. `*` stands for any characters, and `policy: NAME` for all requests \
         under that policy.\naccept:\n"
    );
    if entries.is_empty() { None } else { Some(head + &entries) }
}

/// The same for a calendar.
pub fn calendar_proposal(calendar: &Calendar) -> Option<String> {
    let endings = calendar.entries.iter().filter(|entry| entry.verdict != Verdict::Pass).flat_map(|entry| {
        let ending = &entry.ending;
        // Without its client, an entry would also accept all later clients of that path.
        let clients = ending.clients.iter().map(|client| format!(", client: {}", json!(client)));
        let clients = clients.chain(ending.clients.is_empty().then(String::new));
        clients.map(|client| format!("ends: {}, path: {}{client}", ending.kind.name(), json!(ending.path)))
    });
    let gaps = calendar.gaps.iter().filter(|gap| gap.verdict != Verdict::Pass);
    let all: BTreeSet<_> = endings.chain(gaps.map(|gap| format!("uncovered: {}", json!(gap.path)))).collect();
    let entries = all.iter().take(PROPOSED_MAX).map(|fields| format!("  - {{ {fields}, reason: \"\" }}\n"));
    let head = format!(
        "# Keep the entries that you accept, give each a reason, and pass the file with --accept. At most \
         {PROPOSED_MAX} are\n# proposed. `*` stands for any characters.\naccept:\n"
    );
    if all.is_empty() { None } else { Some(head + &entries.collect::<String>()) }
}
