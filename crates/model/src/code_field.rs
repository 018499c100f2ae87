//! How a violation and a known finding carry a code.
//!
//! Callers of the library build both structs by literal, so neither can get a new field. In memory the code is a tag
//! inside an existing field. In files it is the key `code`. It stays text
//! here, so that a code of a newer version is kept, and matches only itself.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// One line of JSON, like the other lines of evidence.
pub(crate) fn tag(code: &str) -> String {
    format!(r#"{{"code":"{code}"}}"#)
}

/// The code with which a text begins, and the rest.
pub(crate) fn split_tag(text: &str) -> (Option<&str>, &str) {
    let tagged = text.strip_prefix(r#"{"code":""#).and_then(|rest| rest.split_once(r#""}"#));
    tagged.map_or((None, text), |(code, rest)| (Some(code), rest))
}

pub(crate) fn split_evidence(evidence: &[String]) -> (Option<&str>, &[String]) {
    match evidence.split_last().map(|(last, lines)| (split_tag(last), lines)) {
        Some(((Some(code), ""), lines)) => (Some(code), lines),
        _ => (None, evidence),
    }
}

/// `Violation::evidence` as the keys `code` and `evidence`.
pub(crate) mod evidence {
    use super::*;

    #[derive(Serialize, Deserialize)]
    struct Keys<Code, Lines> {
        #[serde(skip_serializing_if = "Option::is_none")]
        code: Option<Code>,
        evidence: Lines,
    }

    pub fn serialize<S: Serializer>(evidence: &[String], serializer: S) -> Result<S::Ok, S::Error> {
        let (code, evidence) = split_evidence(evidence);
        Keys { code, evidence }.serialize(serializer)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
        let Keys { code, mut evidence } = Keys::<String, Vec<String>>::deserialize(deserializer)?;
        evidence.extend(code.as_deref().map(tag));
        Ok(evidence)
    }
}

/// `KnownFinding::matches` as the keys `code` and `match`.
pub(crate) mod pattern {
    use super::*;

    #[derive(Serialize, Deserialize)]
    struct Keys<Text> {
        #[serde(skip_serializing_if = "Option::is_none")]
        code: Option<Text>,
        #[serde(rename = "match", skip_serializing_if = "Option::is_none")]
        text: Option<Text>,
    }

    pub fn serialize<S: Serializer>(pattern: &str, serializer: S) -> Result<S::Ok, S::Error> {
        let (code, text) = split_tag(pattern);
        Keys { code, text: (code.is_none() || !text.is_empty()).then_some(text) }.serialize(serializer)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
        match Keys::<String>::deserialize(deserializer)? {
            // An empty pattern would excuse every violation.
            Keys { code: None, text: None } => Err(serde::de::Error::missing_field("match")),
            Keys { code, text } => {
                Ok(code.as_deref().map(tag).unwrap_or_default() + &text.unwrap_or_default())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::{KnownFinding, Violation, ViolationCode};
    use serde_json::{from_value, json, to_value};

    #[test]
    fn the_code_of_a_violation_is_a_key_of_its_own_and_may_be_missing() {
        let violation = Violation::new(ViolationCode::StaleRead, "old".into(), vec!["line".into()]);
        let written = json!({ "summary": "old", "known": null, "code": "stale-read", "evidence": ["line"] });
        assert_eq!(to_value(&violation).unwrap(), written);
        assert_eq!(from_value::<Violation>(written).unwrap(), violation);
        let older = json!({ "summary": "old", "known": null, "evidence": ["line"] });
        let read: Violation = from_value(older.clone()).unwrap();
        assert_eq!((read.code(), read.evidence_lines()), (None, violation.evidence_lines()));
        assert_eq!(to_value(read).unwrap(), older);
    }

    #[test]
    fn a_finding_is_saved_with_its_code_its_text_or_both() {
        let code = Some(ViolationCode::StaleRead);
        for (code, text) in [(code, ""), (code, "key 1"), (None, "key 1")] {
            let finding =
                KnownFinding { matches: KnownFinding::pattern(code, text), ..KnownFinding::default() };
            let mut written = to_value(&finding).unwrap();
            assert_eq!(written["code"].as_str(), code.map(ViolationCode::name));
            assert_eq!(written["match"].as_str(), Some(text).filter(|text| !text.is_empty()));
            assert_eq!(from_value::<KnownFinding>(written.clone()).unwrap(), finding);
            written.as_object_mut().unwrap().retain(|key, _| key != "code" && key != "match");
            assert!(from_value::<KnownFinding>(written).is_err());
        }
    }
}
