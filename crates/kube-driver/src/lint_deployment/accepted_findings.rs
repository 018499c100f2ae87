//! The file of findings that the operator accepts.

use serde::Deserialize;
use serde_json::Value;
use serde_saphyr::Spanned;
use std::path::Path;
use vaultquake_configcheck::nearest;
use vaultquake_kubernetes::check::{Code, Finding};
use vaultquake_model::fits_glob;
use vaultquake_model::input::read_text;
use vaultquake_scenario::{FileErrors, read_yaml_with};

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a mapping with the key `accept`")]
struct RawFile {
    accept: Option<Vec<Spanned<RawEntry>>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a mapping with `code` and `reason`")]
struct RawEntry {
    code: String,
    object: Option<String>,
    reason: Option<String>,
}

#[derive(Debug, PartialEq, Eq)]
pub struct Accepted {
    pub code: Code,
    /// `KIND/NAME` or `NAME`, in which `*` stands for any characters.
    pub object: Option<String>,
    pub reason: String,
    pub line: u64,
}

impl Accepted {
    pub fn covers(&self, finding: &Finding) -> bool {
        let names = |pattern: &String| {
            let object =
                if pattern.contains('/') { finding.object.to_string() } else { finding.object.name.clone() };
            fits_glob(&pattern.to_lowercase(), &object.to_lowercase())
        };
        self.code == finding.code && self.object.as_ref().is_none_or(names)
    }
}

pub fn read(path: &Path) -> Result<Vec<Accepted>, FileErrors> {
    read_yaml_with(path, entries)
}

/// The file of a rehearsal has the key `accept` too, and no codes.
pub fn is_at(path: &Path) -> bool {
    let file = read_text(path).ok().and_then(|text| serde_saphyr::from_str::<Value>(&text).ok());
    file.is_some_and(|file| file["accept"][0].get("code").is_some())
}

/// The error has the line.
fn entries(text: &str) -> Result<Vec<Accepted>, (u64, String)> {
    let file: Option<RawFile> = serde_saphyr::from_str(text).map_err(|error| {
        let why = error.without_snippet().to_string();
        (error.location().map_or(0, |at| at.line()), why.split(" at line ").next().unwrap_or(&why).to_owned())
    })?;
    let entry = |raw: Spanned<RawEntry>| {
        let (line, RawEntry { code, object, reason }) = (raw.referenced.line(), raw.value);
        let code = Code::all().find(|known| known.name() == code).ok_or_else(|| {
            let similar =
                nearest(&code, Code::all().map(Code::name)).map(|name| format!("did you mean `{name}`?"));
            let help = similar.unwrap_or_else(|| "each finding shows its code in brackets".to_owned());
            (line, format!("no finding has this code; {help}"))
        })?;
        let reason = reason.filter(|reason| !reason.trim().is_empty());
        let reason = reason.ok_or((line, "say in `reason` why this is accepted".to_owned()))?;
        Ok(Accepted { code, object, reason, line })
    };
    file.and_then(|file| file.accept).into_iter().flatten().map(entry).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_that_is_unclear_is_refused_with_its_line() {
        for (entry, why) in [
            ("{ code: no-budgets, reason: a }", "did you mean `no-budget`?"),
            ("{ code: '*', reason: a }", "in brackets"),
            ("{ code: no-budget, reason: ' ' }", "`reason`"),
            ("{ reason: a }", "code"),
            ("{ code: no-budget, objects: a, reason: a }", "objects"),
        ] {
            let (line, message) =
                entries(&format!("accept:\n- {{ code: set-twice, reason: a }}\n- {entry}\n")).unwrap_err();
            assert!(line == 3 && message.contains(why), "{entry}: {line}: {message}");
        }
        assert_eq!(entries("accept:\n"), Ok(Vec::new()));
    }
}
