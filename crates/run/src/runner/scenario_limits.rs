//! What a run refuses because of its scenario alone, whatever the machine, the backend and the server are.
//! `validate` refuses the same, so a new check that needs nothing but the scenario belongs here.

use super::sizing::longest;
use super::{RunError, alerts, fill, membership};
use std::time::Duration;
use vaultquake_model::{Scenario, Span};

/// The reserve for the time before and after the load.
const SPARE_TOKEN_LIFE: Duration = Duration::from_secs(60);

/// Random faults must have been drawn.
pub fn check_scenario(scenario: &Scenario) -> Result<(), RunError> {
    membership::check_storage(scenario)?;
    check_tokens(scenario)?;
    fill::check_ttl(scenario)?;
    alerts::check_rules(scenario)
}

/// Tokens can be renewed, but not beyond the maximum of their role.
fn check_tokens(scenario: &Scenario) -> Result<(), RunError> {
    let needed = Span::from_secs((longest(scenario) + SPARE_TOKEN_LIFE).as_secs_f64().ceil() as u64);
    match scenario.blueprint.approle.token_max_ttl {
        Some(max) if max < needed => Err(RunError::SetUp(format!(
            "the tenants' tokens live for at most {max} (token_max_ttl), but this run may take {needed}: \
             raise `token_max_ttl` in the blueprint to that{}",
            if max.0 > SPARE_TOKEN_LIFE { ", or shorten the run" } else { "" }
        ))),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::RunBuilder;

    #[test]
    fn a_run_that_outlasts_its_tokens_is_rejected() {
        let mut scenario = RunBuilder::new().build().info.scenario;
        scenario.blueprint.approle.token_max_ttl = Some(Span::from_secs(3600));
        assert!(check_scenario(&scenario).is_ok());
        scenario.steady = Span::from_secs(3590);
        let reason = check_scenario(&scenario).unwrap_err().to_string();
        assert!(reason.contains("token_max_ttl"), "{reason}");
    }
}
