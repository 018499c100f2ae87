//! Runs the rules. Their files are declared from the registry in `vaultquake_input::configcheck::code`, and
//! share the imports here.

use crate::rules::balancer_wording::Wording;
use crate::rules::context::{Check, Context, Input, Rule};
use crate::rules::details::*;
use crate::rules::facts::*;
use crate::rules::running::{Record, api_location};
use crate::rules::{Code, Event, Finding, Harm, Located, OnUpgrade, SourceLocation};
use vaultquake_model::{Span, counted, thousands};

macro_rules! registry {
    ($($(#[$doc:meta])* $group:ident { $($code:ident $name:literal $module:ident,)* })*) => {
        $($(mod $module;)*)*

        pub fn rule(code: Code) -> &'static Rule {
            match code { $($(Code::$code => &$module::RULE,)*)* }
        }
    };
}
vaultquake_input::with_codes!(registry);

/// Adds the findings of all rules to those of the linters, and settles the safeguards by them.
pub fn check(facts: &mut Facts, details: &Details, record: Option<&Record>, findings: &mut Vec<Finding>) {
    let sheet = facts.sheet();
    for finding in findings.iter_mut() {
        finding.guesses.extend(guesses_of(finding.code, &sheet));
    }
    let input = Input { facts, sheet: &sheet, details, record };
    for &code in Code::ALL {
        rule(code).run(code, &input, findings);
    }
    for safeguard in Safeguard::ALL {
        settle(safeguard, &mut facts.safeguards, findings);
    }
}

/// The guesses on which a finding of a drill or of a linter rests.
pub fn guesses_of(code: Code, sheet: &[SheetRow]) -> Vec<String> {
    let given = rule(code)
        .checks
        .iter()
        .flat_map(|check| if let Check::External(facts) = check { *facts } else { &[] });
    given.filter_map(|fact| guess_about(*fact, sheet)).collect()
}

/// What the user states of a safeguard overrides its rule. Otherwise a finding shows that it is missing.
fn settle(safeguard: Safeguard, safeguards: &mut Safeguards, findings: &mut Vec<Finding>) {
    let code = safeguard.describe().code;
    let found = findings
        .iter_mut()
        .filter(|finding| finding.code == code)
        .min_by_key(|finding| finding.guesses.len());
    match (safeguards.get(safeguard).clone(), found) {
        (Fact::Stated(true, _), _) => findings.retain(|finding| finding.code != code),
        (Fact::Stated(false, location), None) => findings.push(rule(code).finding(code).at([location])),
        (Fact::Stated(false, _), Some(finding)) => finding.guesses.clear(),
        (_, Some(finding)) => {
            let location =
                if finding.guesses.is_empty() { finding.locations().into_iter().next() } else { None };
            safeguards.add(
                safeguard,
                location.map_or(Fact::guessed(false, "its finding rests on a guess"), |location| {
                    Fact::Read(false, location)
                }),
            );
        }
        (_, None) => {}
    }
}
