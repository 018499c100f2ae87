//! The settings that have two paths. Reports show that of the API, and an accept file may have either.

/// The plugin, and how the paths in the store and in the API begin.
pub const SETTINGS: [(&str, &str, &str); 6] = [
    ("identity", "oidc_tokens/config/", "oidc/config"),
    ("identity", "oidc_tokens/roles/", "oidc/role/"),
    ("identity", "oidc_tokens/named_keys/", "oidc/key/"),
    ("identity", "oidc_provider/", "oidc/"),
    ("pki", "urls", "config/urls"),
    ("system", "password_policy/", "policies/password/"),
];

pub fn in_store(path: &str) -> Option<String> {
    SETTINGS.iter().find_map(|(_, stored, api)| {
        let (mount, rest) = path.split_once(&format!("/{api}"))?;
        Some(format!("{mount}/{stored}{rest}"))
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_a_setting_with_two_paths_has_another() {
        assert_eq!(super::in_store("a/identity/oidc/config").unwrap(), "a/identity/oidc_tokens/config/");
        assert_eq!(super::in_store("pki/config/crl"), None);
    }
}
