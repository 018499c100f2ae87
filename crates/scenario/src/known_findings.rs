//! Reads and checks `known-findings.yaml`, which lists known findings about servers. Does not match
//! violations.

use crate::builtin::{shipped_name, shipped_text};
use crate::diagnostic::FileErrors;
use crate::error_collector::{ErrorCollector, check_all, optional};
use crate::misleading_characters::name_in_errors;
use crate::schema_values::{
    DurationText, FaultText, InvariantText, NameText, NodePartText, PhaseText, ViolationCodeText,
};
use crate::source_file::Source;
use crate::spanned::Spanned;
use crate::yaml::{self, Text, shorten};
use schemars::JsonSchema;
use serde::Deserialize;
use std::path::{Path, PathBuf};
use vaultquake_model::{
    ACTIONS_ROW, AND_EARLIER, Assertion, FIXED_IN, FaultKind, FindingBounds, FindingConditions, InvariantId,
    KnownFinding, NodeRoleFilter, ONLY, PRODUCTS, Phase, Version, ViolationCode,
};

pub(super) const FILE_NAME: &str = "known-findings.yaml";
/// A run compares no more violations of one kind with the known findings.
const VIOLATIONS_MAX: u32 = 10_000;

/// Known findings about servers. A violation that matches one is reported as known and does not affect the verdict.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping with the key `findings`")]
#[schemars(rename = "known-findings")]
pub(super) struct RawKnownFindings {
    /// The findings.
    findings: Vec<RawFinding>,
}

/// One known finding.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping with `id`, `server`, `versions`, `invariant`, `code` and so on"
)]
#[schemars(rename = "finding")]
struct RawFinding {
    /// Id of the finding in reports.
    #[schemars(with = "NameText")]
    id: Text,
    /// The product, such as `openbao`.
    #[schemars(with = "NameText")]
    server: Text,
    /// The exact versions on which it was seen, and optionally the one that ended it, as `fixed in 2.0.1`. A version
    /// that is newer than all in the file inherits the findings of the newest. With `and earlier`, older ones may show it too.
    #[schemars(length(min = 1))]
    versions: Spanned<Vec<Text>>,
    /// What it violates: an invariant, `actions`, or the sentence of an expectation as the report shows it.
    #[schemars(with = "InvariantText")]
    invariant: Text,
    /// Accept only violations with this code, which reports show. A finding needs `code`, `match` or both.
    #[serde(default)]
    #[schemars(with = "Option<ViolationCodeText>")]
    code: Option<Text>,
    /// Accept only violations whose summary contains this text. Keep the text as specific as possible.
    #[serde(rename = "match")]
    matches: Option<Text>,
    /// Command that reproduces it.
    command: Text,
    /// Why it is accepted. With a reason, `command` may be empty.
    accepted_for: Option<Text>,
    /// `true`: a run of one of its scenarios fails if the finding does not occur, because this file is then out of
    /// date.
    always: Spanned<bool>,
    /// Names of the scenarios in which an `always` finding must occur.
    #[serde(default)]
    #[schemars(with = "Option<Vec<NameText>>")]
    scenarios: Option<Vec<Text>>,
    /// Accept only violations that occurred while one of these faults was active.
    #[serde(default)]
    #[schemars(with = "Option<Vec<FaultText>>")]
    during: Option<Vec<Text>>,
    /// Accept only violations that occurred in this phase of a run.
    #[schemars(with = "Option<PhaseText>")]
    phase: Option<Text>,
    /// Accept only violations on such a node: the leader, a standby, or a node that a fault had hit.
    #[schemars(with = "Option<NodePartText>")]
    node: Option<Text>,
    /// Accept only violations in which no other fields of a response are wrong, as reports name them: `/data/issuer`.
    #[serde(default)]
    #[schemars(with = "Option<Vec<String>>")]
    fields: Option<Vec<Text>>,
    /// Accept so many violations in one run, or for each fault of a run with `--for`. If there are more, the finding accepts none of them.
    #[schemars(with = "Option<u32>", range(min = 1))]
    at_most: Option<Text>,
    /// Accept only violations that lasted at most so long, such as a token that was accepted after its end. A violation
    /// without `duration_ms` in `result.json` is not accepted.
    #[schemars(with = "Option<DurationText>")]
    lasts_at_most: Option<Text>,
}

/// Reads a `known-findings.yaml`.
///
/// # Errors
/// All errors in the file.
pub fn load_known_findings(path: &Path) -> Result<Vec<KnownFinding>, FileErrors> {
    resolve(&Source::read(path)?)
}

/// Like [`load_known_findings`], from text; `path` is named in errors.
pub fn known_findings_from_text(path: &Path, text: &str) -> Result<Vec<KnownFinding>, FileErrors> {
    resolve(&Source::from_bytes(path, text.as_bytes().to_vec())?)
}

/// The nearest `known-findings.yaml`, in the scenario's folder or above it; `None` if there is none.
pub fn find_known_findings(scenario_path: &Path) -> Option<PathBuf> {
    let beside = |path: &Path, is_there: fn(&Path) -> bool| {
        path.ancestors().skip(1).map(|folder| folder.join(FILE_NAME)).find(|path| is_there(path))
    };
    if shipped_name(scenario_path).is_some() {
        return beside(scenario_path, |path| shipped_text(path).is_some());
    }
    // A relative path has no folders above the current one until it is made absolute.
    beside(&std::path::absolute(scenario_path).ok()?, Path::is_file)
}

fn resolve(source: &Source) -> Result<Vec<KnownFinding>, FileErrors> {
    name_in_errors(source, |source| {
        let raw: RawKnownFindings = yaml::parse_with_hints(source, crate::examples::KNOWN_FINDINGS)?;
        let mut checker = ErrorCollector::new(source);
        checker.no_duplicates(raw.findings.iter().map(|finding| &finding.id), "finding");
        let findings = check_all(&raw.findings, |line| finding(&mut checker, line));
        checker.finish(findings)
    })
}

fn finding(checker: &mut ErrorCollector, raw: &RawFinding) -> Option<KnownFinding> {
    let id = checker.kebab_case(&raw.id, "finding's id");
    let server = checker.one_of(&raw.server, "product", PRODUCTS.map(|product| (product, product)));
    checker.not_empty(&raw.versions, "versions", "name each version it was seen on, such as `[\"2.7.2\"]`");
    let versions = check_all(&raw.versions.value, |text| version(checker, text));
    let invariant = row(checker, &raw.invariant);
    let pattern = pattern(checker, raw, invariant.as_deref());
    let accepted_for = raw.accepted_for.as_ref().and_then(|reason| checker.not_blank(reason, "reason"));
    let command = match accepted_for {
        Some(_) => Some(raw.command.value.clone()),
        None => checker.not_blank(&raw.command, "command"),
    };
    let names = raw.scenarios.as_deref().unwrap_or_default();
    let scenarios = check_all(names, |text| checker.kebab_case(text, "scenario's name"));
    let faults = raw.during.as_deref().unwrap_or_default();
    let during =
        check_all(faults, |text| checker.variant(text, "fault", FaultKind::CATALOGUE, FaultKind::name));
    let phase = optional(&raw.phase, |text| checker.variant(text, "phase", &Phase::ALL, Phase::name));
    let node = optional(&raw.node, |text| {
        checker.variant(text, "part of a node", &NodeRoleFilter::ALL, NodeRoleFilter::name)
    });
    if raw.always.value && names.is_empty() {
        let help = "name the scenarios in which it must be seen, such as `scenarios: [leader-kill]`";
        checker.error(&raw.always, "`always: true` without `scenarios`", help);
    }
    let bounds = bounds(checker, raw);
    let (code, matches) = pattern?;
    Some(KnownFinding {
        id: id?,
        server: server?.to_string(),
        versions: versions?,
        invariant: invariant?,
        code,
        matches,
        accepted_for,
        command: command?,
        scenarios: scenarios?,
        always: raw.always.value,
        when: FindingConditions { during: during?, phase: phase?, node: node? },
        bounds: bounds?,
    })
}

fn bounds(checker: &mut ErrorCollector, raw: &RawFinding) -> Option<FindingBounds> {
    let fields =
        check_all(raw.fields.as_deref().unwrap_or_default(), |text| checker.not_blank(text, "field"));
    let at_most = optional(&raw.at_most, |text| checker.number(text, 1..=VIOLATIONS_MAX));
    let lasts_at_most = optional(&raw.lasts_at_most, |text| {
        checker.positive_span(text, "give the longest time that you have seen, such as `90s`")
    });
    Some(FindingBounds { fields: fields?, at_most: at_most?, lasts_at_most: lasts_at_most? })
}

/// The code and the text by which the finding recognises its violations.
fn pattern(
    checker: &mut ErrorCollector,
    raw: &RawFinding,
    row: Option<&str>,
) -> Option<(Option<String>, Option<String>)> {
    if raw.code.is_none() && raw.matches.is_none() {
        let help = "add the `code` that the report shows for the violation";
        return checker.reject(&raw.id, "the finding has neither `code` nor `match`", help);
    }
    let text = optional(&raw.matches, |text| checker.not_blank(text, "match"));
    let code = optional(&raw.code, |code| Some(violation_code(checker, code, row?)?.name().into()))?;
    Some((code, text?))
}

/// A code of another row would never match.
fn violation_code(checker: &mut ErrorCollector, text: &Text, row: &str) -> Option<ViolationCode> {
    let of_row: Vec<_> = ViolationCode::of_row(row).map(|code| (code.name(), code)).collect();
    let named = ViolationCode::ALL.iter().find(|code| code.name() == text.value);
    if let Some(code) = named.filter(|code| of_row.iter().all(|(_, candidate)| candidate != *code)) {
        let names: Vec<_> = of_row.iter().map(|(name, _)| format!("`{name}`")).collect();
        let message = format!("the code `{}` belongs to {}", code.name(), code.row());
        let help = format!("the codes of `{}` are {}", shorten(row), names.join(", "));
        return checker.reject(text, message, help);
    }
    checker.one_of(text, "code", of_row)
}

/// The row of the report that the finding violates. Each scenario has its own expectations, so only the form of a
/// sentence is checked.
fn row(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let sentence = text.value.trim();
    if Assertion::is_sentence(sentence) {
        return Some(sentence.to_owned());
    }
    let ids = InvariantId::ALL.map(InvariantId::name).into_iter().chain([ACTIONS_ROW]);
    checker.one_of(text, "invariant", ids.map(|id| (id, id))).map(str::to_owned)
}

/// A complete version. Patterns and partial versions match no server.
fn version(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let written = text.value.trim();
    if written == AND_EARLIER {
        return Some(written.to_owned());
    }
    let prefix = [FIXED_IN, ONLY].into_iter().find(|prefix| written.starts_with(prefix)).unwrap_or_default();
    let version = written[prefix.len()..].trim_start_matches('v');
    let fine = Version::parse(version).is_some_and(|version| !version.is_series());
    if !fine {
        let message = format!("no server says that its version is `{}`", shorten(written));
        checker.error(text, message, "name each version in full, such as `[\"2.7.1\", \"2.7.2\"]`");
    }
    if fine { Some(format!("{prefix}{version}")) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Vec<KnownFinding>, FileErrors> {
        known_findings_from_text(Path::new("known-findings.yaml"), text)
    }

    const STALE: &str = r#"findings:
  - id: stale-leader
    server: openbao
    versions: ["2.6.2", "2.7.2"]
    invariant: single-leader
    match: "two nodes answered health 200"
    command: vaultquake run scenarios/partition/double-unseal.yaml
    always: true
    scenarios: [double-unseal]
"#;

    #[test]
    fn all_keys_of_a_finding_are_read() {
        let findings = parse(STALE).unwrap();
        assert_eq!(findings.len(), 1);
        assert_eq!(findings[0].matches.as_deref(), Some("two nodes answered health 200"));
        assert_eq!(findings[0].versions, ["2.6.2", "2.7.2"]);
        assert!(findings[0].always);
        assert_eq!(findings[0].when, FindingConditions::default(), "older files name no circumstances");
        assert_eq!(parse("findings: []\n").unwrap(), []);
        let tagged = parse(&STALE.replace("2.6.2", "v2.6.2").replace("2.7.2", "2.7.2-beta1+x")).unwrap();
        assert_eq!(tagged[0].versions, ["2.6.2", "2.7.2-beta1+x"]);
        let fixed = parse(&STALE.replace("2.7.2", "fixed in v2.7.2")).unwrap();
        assert_eq!(fixed[0].versions, ["2.6.2", "fixed in 2.7.2"]);
    }

    #[test]
    fn a_finding_names_a_code_of_its_invariant_a_text_or_both() {
        let with = |keys: &str| parse(&STALE.replace("match: \"two nodes answered health 200\"", keys));
        let code = Some(ViolationCode::TwoLeadersActive.name());
        let alone = with("code: two-leaders-active").unwrap();
        assert_eq!((alone[0].code.as_deref(), &alone[0].matches), (code, &None));
        let both = with("code: two-leaders-active\n    match: n1").unwrap();
        assert_eq!((both[0].code.as_deref(), both[0].matches.as_deref()), (code, Some("n1")));
        for (keys, expected) in [
            ("", "neither `code` nor `match`"),
            ("code: two-leader-active", "did you mean `two-leaders-active`"),
            ("code: stale-read", "the code `stale-read` belongs to session"),
            ("code: two-leaders-active\n    match: \"\"", "the match is empty"),
        ] {
            let errors = with(keys).unwrap_err().to_string();
            assert!(errors.contains(expected), "{errors}");
        }
    }

    #[test]
    fn a_finding_can_violate_the_actions_or_an_expectation_of_a_scenario() {
        let sentence = "new/a answers 200 on each node within 5s, with data.ttl > 0";
        for row in ["actions", sentence] {
            let findings = parse(&STALE.replace("single-leader", row)).unwrap();
            assert_eq!(findings[0].invariant, row);
        }
        let errors = parse(&STALE.replace("single-leader", "action")).unwrap_err().to_string();
        assert!(errors.contains("did you mean `actions`"), "{errors}");
    }

    #[test]
    fn circumstances_are_read_and_unknown_ones_are_refused() {
        let with =
            |more: &str| parse(&STALE.replace("    always: true\n", &format!("    always: true\n{more}")));
        let findings = with("    during: [isolate, pause]\n    phase: fault\n    node: hit\n").unwrap();
        let during = vec![FaultKind::Isolate, FaultKind::Pause];
        let when = FindingConditions { during, phase: Some(Phase::Fault), node: Some(NodeRoleFilter::Hit) };
        assert_eq!(findings[0].when, when);
        for (more, word) in [
            ("    during: [isolat]\n", "did you mean `isolate`"),
            ("    phase: faults\n", "did you mean `fault`"),
            ("    node: follower\n", "unknown part of a node `follower`"),
        ] {
            let errors = with(more).unwrap_err().to_string();
            assert!(errors.contains(word), "{errors}");
        }
    }

    #[test]
    fn a_finding_that_matches_everything_or_names_no_scenario_is_refused() {
        for (from, to, word) in [
            ("match: \"two nodes answered health 200\"", "match: \"\"", "the match is empty"),
            ("    scenarios: [double-unseal]\n", "", "without `scenarios`"),
            ("single-leader", "single-leda", "did you mean `single-leader`"),
            ("[\"2.6.2\", \"2.7.2\"]", "[]", "`versions` is empty"),
            ("2.6.2", "2.6.*", "version is `2.6.*`"),
            ("2.6.2", "2.6", "version is `2.6`"),
            ("openbao", "bao", "unknown product `bao`"),
        ] {
            let errors = parse(&STALE.replace(from, to)).unwrap_err().to_string();
            assert!(errors.contains(word), "{errors}");
        }
    }

    #[test]
    fn the_nearest_file_at_or_above_a_scenario_is_found() {
        let root = tempfile::tempdir().unwrap();
        let deep = root.path().join("a/b");
        std::fs::create_dir_all(&deep).unwrap();
        let scenario = deep.join("x.yaml");
        let far = root.path().join(FILE_NAME);
        std::fs::write(&far, STALE).unwrap();
        assert_eq!(find_known_findings(&scenario), Some(far));
        let near = root.path().join("a").join(FILE_NAME);
        std::fs::write(&near, STALE).unwrap();
        assert_eq!(find_known_findings(&scenario), Some(near));
    }
}
