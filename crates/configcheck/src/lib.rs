//! What will go wrong with a server configuration. The rules are a pure function of the parsed files and the server's
//! version, so they work on a ConfigMap as well as on files. They quote names, never values.
//!
//! Internal: the library is the crate `vaultquake`.

mod finding;
mod options;
mod release;
mod rules;
mod stanza;
mod surroundings;

pub use finding::{Checked, Code, Finding, Place, Severity};
pub use release::Release;
pub use rules::Address;
pub use stanza::{Config, Setting, Stanza, nearest};
pub use surroundings::Surroundings;

use vaultquake_model::input::{ConfigFile, ConfigText, Hcl};

/// Applies every rule to the files of one server, given in the order in which it reads them.
pub fn check(files: &[ConfigFile], release: &Release) -> Checked {
    apply_rules(&Config::of(files, release, Surroundings::default()))
}

fn apply_rules(config: &Config) -> Checked {
    let mut checked = Checked::default();
    checked.unknown.extend(config.release.caveat());
    rules::ALL.iter().for_each(|rule| rule(config, &mut checked));
    checked.findings.sort_by(|a, b| (a.severity, &a.file, a.line).cmp(&(b.severity, &b.file, b.line)));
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
    let (mut files, mut checked) = (Vec::new(), Checked::default());
    for ConfigText { path, text, has_byte_order_mark } in texts {
        if *has_byte_order_mark {
            let what = "the file begins with a byte-order mark, so the server does not start";
            checked.error(Code::ByteOrderMark, Place { path, line: 1 }, what, "save it as UTF-8 without BOM");
        }
        match Hcl::parse(text) {
            Ok(hcl) => files.push(ConfigFile { path: path.clone(), hcl }),
            Err(error) => {
                let what = match text.trim_start().starts_with('{') {
                    true => "this is not valid JSON, so the server refuses it or silently drops a part",
                    false => "this is not valid HCL",
                };
                let mend = format!("correct it: {}", error.why);
                checked.error(Code::Syntax, Place { path, line: error.line }, what, mend);
            }
        }
    }
    if files.len() < texts.len() {
        checked.unknown.push("everything else, until every file can be parsed".to_owned());
        return Ok(checked);
    }
    if let Some(why) = other_kind(&files) {
        return Err(why);
    }
    let Checked { findings, unknown } = apply_rules(&Config::of(&files, release, surroundings));
    checked.findings.extend(findings);
    Ok(Checked { unknown, ..checked })
}

fn other_kind(files: &[ConfigFile]) -> Option<&'static str> {
    let has = |keys: &[&str]| files.iter().any(|file| keys.iter().any(|key| !file.hcl.all(key).is_empty()));
    if files.iter().map(|file| count_keys(&file.hcl)).sum::<usize>() > 2_000 {
        Some("a configuration may have at most 2,000 keys; are these the right files?")
    } else if has(&["storage", "backend"]) {
        None
    } else if has(&["auto_auth", "api_proxy", "cache", "template", "vault"]) {
        Some("this is the configuration of an Agent or a Proxy, not of a server")
    } else if has(&["test"]) {
        Some("this is a file of vault-benchmark, not the configuration of a server")
    } else {
        has(&["path"]).then_some("this is a policy, not the configuration of a server")
    }
}

fn count_keys(hcl: &Hcl) -> usize {
    hcl.entries().iter().map(|entry| 1 + count_keys(&entry.value)).sum()
}

#[cfg(test)]
mod tests;
