//! Checks loads that run programs: an existing command, a limited time, a limited rate, and no secret among
//! the arguments.

use crate::builtin::shipped_text;
use crate::error_collector::{ErrorCollector, optional};
use crate::raw::{RawLoad, RawRequirement};
use crate::spanned::{Spanned, location};
use crate::yaml::{Text, shorten};
use std::os::unix::fs::PermissionsExt;
use vaultquake_model::{Program, Rate, RatePlan, Requirement, Span, Workload};

/// The time limit of every other operation of the load.
const TIMEOUT_DEFAULT: Span = Span::from_secs(10);
/// Enough to retry through a failover.
const TIMEOUT_MAX: Span = Span::from_secs(60);
const TIMEOUT_MIN: Span = Span::from_ms(100);
/// A process costs the machine hundreds of times as much as a request.
const RATE_MAX: f64 = 20.0;
/// In the worst case every program runs until its time limit.
const AT_ONCE_MAX: f64 = 64.0;
pub(crate) const FILLED_IN: [&str; 3] = ["{server}", "{mount}", "{path}"];

/// Returns `Some(None)` for a valid load that runs no program, and `None` after an error.
pub(crate) fn check(
    checker: &mut ErrorCollector,
    raw: &RawLoad,
    workload: Option<Workload>,
    rate: Option<&RatePlan>,
) -> Option<Option<Program>> {
    if workload != Some(Workload::Program) {
        return if no_program_keys(checker, raw, workload) { Some(None) } else { None };
    }
    let Some(command_line) = &raw.command else {
        let help = "add `command: [\"{server}\", kv, get, \"-mount={mount}\", \"{path}\"]` or the like";
        return checker.reject(&raw.workload, "`command` is missing for the workload `program`", help);
    };
    let command = command(checker, command_line, &FILLED_IN);
    let timeout = timeout(checker, raw.timeout.as_ref());
    let failed = raw.failed.as_ref().map_or(Some(Vec::new()), |codes| {
        codes.value.iter().map(|code| checker.number(code, 1..=u8::MAX)).collect()
    });
    let requires = optional(&raw.requires, |raw| requirement(checker, &raw.value));
    let command = command?;
    let timeout = timeout?;
    not_too_many(checker, raw, rate, timeout)?;
    let folder = checker.folder.to_string_lossy().into_owned();
    let failed = failed?;
    let requires = requires?;
    Some(Some(Program { command, folder, timeout, failed, requires, found: None, server: None }))
}

fn no_program_keys(checker: &mut ErrorCollector, raw: &RawLoad, workload: Option<Workload>) -> bool {
    // The unknown workload was already reported.
    let Some(workload) = workload else { return true };
    let keys = [
        ("command", location(&raw.command)),
        ("timeout", location(&raw.timeout)),
        ("failed", location(&raw.failed)),
        ("requires", location(&raw.requires)),
    ];
    let mut is_valid = true;
    for (key, at) in keys {
        if let Some(at) = at {
            is_valid = false;
            let message = format!("the workload `{workload}` does not support `{key}`");
            checker.error(&at, message, "remove it, or write `workload: program`");
        }
    }
    is_valid
}

/// Checks a program and its arguments, which may contain the placeholders in `filled_in`.
pub(crate) fn command(
    checker: &mut ErrorCollector,
    words: &Spanned<Vec<Text>>,
    filled_in: &[&str],
) -> Option<Vec<String>> {
    checker.not_empty(words, "command", "write the program first, then its arguments")?;
    let (first, arguments) = words.value.split_first()?;
    let mut is_valid = check_program(checker, first);
    for text in arguments {
        is_valid &= only_known_placeholders(checker, text, filled_in);
    }
    if is_valid { Some(words.value.iter().map(|text| text.value.clone()).collect()) } else { None }
}

/// A name without a slash is not searched for here: the scenario may run on another machine, and is
/// skipped where the program is missing.
fn check_program(checker: &mut ErrorCollector, text: &Text) -> bool {
    let word = text.value.as_str();
    if word == "{server}" || !word.is_empty() && !word.contains(['/', '{', '}']) {
        return true;
    }
    if !word.contains('/') {
        let message = format!("`{}` is not a valid program", shorten(word));
        checker.error(text, message, "write a name, a path with a slash, or `{server}`");
        return false;
    }
    let path = checker.folder.join(word);
    if shipped_text(&path).is_some() {
        return true;
    }
    let reason = match path.metadata() {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => "there is no such file".to_owned(),
        Err(error) => error.to_string(),
        Ok(metadata) if !metadata.is_file() => "it is not a file".to_owned(),
        Ok(metadata) if metadata.permissions().mode() & 0o111 == 0 => "it is not executable".to_owned(),
        Ok(_) => return true,
    };
    let help =
        "a path is relative to the folder of this file; a name without a slash is searched for on PATH";
    checker.error(text, format!("the program `{}`: {reason}", shorten(word)), help);
    false
}

/// Whether the placeholders in braces are known.
pub(crate) fn only_known_placeholders(checker: &mut ErrorCollector, text: &Text, filled_in: &[&str]) -> bool {
    let mut is_valid = true;
    for part in text.value.split('{').skip(1) {
        let Some((word, _)) = part.split_once('}') else { continue };
        let braced = format!("{{{word}}}");
        let is_a_word = !word.is_empty() && word.chars().all(|c| c.is_ascii_alphabetic() || c == '_');
        if !is_a_word || filled_in.contains(&braced.as_str()) {
            continue;
        }
        is_valid = false;
        let help = match word {
            "token" => "all users of this machine can read arguments; the token is in VAULT_TOKEN and \
                        BAO_TOKEN"
                .into(),
            "value" => {
                "all users of this machine can read arguments; the value is on standard input, as JSON".into()
            }
            "address" | "addr" | "url" => "the address is in VAULT_ADDR and BAO_ADDR".into(),
            _ => format!("possible placeholders: {}", crate::suggest::list(filled_in.iter().copied())),
        };
        checker.error(text, format!("unknown placeholder `{}`", shorten(&braced)), help);
    }
    is_valid
}

fn timeout(checker: &mut ErrorCollector, text: Option<&Text>) -> Option<Span> {
    let Some(text) = text else { return Some(TIMEOUT_DEFAULT) };
    let timeout = checker.quantity::<Span>(text)?;
    if !(TIMEOUT_MIN..=TIMEOUT_MAX).contains(&timeout) {
        let mut help = format!("from {TIMEOUT_MIN} to {TIMEOUT_MAX} is allowed");
        if timeout > TIMEOUT_MAX {
            help += "; a program that keeps running belongs in `clients`, such as \
                     `clients: [{ id: app, program: agent, config: agent.hcl, route: leader }]`";
        }
        return checker.reject(text, format!("a timeout of {timeout} is not allowed"), help);
    }
    Some(timeout)
}

fn requirement(checker: &mut ErrorCollector, raw: &RawRequirement) -> Option<Requirement> {
    let command = command(checker, &raw.command, &FILLED_IN);
    let get = checker.not_blank(&raw.get, "way to get it");
    Some(Requirement { command: command?, get: get? })
}

fn not_too_many(
    checker: &mut ErrorCollector,
    raw: &RawLoad,
    rate: Option<&RatePlan>,
    timeout: Span,
) -> Option<()> {
    let RatePlan::Constant(Rate(rate)) = *rate? else {
        let help = "this machine would be overloaded before the cluster; use a fixed rate";
        return checker.reject(&raw.rate, "a program cannot have a ramp", help);
    };
    if rate > RATE_MAX {
        let help = format!(
            "at most {RATE_MAX}/s: a process costs this machine hundreds of times as much as a request"
        );
        return checker.reject(&raw.rate, format!("{rate} programs per second are too many"), help);
    }
    let at_once = rate * timeout.0.as_secs_f64();
    if at_once > AT_ONCE_MAX {
        let help = format!("at most {AT_ONCE_MAX}: use a lower rate or a shorter `timeout`");
        return checker.reject(&raw.rate, format!("up to {at_once:.0} programs could run at once"), help);
    }
    Some(())
}
