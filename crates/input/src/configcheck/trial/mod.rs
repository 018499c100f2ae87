//! Lets the server itself judge a configuration, and finds the line of its refusal.
//!
//! A server's message rarely names a line. So settings are replaced by neutral values, and a bisection finds
//! the first one with which the same refusal comes back. That also shows that the cause is the user's
//! setting, and not the sandbox.

pub mod host;
mod plan;
mod redact;
mod stand_ins;

use crate::ConfigText;
use crate::configcheck::checked::{Checked, Code, ConfigLocation, Uncertainty, quoted};
use crate::configcheck::stanza::Config;
use host::{Host, Outcome};
use plan::{Item, Plan, minimal_start, path_in_sandbox};
use redact::redact;
use stand_ins::Edit;
use vaultquake_model::error::{Context, Result};

/// A value or a whole stanza, with the reason why it is not verified.
pub type Judged<'c> = (ConfigLocation<'c>, &'c str, Option<Uncertainty>);

/// What became of the server's start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Trial {
    /// It started, was initialised and unsealed, and became active.
    Accepted,
    Refused,
    NoServer,
    /// The rules have found an error, which the server would only repeat.
    Skipped,
    Undecided(String),
}

/// Adds a refusal to `checked`. The error says why the trial shows nothing.
pub fn run<'c>(
    config: &'c Config<'c>,
    texts: &'c [ConfigText],
    host: &dyn Host,
    checked: &mut Checked,
) -> Result<(Trial, Vec<Judged<'c>>)> {
    let plan = Plan::new(config, texts, host);
    let (trial, otherwise) = match host.start(&plan.start(plan.items.len(), true)) {
        Outcome::Accepted => (Trial::Accepted, None),
        Outcome::Undecided(reason) => return Err(reason.into()),
        Outcome::Refused { has_started, message } => {
            let shown = redact(&message, config);
            let cause = cause(&plan, host, has_started, &message);
            let cause = cause.explain(|reason| format!("it refused (`{shown}`), but {reason}"))?;
            let effect = if has_started { "does not become active" } else { "does not start" };
            let (at, name, fix) = match cause {
                Some(Item { setting, .. }) => {
                    let fix = "correct this value, or a setting that it depends on; then check again";
                    (setting.at, format!("the value of {}", quoted(setting.key)), fix)
                }
                None => {
                    let fix = "look for a missing option or a malformed block; then check again";
                    (location_in(&message, config, texts), "this configuration".to_owned(), fix)
                }
            };
            checked.error(
                Code::Refused,
                at,
                format!("{} {effect} with {name}: {shown}", config.release),
                fix,
            );
            (Trial::Refused, Some(Uncertainty::AfterRefusal))
        }
    };
    let items =
        plan.items.iter().map(|item| (item.setting.at, item.setting.key, item.uncertainty.or(otherwise)));
    let stanzas = plan.replaced.iter().map(|(at, name)| (*at, *name, Some(Uncertainty::Service)));
    Ok((trial, items.chain(stanzas).collect()))
}

/// The setting that is refused, or `None` if the files are refused whatever their values are.
fn cause<'p, 'c>(
    plan: &'p Plan<'c>,
    host: &dyn Host,
    has_started: bool,
    message: &str,
) -> Result<Option<&'p Item<'c>>, &'static str> {
    // Columns and addresses change with the stand-ins.
    let essence = |message: &str| message.replace(|c: char| c.is_ascii_digit(), "");
    let mut low = 0;
    let mut high = plan.items.len() + 1;
    while low < high {
        let kept = low.midpoint(high);
        match host.start(&plan.start(kept, has_started)) {
            Outcome::Refused { message: again, .. } if essence(&again) == essence(message) => high = kept,
            Outcome::Undecided(_) => return Err("a later start failed for another reason"),
            _ => low = kept + 1,
        }
    }
    if low > plan.items.len() {
        return Err("the refusal did not come back");
    }
    let item = low.checked_sub(1).map(|index| &plan.items[index]);
    let is_missed = |other: &Item| {
        let is_beside = item.is_none_or(|item| std::ptr::eq(item.stanza, other.stanza));
        is_beside && other.uncertainty == Some(Uncertainty::Placeholder) && other.tried == Edit::LeaveOut
    };
    if plan.items.iter().any(is_missed) {
        return Err("the cause may be a placeholder that was left out");
    }
    if item.is_none() && !matches!(host.start(&minimal_start()), Outcome::Accepted) {
        return Err("it refuses a minimal configuration as well");
    }
    Ok(item)
}

/// The line that a message names as `At LINE:COLUMN`, or else the first stanza of a kind that it names.
fn location_in<'c>(message: &str, config: &Config<'c>, texts: &'c [ConfigText]) -> ConfigLocation<'c> {
    let file = (0..texts.len()).find(|index| message.contains(&path_in_sandbox(*index)));
    let path = texts[file.unwrap_or(0)].path.as_path();
    let line = message.split_once("At ").and_then(|(_, rest)| rest.split_once(':')?.0.parse().ok());
    let mut stanzas = config.stanzas.iter().filter(|stanza| file.is_none() || stanza.at.path == path);
    let named = stanzas.find(|stanza| !stanza.name.is_empty() && message.contains(stanza.name));
    line.map(|line| ConfigLocation { path, line })
        .or(named.map(|stanza| stanza.at))
        .unwrap_or(ConfigLocation { path, line: 1 })
}
