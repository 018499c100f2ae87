//! Checks alerts: those of a blueprint, and those that a scenario expects.

use crate::error_collector::ErrorCollector;
use crate::raw::RawAlerts;
use crate::raw::blueprint::{RawAlert, RawBlueprint};
use crate::yaml::Text;
use serde_saphyr::Spanned;
use vaultquake_model::{
    AlertRule, AlertWatch, Blueprint, ExpectedAlert, Span, WorkingExpression, scaled_expression,
};

/// With a smaller scale, the windows of the expressions would contain too few samples.
const SCALE_MIN: f64 = 0.05;
const NAME_CHARS_MAX: usize = 64;

pub(crate) fn of_blueprint(checker: &mut ErrorCollector, raw: &RawBlueprint) -> Option<Vec<AlertRule>> {
    checker.no_duplicates(raw.alerts.iter().map(|alert| &alert.value.name), "alert");
    let document = raw.source.value.trim();
    let rules: Vec<_> = raw.alerts.iter().map(|alert| rule(checker, alert, document)).collect();
    rules.into_iter().collect()
}

fn rule(checker: &mut ErrorCollector, line: &Spanned<RawAlert>, document: &str) -> Option<AlertRule> {
    let raw = &line.value;
    let name = name(checker, &raw.name);
    let wait = checker.quantity::<Span>(&raw.wait);
    let documented = expression(checker, raw.expr.as_ref());
    let working = expression(checker, raw.working.as_ref());
    let why = match &raw.why {
        None => Some(None),
        Some(text) => checker.not_blank(text, "reason").map(Some),
    };
    let source = match &raw.source {
        None => Some(document.to_owned()),
        Some(text) => checker.not_blank(text, "source"),
    };
    let (documented, working, why) = (documented?, working?, why?);
    let working = match (working, why) {
        (Some(expr), Some(why)) => Some(WorkingExpression { expr, why }),
        (Some(_), None) => {
            let help = "explain in `why` what is wrong with the documented expression, or how the description was interpreted";
            checker.error(line, "`working` needs a reason", help);
            return None;
        }
        (None, Some(_)) => {
            checker.error(line, "`why` needs `working`", "add the expression that works, or remove it");
            return None;
        }
        (None, None) => None,
    };
    if documented.is_none() && working.is_none() {
        let help = "add the documented expression as `expr`, or your own as `working`, with `why`";
        checker.error(line, "this alert has no expression", help);
        return None;
    }
    Some(AlertRule { name: name?, documented, working, wait: wait?, source: source? })
}

fn name(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let name = text.value.trim();
    let fine = (1..=NAME_CHARS_MAX).contains(&name.len()) && name.chars().all(|c| c.is_ascii_alphanumeric());
    if !fine {
        let help = format!("use letters and digits, at most {NAME_CHARS_MAX}, such as `VaultSealed`");
        checker.error(text, "this is not a valid name for an alert", help);
    }
    fine.then(|| name.to_owned())
}

/// Outer `None`: an error was found. Prometheus itself checks the syntax when it starts.
fn expression(checker: &mut ErrorCollector, text: Option<&Text>) -> Option<Option<String>> {
    let Some(text) = text else { return Some(None) };
    let expr = checker.not_blank(text, "expression")?;
    if let Err(why) = scaled_expression(&expr, 1.0, Span::default()) {
        checker.error(text, why, "write windows such as `[5m]`");
        return None;
    }
    Some(Some(expr))
}

/// Outer `None`: an error was found.
pub(crate) fn of_scenario(
    checker: &mut ErrorCollector,
    raw: Option<&Spanned<RawAlerts>>,
    blueprint: Option<&Blueprint>,
) -> Option<Option<AlertWatch>> {
    let Some(line) = raw else { return Some(None) };
    let raw = &line.value;
    let scale = match &raw.scale {
        None => Some(1.0),
        Some(text) => checker.decimal(text, SCALE_MIN..=1.0),
    };
    if blueprint.is_some_and(|blueprint| blueprint.alerts.is_empty()) {
        let help = "use a blueprint with `alerts`, or remove this key";
        checker.error(line, "the blueprint has no alerts", help);
        return None;
    }
    checker.no_duplicates(raw.fires.iter().map(|expected| &expected.value.alert), "alert");
    let known: Option<Vec<&str>> =
        blueprint.map(|blueprint| blueprint.alerts.iter().map(|rule| rule.name.as_str()).collect());
    let fires: Vec<Option<ExpectedAlert>> = raw
        .fires
        .iter()
        .map(|expected| {
            let text = &expected.value.alert;
            if let Some(known) = &known
                && !known.contains(&text.value.as_str())
            {
                checker.unknown_word(text, "alert", known);
                return None;
            }
            let within = checker.positive_span(&expected.value.within, "no alert fires immediately")?;
            Some(ExpectedAlert { alert: text.value.clone(), within })
        })
        .collect();
    let fires = fires.into_iter().collect::<Option<_>>()?;
    Some(Some(AlertWatch { scale: scale?, fires }))
}
