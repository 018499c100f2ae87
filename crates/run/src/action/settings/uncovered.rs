//! Finds the settings that the server describes and the catalogue lacks, so that reports can name them.

use super::catalogue::Catalogue;
use crate::observe::writable;
use vaultquake_client::Client;

/// Where settings are. Other mounts belong to the load. The catalogue has mounts of its own for their
/// engines.
const PREFIXES: [&str; 5] = ["sys/", "identity/", "auth/token/", "auth/settings-", "settings-"];

pub async fn left_out(client: &Client, catalogue: &Catalogue) -> Vec<String> {
    match writable(client).await {
        Ok(described) => described.into_iter().filter(|path| is_left_out(path, catalogue)).collect(),
        Err(error) => vec![format!("unknown, because the server did not describe its API: {error}")],
    }
}

fn is_left_out(template: &str, catalogue: &Catalogue) -> bool {
    PREFIXES.iter().any(|prefix| template.starts_with(prefix))
        && !catalogue.not_changed.values().flatten().any(|path| path == template)
        && !catalogue.settings.iter().any(|setting| fits(template, &setting.path))
}

/// Whether the template describes the path or a part of it: `sys/policies/acl/{name}` describes
/// `sys/policies/acl/settings`, and `role/{name}/token-ttl` is a part of `role/settings`.
fn fits(template: &str, path: &str) -> bool {
    let template = template.split('/');
    let path = path.split('/');
    template.clone().count() >= path.clone().count()
        && template.zip(path).all(|(described, part)| described.starts_with('{') || described == part)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_described_setting_is_left_out_unless_the_catalogue_has_it_or_says_why_not() {
        let catalogue = Catalogue::committed().unwrap();
        for known in [
            "sys/policies/acl/{name}",
            "identity/entity/name/{name}",
            "settings-kv/config",
            "auth/settings-approle/role/{role_name}/token-ttl",
        ] {
            assert!(!is_left_out(known, &catalogue), "{known}");
        }
        // The load has engines of its own.
        assert!(!is_left_out("secret/config", &catalogue));
        assert!(is_left_out("sys/config/something-new", &catalogue));
    }
}
