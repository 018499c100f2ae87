//! The file of `--accept`: the findings that the operator accepts, each with a reason. Every command checks
//! the form of all entries, and uses those of its own kinds.

use crate::error::{CommandError, usage};
use jiff::civil::Date;
use serde_json::{Value, json};
use serde_saphyr::Spanned;
use std::collections::BTreeMap;
use std::path::Path;
use vaultquake_input::configcheck::{Code, Finding, nearest};
use vaultquake_input::line_and_message;
use vaultquake_model::error::Result;
use vaultquake_model::{
    Acceptance, Accepted, AcceptedCheck, AcceptedEnding, BenchmarkMetric, Bound, Criterion, Effect,
    EndingKind, FindingBounds, FindingKey, KnownFinding, ONLY, Product, Server, ServiceLevel, Version,
    ViolationCode, bail, fits_glob,
};
use vaultquake_scenario::{FileErrors, read_yaml_with};

/// The key that gives an entry its kind, and the keys that narrow it.
const KINDS: [(&str, &[&str]); 11] = [
    ("code", &["object", "match"]),
    ("violation", &["server", "match", "expectation", "at_most", "until"]),
    ("case", &["server"]),
    ("access", &["client", "request", "policy"]),
    ("gone", &["setting"]),
    ("change", &[]),
    ("difference", &[]),
    ("ends", &["path", "client"]),
    ("uncovered", &[]),
    ("finding", &["server"]),
    ("check", &["scenario", "subject", "product", "at_most", "until"]),
];

type Entry = BTreeMap<String, Spanned<Option<String>>>;

#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields, expecting = "a mapping with the key `accept`")]
struct RawFile {
    accept: Option<Vec<Spanned<Entry>>>,
}

/// What entries can name for `conform`. The core does not know these names.
pub struct ConformNames {
    pub cases: Vec<&'static str>,
    pub laws: Vec<&'static str>,
}

#[derive(Default)]
pub struct AcceptFile {
    /// For `check`, `kube check` and `assess`.
    pub findings: Vec<AcceptedFinding>,
    /// For `rehearse`.
    pub differences: Vec<Acceptance>,
    /// For `rehearse --ahead`.
    pub endings: Vec<AcceptedEnding>,
    /// For `run`.
    pub violations: Vec<KnownFinding>,
    /// For `run` with a suite.
    pub checks: Vec<AcceptedCheck>,
    /// For `conform`: the case, the server and the reason.
    pub cases: Vec<(String, Server, String)>,
    /// The same for `conform --explore`, with a glob for the id of a finding.
    pub explored: Vec<(String, Server, String)>,
    /// A remark for each entry whose last day has passed. Such an entry is in no other list.
    pub ended: Vec<String>,
}

pub struct AcceptedFinding {
    pub code: Code,
    /// `KIND/NAME` or `NAME`, in which `*` stands for any characters.
    pub object: Option<String>,
    /// What the heading of the finding must contain.
    text: String,
    pub reason: String,
    line: u64,
}

impl AcceptFile {
    pub fn from_option(path: Option<&Path>) -> Result<Self, CommandError> {
        Self::on_date(path, today())
    }

    /// With the entries that hold on this date.
    pub fn on_date(path: Option<&Path>, date: Date) -> Result<Self, CommandError> {
        Self::of_flag(path, date, None)
    }

    /// Also refuses a case or a law that does not exist.
    pub fn for_conform(path: Option<&Path>, names: &ConformNames) -> Result<Self, CommandError> {
        Self::of_flag(path, today(), Some(names))
    }

    fn of_flag(path: Option<&Path>, date: Date, names: Option<&ConformNames>) -> Result<Self, CommandError> {
        let Some(path) = path else { return Ok(Self::default()) };
        read_yaml_with(path, |text| Self::parse_on(text, date, names))
            .map_err(|errors| usage(format!("--accept:\n{errors}")))
    }

    pub fn read(path: &Path, names: Option<&ConformNames>) -> Result<Self, FileErrors> {
        read_yaml_with(path, |text| Self::parse_on(text, today(), names))
    }

    /// Gives the findings their reasons, and returns the entries that cover none.
    pub fn apply(mut self, findings: &mut [Finding]) -> Vec<AcceptedFinding> {
        for finding in findings.iter_mut() {
            if let Some(entry) = self.findings.iter().find(|entry| entry.covers(finding)) {
                finding.accepted = Some(entry.reason.clone());
            }
        }
        self.findings.retain(|entry| !findings.iter().any(|finding| entry.covers(finding)));
        self.findings
    }

    /// The error has the line.
    pub(crate) fn parse(text: &str) -> Result<Self, (u64, String)> {
        Self::parse_on(text, today(), None)
    }

    fn parse_on(text: &str, date: Date, names: Option<&ConformNames>) -> Result<Self, (u64, String)> {
        let raw: Option<RawFile> = vaultquake_input::yaml::from_str(text).map_err(line_and_message)?;
        let mut file = Self::default();
        for entry in raw.and_then(|raw| raw.accept).into_iter().flatten() {
            let line = entry.referenced.line();
            let kind = kind(&entry.value, line)?;
            let added = match last_day(&entry.value) {
                Ok(Some(until)) if until < date => {
                    file.ended.push(format!("line {line} of --accept ended on {until}"));
                    // Its mistakes are still reported.
                    Self::default().add(kind, &entry.value, line, names)
                }
                Ok(_) => file.add(kind, &entry.value, line, names),
                Err(error) => Err(error),
            };
            added.map_err(|error| (line, error.into()))?;
        }
        Ok(file)
    }

    fn add(&mut self, kind: &str, entry: &Entry, line: u64, names: Option<&ConformNames>) -> Result<()> {
        let get = |key: &str| entry.get(key).and_then(|it| it.value.clone());
        let filled = |key| get(key).filter(|text| !text.trim().is_empty());
        let reason = filled("reason").ok_or("say in `reason` why this is accepted")?;
        let reason = reason.replace(|c: char| c.is_control() && c != '\n', "\u{fffd}");
        let name = get(kind).unwrap_or_default();
        let text = filled("match").unwrap_or_default();
        if entry.contains_key("match") && text.is_empty() {
            bail!("`match` is empty, and so would match everything; add a text, or remove it");
        }
        match kind {
            "code" => {
                let codes = [Code::CONFIGURATION, Code::DEPLOYMENT, Code::ASSESSMENT].concat();
                let help = "each finding shows its code in brackets";
                let names = codes.iter().map(|code| code.name());
                let code = codes[find(&name, names, "no finding has this code", help)?];
                self.findings.push(AcceptedFinding { code, object: get("object"), text, reason, line });
            }
            "violation" => {
                let names = ViolationCode::ALL.iter().map(|code| code.name());
                let index = find(&name, names, "no violation has this code", "reports show the codes")?;
                let code = ViolationCode::ALL[index];
                let server = server(get("server"))?;
                self.violations.push(KnownFinding {
                    id: format!("accepted-{}", self.violations.len() + 1),
                    server: server.product,
                    versions: vec![format!("{ONLY}{}", server.version)],
                    invariant: row(code, get("expectation"))?,
                    code: Some(code.name().into()),
                    matches: Some(text).filter(|text| !text.is_empty()),
                    accepted_for: Some(reason.trim().replace('\n', " ")),
                    bounds: FindingBounds {
                        at_most: get("at_most").map(|text| violations_max(&text)).transpose()?,
                        ..FindingBounds::default()
                    },
                    ..KnownFinding::default()
                });
            }
            "case" => {
                if let Some(names) = names {
                    find(
                        &name,
                        names.cases.iter().copied(),
                        "there is no such case",
                        "`vaultquake conform --list` lists them",
                    )?;
                }
                self.cases.push((name, server(get("server"))?, reason));
            }
            "finding" => {
                let Some((invariant, _)) = name.split_once(": ") else {
                    bail!("write the finding as the report does, in quotes: \"LAW: SUBJECT\"");
                };
                if let Some(names) = names {
                    find(
                        invariant,
                        names.laws.iter().copied(),
                        "there is no such law",
                        "the report lists the laws",
                    )?;
                }
                self.explored.push((name, server(get("server"))?, reason));
            }
            "check" => {
                let scenario = filled("scenario");
                if scenario.is_none() && (entry.contains_key("scenario") || name == FindingKey::WHOLE_RUN) {
                    bail!("this would accept every scenario; name one in `scenario`");
                }
                // A scenario's own expectations have sentences as their ids.
                if ServiceLevel::of(&name).is_none()
                    && Criterion::find(&name).is_none()
                    && !name.contains(' ')
                {
                    let others =
                        [FindingKey::WHOLE_RUN, vaultquake_model::ACTIONS_ROW, vaultquake_model::ALERTED_ROW];
                    let ids = Criterion::all()
                        .map(|criterion| criterion.id)
                        .chain(BenchmarkMetric::ALL.map(BenchmarkMetric::name));
                    let help = "each finding of a night shows its check in brackets";
                    find(&name, ids.chain(others), "there is no such check", help)?;
                }
                let product = get("product")
                    .map(|name| Product::from_name(&name).ok_or("`product` is `vault` or `openbao`"));
                self.checks.push(AcceptedCheck {
                    check: name,
                    scenario,
                    subject: get("subject"),
                    product: product.transpose()?,
                    at_most: get("at_most").map(|text| upper_bound(&text)).transpose()?,
                    reason,
                });
            }
            "ends" => {
                let names = EndingKind::ALL.map(EndingKind::name);
                let help = format!("it is one of {}", names.join(", "));
                let kind = EndingKind::ALL[find(&name, names, "a calendar has no such kind", &help)?];
                let path = get("path");
                let client = get("client");
                if path.iter().chain(&client).all(|pattern| fits_everything(pattern)) {
                    bail!("this would accept everything of its kind; add `path` or `client`");
                }
                self.endings.push(AcceptedEnding { kind: Some(kind), path, client, reason });
            }
            "uncovered" if fits_everything(&name) => bail!("this would accept everything; name the part"),
            "uncovered" => {
                self.endings.push(AcceptedEnding { kind: None, path: Some(name), client: None, reason })
            }
            _ => self.differences.push(Acceptance { what: difference(kind, name, &get)?, reason }),
        }
        Ok(())
    }
}

/// In UTC, as the date of a night is.
pub fn today() -> Date {
    jiff::Timestamp::now().to_zoned_datetime(jiff::tz::TimeZone::UTC).date()
}

fn last_day(entry: &Entry) -> Result<Option<Date>> {
    let Some(text) = entry.get("until").and_then(|it| it.value.as_ref()) else { return Ok(None) };
    match text.parse() {
        Ok(date) => Ok(Some(date)),
        Err(_) => bail!("`until` is no date; write the entry's last day as in 2027-03-31"),
    }
}

fn upper_bound(text: &str) -> Result<Bound> {
    match format!("<= {text}").parse::<Bound>() {
        Ok(bound) if bound.value > 0.0 => Ok(bound),
        _ => bail!("`at_most` is no size above zero; write it as the finding does, such as 90s, 0.5 % or 3"),
    }
}

fn violations_max(text: &str) -> Result<u32> {
    match text.trim().parse() {
        Ok(count) if count > 0 => Ok(count),
        _ => bail!("`at_most` is no count above zero; write how many violations one run may have, such as 3"),
    }
}

fn fits_everything(pattern: &str) -> bool {
    pattern.chars().all(|it| it == '*')
}

/// A key of another kind is an error, because the entry would excuse more without it.
fn kind(entry: &Entry, line: u64) -> Result<&'static str, (u64, String)> {
    let is_set = |key: &str| entry.get(key).is_some_and(|it| it.value.is_some());
    let Some((kind, further)) = KINDS.into_iter().find(|(kind, _)| is_set(kind)) else {
        let kinds = KINDS.map(|(kind, _)| kind).join("`, `");
        return Err((line, format!("an entry needs one of `{kinds}`")));
    };
    let keys = [&[kind], further, &["reason"]].concat();
    // Generated files may have every key, with null for those that do not apply.
    let is_known = |key: &str| KINDS.iter().any(|(kind, further)| *kind == key || further.contains(&key));
    match entry.iter().find(|(key, _)| !keys.contains(&key.as_str()) && (is_set(key) || !is_known(key))) {
        Some((key, value)) => {
            let reason = format!(
                "`{}` is no key of this entry; it may have `{}`",
                key.escape_debug(),
                keys.join("`, `")
            );
            Err((value.referenced.line(), reason))
        }
        None => Ok(kind),
    }
}

/// The position of a name among the known ones.
fn find(name: &str, known: impl IntoIterator<Item = &'static str>, error: &str, help: &str) -> Result<usize> {
    let known: Vec<_> = known.into_iter().collect();
    if let Some(index) = known.iter().position(|other| *other == name) {
        return Ok(index);
    }
    match nearest(name, known.iter().copied()) {
        Some(similar) => bail!("{error}; did you mean `{similar}`?"),
        None => bail!("{error}; {help}"),
    }
}

fn server(text: Option<String>) -> Result<Server> {
    let is_release = |version| Version::parse(version).is_some_and(|it| !it.is_series());
    match text.as_deref().and_then(|text| text.split_once('@')) {
        Some((product, version)) if Product::from_name(product).is_some() && is_release(version) => {
            Ok(Server { product: product.into(), version: version.into() })
        }
        _ => bail!("name one release in `server`, such as `openbao@2.7.2`"),
    }
}

/// The row of the report. The code decides it, except for a scenario's own expectations.
fn row(code: ViolationCode, expectation: Option<String>) -> Result<String> {
    match (code.row() == ViolationCode::ExpectationNotMet.row(), expectation) {
        (false, None) => Ok(code.row().to_owned()),
        (false, Some(_)) => bail!("this code belongs to {}; remove `expectation`", code.row()),
        (true, Some(row)) if ViolationCode::of_row(&row).any(|it| it == code) => Ok(row),
        (true, _) => bail!("put the sentence of the expectation into `expectation`, as the report shows it"),
    }
}

fn difference(kind: &str, name: String, get: &dyn Fn(&str) -> Option<String>) -> Result<Accepted> {
    let access = match (kind, name.to_lowercase().as_str()) {
        ("gone", _) => return Ok(Accepted::Gone { path: name, setting: get("setting") }),
        ("change", _) => return Ok(Accepted::Change { path: name }),
        ("difference", _) => return Ok(Accepted::Difference { name }),
        (_, "lost") => Effect::Lost,
        (_, "gained") => Effect::Gained,
        _ => bail!("`access` is `lost` or `gained`"),
    };
    match ["client", "request", "policy"].map(get) {
        [None, None, None] => bail!("this would accept everything; add `client`, `request` or `policy`"),
        [client, request, policy] => Ok(Accepted::Access { access, client, request, policy }),
    }
}

impl AcceptedFinding {
    pub fn covers(&self, finding: &Finding) -> bool {
        let names = |pattern: &String| {
            let Some(object) = &finding.object else { return false };
            let object = if pattern.contains('/') { object.to_string() } else { object.name.clone() };
            fits_glob(&pattern.to_lowercase(), &object.to_lowercase())
        };
        self.code == finding.code
            && self.object.as_ref().is_none_or(names)
            && finding.what.contains(&self.text)
    }

    pub fn stale_remark(&self) -> String {
        format!("stale: line {} of --accept, {}, matches no finding", self.line, self.code.name())
    }

    pub fn as_json(&self) -> Value {
        json!({ "code": self.code.name(), "object": self.object, "line": self.line })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::Violation;

    const FILE: &str = "accept:
        - { access: gained, client: null, policy: ci, reason: a }
        - { gone: auth/cert, change: null, reason: 2027 }
        - { code: no-budget, reason: a }
        - { case: sys/metrics/raft-leader, server: vault@2.0.1, reason: a }
        - { violation: stale-read, match: key 1, server: openbao@2.7.2, reason: a }\n";

    #[test]
    fn one_file_has_entries_for_every_command() {
        let file = AcceptFile::parse(FILE).unwrap();
        let policy = Some("ci".into());
        let access = Accepted::Access { access: Effect::Gained, client: None, request: None, policy };
        let gone = Accepted::Gone { path: "auth/cert".into(), setting: None };
        assert_eq!(file.differences.into_iter().map(|it| it.what).collect::<Vec<_>>(), [access, gone]);
        assert_eq!([file.findings.len(), file.cases.len(), file.violations.len()], [1; 3]);
        assert!(AcceptFile::parse("accept:\n").unwrap().differences.is_empty());
    }

    #[test]
    fn a_violation_is_accepted_only_as_named_also_when_its_run_is_replayed() {
        let accepted = AcceptFile::parse(FILE).unwrap().violations;
        let server = |version: &str| Server { product: "openbao".into(), version: version.into() };
        assert_eq!(["2.7.2", "2.7.3"].map(|it| accepted[0].applies_to(&server(it))), [true, false]);
        assert!(!accepted[0].concerns(&server("2.7.2")), "later releases would inherit it");
        let fits = |code, text: &str| accepted[0].describes(&Violation::new(code, text.into(), vec![]));
        assert!(fits(ViolationCode::StaleRead, "key 1") && !fits(ViolationCode::StaleRead, "key 2"));
        assert!(!fits(ViolationCode::WritesReordered, "key 1"));
        let saved = json!({ "findings": accepted }).to_string();
        assert_eq!(vaultquake_scenario::known_findings_from_text("a".as_ref(), &saved).unwrap(), accepted);
        let mut replayed = crate::load_scenarios::load_scenarios(
            &["../../scenarios/failover/leader-kill.yaml".into()],
            None,
        )
        .unwrap()
        .remove(0);
        let known = replayed.known_findings.clone();
        replayed.accept(&accepted);
        replayed.accept(&[]);
        assert_eq!(replayed.known_findings, known, "a shorter file accepts less");
    }

    #[test]
    fn an_entry_holds_on_its_last_day_and_no_longer() {
        let text = "accept:
            - { check: failover.mttr, at_most: 90s, until: 2027-03-31, reason: a }
            - { violation: stale-read, server: openbao@2.7.2, at_most: 3, until: 2027-03-31, reason: a }";
        let last = AcceptFile::parse_on(text, Date::constant(2027, 3, 31), None).unwrap();
        assert_eq!(last.violations[0].bounds.at_most, Some(3));
        assert_eq!(last.checks[0].at_most.and_then(|bound| bound.as_ms()), Some(90e3));
        assert!(last.violations.len() == 1 && last.ended.is_empty());
        let later = AcceptFile::parse_on(text, Date::constant(2027, 4, 1), None).unwrap();
        assert!(later.checks.is_empty() && later.violations.is_empty());
        assert_eq!(later.ended[0], "line 2 of --accept ended on 2027-03-31");
    }

    #[test]
    fn an_entry_that_is_unclear_or_accepts_too_much_is_refused_with_its_line() {
        for (entry, reason) in [
            ("code: no-budgets, reason: a", "did you mean `no-budget`?"),
            ("code: '*', reason: a", "in brackets"),
            ("code: no-budget, reason: ' '", "say in `reason`"),
            ("code: no-budget, objects: a, reason: a", "`objects`"),
            ("code: no-budget, object: a, object: b, reason: a", "object"),
            ("code: no-budget, match: null, reason: a", "`match` is empty"),
            ("code: no-budget, server: vault@2.0.1, reason: a", "`server` is no key"),
            ("code: no-budget, gone: a, reason: a", "`gone` is no key"),
            ("violation: stale-read, reason: a", "name one release"),
            ("violation: stale-read, server: vault@2.0, reason: a", "name one release"),
            ("violation: expectation-not-met, server: vault@2.0.1, reason: a", "`expectation`"),
            ("check: outage, until: next week, reason: a", "`until` is no date"),
            ("check: outages, until: 2001-01-01, reason: a", "did you mean `outage`?"),
            ("violation: stale-read, server: openbao@2.7.2, at_most: 9s, reason: a", "`at_most` is no count"),
            ("check: outage, at_most: long, reason: a", "`at_most` is no size"),
            ("code: no-budget, until: 2027-01-01, reason: a", "`until` is no key"),
            ("ends: token, reason: a", "add `path` or `client`"),
            ("ends: tokens, client: a, reason: a", "did you mean `token`?"),
            ("uncovered: a, client: a, reason: a", "`client` is no key"),
            ("ends: token, path: '*', reason: a", "accept everything"),
            ("uncovered: '*', reason: a", "accept everything"),
            ("access: lost, reason: a", "accept everything"),
            ("access: lost, client: a", "say in `reason`"),
            ("access: same, client: a, reason: a", "`lost`"),
            ("access: lost, clients: a, reason: a", "`clients`"),
            ("client: a, reason: a", "needs one of `code`"),
            ("gone: a, client: a, reason: a", "`client` is no key"),
        ] {
            let (line, message) =
                AcceptFile::parse(&format!("{FILE}        - {{ {entry} }}\n")).err().unwrap();
            assert!(line == 7 && message.contains(reason), "{entry}: {line}: {message}");
        }
    }
}
