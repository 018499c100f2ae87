//! Checks `token_ttl` on the lines of the load that log in.

use crate::error_collector::ErrorCollector;
use crate::raw::RawLoad;
use crate::spanned::Spanned;
use crate::yaml::Text;
use std::collections::BTreeMap;
use vaultquake_model::{AppRole, Load, Scenario, Span, Workload};

/// The servers' default `max_lease_ttl`. They shorten a longer TTL without an error.
pub const TOKEN_TTL_MAX: Span = Span::from_secs(768 * 3600);

/// Outer `None`: an error was found.
pub(super) fn check(
    checker: &mut ErrorCollector,
    text: Option<&Text>,
    workload: Workload,
) -> Option<Option<Span>> {
    let Some(text) = text else { return Some(None) };
    if !(workload.is_login() || workload == Workload::DatabaseCreds) || workload.is_user_defined() {
        let help = "it belongs to built-in logins such as `kubernetes.login`, and to `database.creds`; a \
                    `request` sets it in its `setup`";
        return checker.reject(text, format!("the workload `{workload}` does not support `token_ttl`"), help);
    }
    let ttl = checker.whole_seconds(Some(text), Span::from_secs(1))?;
    if ttl > Some(TOKEN_TTL_MAX) {
        checker.error(text, "the servers would shorten this TTL", "use at most 768h, their `max_lease_ttl`");
    }
    Some(ttl)
}

pub(super) fn one_for_each_workload(
    checker: &mut ErrorCollector,
    lines: &[Spanned<RawLoad>],
    loads: &[Load],
) {
    let mut first = BTreeMap::new();
    for (line, load) in lines.iter().zip(loads) {
        if *first.entry(load.workload).or_insert(load.options.token_ttl) != load.options.token_ttl {
            let message = format!("the lines of `{}` differ in `token_ttl`", load.workload);
            checker.error(line, message, "they log in with the same role; give each the same `token_ttl`");
        }
    }
}

/// If the tenants' tokens end before the leases of their database credentials, the load requests those with
/// such tokens. The tenants' own must last for the run.
pub(crate) fn of_database_load(scenario: &mut Scenario) {
    let max_ttl = scenario.blueprint.approle.token_max_ttl.filter(|max| Some(*max) < scenario.lease_ttl);
    let load = scenario.load.iter_mut().find(|load| load.workload == Workload::DatabaseCreds);
    let Some((max_ttl, load)) = max_ttl.zip(load) else { return };
    load.options.token_ttl.get_or_insert(max_ttl);
    scenario.blueprint.approle.token_max_ttl = None;
}

/// The tenants' roles, as `token_ttl` on `approle.login` changes them. Their maximum is lifted, because the
/// tenants' own tokens must last for the run.
pub(crate) fn applied_to(approle: AppRole, scenario: &Scenario) -> AppRole {
    match scenario.token_ttl_of(Workload::ApproleLogin) {
        Some(token_ttl) => AppRole { token_ttl, token_max_ttl: None, ..approle },
        None => approle,
    }
}

#[cfg(test)]
mod tests {
    use crate::{Notes, as_file, overrides, scenario_from_text};
    use std::path::Path;
    use vaultquake_model::{Scenario, Span};

    fn parse(lines: &[&str]) -> Result<Scenario, String> {
        let lines: String =
            lines.iter().map(|line| format!("  - {{ rate: 5/s, workload: {line} }}\n")).collect();
        let text = format!(
            "name: x\nsummary: It holds.\nblueprint: workflow\nload:\n{lines}expect: [server-sound]\n"
        );
        scenario_from_text(Path::new("x.yaml"), &text).map_err(|errors| errors.to_string())
    }

    #[test]
    fn a_ttl_reaches_the_roles_the_report_and_a_written_file() {
        let lines = ["jwt.login, route: any, token_ttl: 90s", "approle.login, route: any, token_ttl: 768h"];
        let scenario = parse(&lines).unwrap();
        let approle = &scenario.blueprint.approle;
        assert_eq!((approle.token_ttl, approle.token_max_ttl), (super::TOKEN_TTL_MAX, None));
        assert_eq!(scenario.load[0].options.token_ttl, Some(Span::from_secs(90)));
        assert_eq!(overrides(&scenario)[0], "the tokens of jwt.login via any have a TTL of 1m30s");
        let written = as_file(&scenario, "", &Notes::default()).unwrap();
        assert_eq!(scenario_from_text(Path::new("x.yaml"), &written).unwrap(), scenario, "{written}");
    }

    #[test]
    fn a_ttl_that_would_have_no_effect_is_refused() {
        for (lines, message) in [
            (&["kv2.read, route: any, token_ttl: 1h"][..], "does not support `token_ttl`"),
            (&["jwt.login, route: any, token_ttl: 769h"], "would shorten"),
            (&["jwt.login, route: any, token_ttl: 0s"], "at least 1s"),
            (&["jwt.login, route: any, token_ttl: 2h", "jwt.login, route: leader"], "differ in `token_ttl`"),
        ] {
            let errors = parse(lines).unwrap_err();
            assert!(errors.contains(message), "{errors}");
        }
    }
}
