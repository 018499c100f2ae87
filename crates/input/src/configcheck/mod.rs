//! What will go wrong with a server configuration. The rules are a pure function of the parsed files and the
//! server's version, so they work on a ConfigMap as well as on files. They quote names, never values.
//! [`verify`] also lets a server judge the files, through a [`host::Host`] that the caller provides.

pub mod agent;
mod balancer_secrets;
mod checked;
mod code;
mod edited;
mod event;
mod finding;
mod fix;
mod harm;
pub mod location;
mod non_voter;
pub mod options;
mod read_twice;
mod release;
mod rules;
mod secrets;
mod stanza;
mod surroundings;
mod syntax;
mod text_coverage;
mod trial;

pub use balancer_secrets::{replace_haproxy_secrets, replace_nginx_secrets};
pub use checked::{Checked, ConfigLocation, Uncertainty, Unverified};
pub use code::Code;
pub use edited::EditedFile;
pub use event::Event;
pub use finding::{Finding, Severity, Subject};
pub use fix::{Change, Edit, Fix};
pub use harm::Harm;
pub use non_voter::{NON_VOTER_VARIABLE, asks_for_no_vote};
pub use read_twice::listener_read_twice;
pub use release::Release;
pub use rules::Address;
pub use secrets::{STAND_IN_SECRET, replace_hcl_secrets};
pub use stanza::{Config, Setting, Stanza, is_near_miss, nearest};
pub use surroundings::Surroundings;
pub use trial::{Trial, host};

use crate::{ConfigFile, ConfigText, Hcl};
use options::Section;
use trial::Judged;
use vaultquake_model::Verdict;

/// The findings that say what a release lacks or refuses.
const FROM_TABLES: [Code; 5] =
    [Code::Misplaced, Code::UnknownOption, Code::UnsupportedOption, Code::UnsupportedType, Code::BadValue];

/// Applies every rule to the files of one server, given in the order in which it reads them.
pub fn check(files: &[ConfigFile], release: &Release) -> Checked {
    apply_rules(&Config::new(files, release, Surroundings::default()))
}

fn apply_rules(config: &Config) -> Checked {
    let mut checked = Checked::default();
    checked.unknown.extend(config.release.caveat());
    rules::ALL.iter().for_each(|rule| rule(config, &mut checked));
    let of_tables = checked.findings.iter_mut().filter(|finding| FROM_TABLES.contains(&finding.code));
    of_tables.for_each(|finding| config.release.qualify(finding));
    checked.findings.sort_by(|a, b| (a.severity, &a.location).cmp(&(b.severity, &b.location)));
    checked
}

/// Like [`check`], and a file that a server cannot parse is a finding.
///
/// # Errors
/// The files are something else, such as a policy, or far too long.
pub fn check_texts(texts: &[ConfigText], release: &Release) -> Result<Checked, &'static str> {
    check_texts_in(texts, release, Surroundings::default())
}

/// Like [`check_texts`], for a server of which more is known.
///
/// # Errors
/// As there.
pub fn check_texts_in(
    texts: &[ConfigText],
    release: &Release,
    surroundings: Surroundings,
) -> Result<Checked, &'static str> {
    let mut files = Vec::new();
    let mut checked = Checked::default();
    for ConfigText { path, text, has_byte_order_mark } in texts {
        if *has_byte_order_mark {
            let what = "the file begins with a byte-order mark, so the server does not start";
            checked.error(
                Code::ByteOrderMark,
                ConfigLocation { path, line: 1 },
                what,
                "save it as UTF-8 without BOM",
            );
        }
        match Hcl::parse(text) {
            Ok(hcl) => files.push(ConfigFile { path: path.clone(), hcl }),
            Err(error) => {
                let what = if text.trim_start().starts_with('{') {
                    "this is not valid JSON, so the server refuses it or silently drops a part"
                } else {
                    "this is not valid HCL"
                };
                let fix = format!("correct it: {}", error.why);
                checked.error(Code::Syntax, ConfigLocation { path, line: error.line }, what, fix);
            }
        }
    }
    if files.len() < texts.len() {
        checked.unknown.push("everything else, until every file can be parsed".to_owned());
        return Ok(checked);
    }
    if let Some(reason) = other_kind(&files) {
        return Err(reason);
    }
    let mut by_rules = apply_rules(&Config::new(&files, release, surroundings));
    by_rules.findings.splice(..0, checked.findings);
    Ok(by_rules)
}

/// Like [`check_texts`], and accounts for every value. With a host, the server itself is started with the
/// files.
///
/// # Errors
/// As there.
pub fn verify(
    texts: &[ConfigText],
    release: &Release,
    host: Option<&dyn host::Host>,
) -> Result<(Checked, Trial), &'static str> {
    let mut checked = check_texts(texts, release)?;
    let parse =
        |file: &ConfigText| Some(ConfigFile { path: file.path.clone(), hcl: Hcl::parse(&file.text).ok()? });
    let files: Vec<_> = texts.iter().filter_map(parse).collect();
    let config = Config::new(&files, release, Surroundings::default());
    // The trial disables mlock through the environment, as the real server may.
    let is_fatal =
        |finding: &Finding| finding.severity == Severity::Error && finding.code != Code::MlockUnset;
    let tried = match host {
        _ if checked.findings.iter().any(is_fatal) => Err(Trial::Skipped),
        None => Err(Trial::NoServer),
        Some(host) => {
            trial::run(&config, texts, host, &mut checked).map_err(|error| Trial::Undecided(error.into()))
        }
    };
    let (trial, values) = tried.unwrap_or_else(|trial| (trial, judge_by_text(&config)));
    checked.values.add(Verdict::Inconclusive, checked.unverified.len() as u64);
    for (at, name, uncertainty) in values {
        let location = Some((at.path.to_owned(), at.line));
        let is_about_it = |it: &Finding| it.severity != Severity::Note && it.location == location;
        let verdict = match (checked.findings.iter().any(is_about_it), uncertainty) {
            (true, _) => Verdict::Fail,
            (false, None) => Verdict::Pass,
            (false, Some(uncertainty)) => {
                checked.mark_uncertain(at, name, uncertainty);
                Verdict::Inconclusive
            }
        };
        checked.values.add(verdict, 1);
    }
    checked.findings.sort_by_key(|finding| finding.severity);
    checked
        .unverified
        .sort_by(|a, b| (a.uncertainty, &a.file, a.line).cmp(&(b.uncertainty, &b.file, b.line)));
    Ok((checked, trial))
}

fn judge_by_text<'c>(config: &Config<'c>) -> Vec<Judged<'c>> {
    let mut values = Vec::new();
    for stanza in &config.stanzas {
        if matches!(stanza.section, Section::Unlisted | Section::Consul | Section::Postgres | Section::Audit)
        {
            values.push((stanza.at, stanza.name, Some(Uncertainty::NeedsServer)));
        } else {
            let judge = |it: Setting<'c>| (it.at, it.key, text_coverage::uncertainty_of(config, stanza, it));
            values.extend(config.values(stanza).into_iter().map(judge));
        }
    }
    values
}

fn other_kind(files: &[ConfigFile]) -> Option<&'static str> {
    let has = |keys: &[&str]| files.iter().any(|file| keys.iter().any(|key| !file.hcl.all(key).is_empty()));
    if files.iter().map(|file| file.hcl.count_keys()).sum::<usize>() > 2_000 {
        Some("a configuration may have at most 2,000 keys; are these the right files?")
    } else if has(&["storage", "backend"]) {
        None
    } else if has(&["auto_auth", "api_proxy", "cache", "template", "vault"]) {
        Some("this is the configuration of an Agent or a Proxy, not of a server")
    } else if has(&["storage_source", "storage_destination"]) {
        Some(
            "this is a file for `operator migrate`, not the configuration of a server; try the migration \
             with `vaultquake rehearse --migrate`",
        )
    } else if has(&["test"]) {
        Some("this is a file of vault-benchmark, not the configuration of a server")
    } else if has(&["path"]) {
        Some("this is a policy, not the configuration of a server")
    } else {
        None
    }
}

#[cfg(test)]
mod tests;
