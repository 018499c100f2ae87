//! The file of differences that the operator accepts, and the entries that a rehearsal proposes for it.

use serde::Deserialize;
use serde_json::json;
use serde_saphyr::Spanned;
use std::path::Path;
use vaultquake_model::{Acceptance, Accepted, Effect, RehearsalReport};
use vaultquake_scenario::{FileErrors, read_yaml_with};

/// Keeps the proposal below the size of a file that can be read.
const PROPOSED_MAX: usize = 2_000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a mapping with the key `accept`")]
struct RawFile {
    accept: Option<Vec<Spanned<RawEntry>>>,
}

#[derive(Deserialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping with `reason`, and `access`, `gone`, `change` or `difference`"
)]
struct RawEntry {
    access: Option<RawAccess>,
    client: Option<String>,
    request: Option<String>,
    policy: Option<String>,
    gone: Option<String>,
    setting: Option<String>,
    change: Option<String>,
    difference: Option<String>,
    reason: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum RawAccess {
    #[serde(alias = "Lost", alias = "LOST")]
    Lost,
    #[serde(alias = "Gained", alias = "GAINED")]
    Gained,
}

pub fn read(path: &Path) -> Result<Vec<Acceptance>, FileErrors> {
    read_yaml_with(path, entries)
}

/// The error has the line.
fn entries(text: &str) -> Result<Vec<Acceptance>, (u64, String)> {
    let file: RawFile = serde_saphyr::from_str(text).map_err(|error| {
        let why = error.without_snippet().to_string();
        (error.location().map_or(0, |at| at.line()), why.split(" at line ").next().unwrap_or(&why).to_owned())
    })?;
    let entries = file.accept.into_iter().flatten();
    entries.map(|raw| entry(raw.value).map_err(|why| (raw.referenced.line(), why.to_owned()))).collect()
}

fn entry(raw: RawEntry) -> Result<Acceptance, &'static str> {
    let RawEntry { access, client, request, policy, gone, setting, change, difference, reason } = raw;
    let names_clients = client.is_some() || request.is_some() || policy.is_some();
    let is_plain = !names_clients && setting.is_none();
    let what = match (access, gone, change, difference) {
        (None, None, Some(path), None) if is_plain => Accepted::Change { path },
        (None, None, None, Some(name)) if is_plain => Accepted::Difference { name },
        (Some(_), None, None, None) if !names_clients => {
            return Err("this would accept everything; add `client`, `request` or `policy`");
        }
        (Some(access), None, None, None) if setting.is_none() => {
            let access = if matches!(access, RawAccess::Lost) { Effect::Lost } else { Effect::Gained };
            Accepted::Access { access, client, request, policy }
        }
        (None, Some(path), None, None) if !names_clients => Accepted::Gone { path, setting },
        _ => {
            return Err(
                "an entry has either `access: lost` or `access: gained` with `client`, `request` or `policy`, or \
                        `gone: PATH` with an optional `setting`, or `change: PATH`, or `difference: NAME`",
            );
        }
    };
    let reason =
        reason.filter(|reason| !reason.trim().is_empty()).ok_or("say in `reason` why this is accepted")?;
    Ok(Acceptance { what, reason })
}

/// An entry without a reason for each finding that can be accepted. `None` if there is none, or names are hidden.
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
        "# Keep the entries that you accept, give each a reason, and pass the file with --accept. At most {PROPOSED_MAX} are\n\
         # proposed. `*` stands for any characters, and `policy: NAME` for all requests under that policy.\naccept:\n"
    );
    (!entries.is_empty()).then(|| head + &entries)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_kinds_of_entry_are_read() {
        let read = entries(
            "accept:\n- { access: gained, policy: ci, reason: a }\n- { gone: auth/cert, reason: b }\n",
        )
        .unwrap();
        let access = Accepted::Access {
            access: Effect::Gained,
            client: None,
            request: None,
            policy: Some("ci".into()),
        };
        assert_eq!(
            [&read[0].what, &read[1].what],
            [&access, &Accepted::Gone { path: "auth/cert".into(), setting: None }]
        );
        assert_eq!(entries("accept:\n"), Ok(Vec::new()));
    }

    #[test]
    fn an_entry_that_is_unclear_or_accepts_too_much_is_refused_with_its_line() {
        for (entry, why) in [
            ("{ access: lost, reason: a }", "accept everything"),
            ("{ access: lost, client: a, reason: '' }", "say in `reason`"),
            ("{ client: a, reason: a }", "either `access: lost`"),
            ("{ gone: a, client: a, reason: a }", "either `access: lost`"),
            ("{ access: same, client: a, reason: a }", "lost"),
            ("{ access: lost, clients: a, reason: a }", "`clients`"),
        ] {
            let (line, said) = entries(&format!("accept:\n\n- {entry}\n")).unwrap_err();
            assert!(line == 3 && said.contains(why), "{entry}: {line}: {said}");
        }
    }
}
