//! Notes the secrets that the user's programs can get from the scenario, so that their logs are masked.

use vaultquake_input::client_path::parse_secrets;
use vaultquake_model::secret_scan::Mask;
use vaultquake_model::{ActionKind, Scenario};

pub(super) fn note_secrets_of(scenario: &Scenario, mask: &Mask) {
    for application in &scenario.deployment.client_path.applications {
        mask.add_arguments(&application.program.command);
        application.probe.iter().for_each(|line| mask.add_command(line));
        let secrets = application.secrets.iter().flat_map(|file| parse_secrets(&file.text)).flatten();
        for (_, value) in secrets.flat_map(|(_, fields)| fields).flatten() {
            mask.add_strings_of(&value);
        }
    }
    for (_, request) in scenario.requests() {
        super::request_loads::secrets(request).for_each(|body| mask.add_strings_of(body));
    }
    for action in &scenario.actions {
        if let ActionKind::Write { data, .. } = &action.deed {
            mask.add_strings_of(data);
        }
    }
}
