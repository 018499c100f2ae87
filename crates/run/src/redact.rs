//! Takes secrets out of texts of the server and of commands, before they are written to the journal.

use serde_json::Value;
use vaultquake_cluster::backend::Credentials;
use vaultquake_model::secret_scan::Mask;

/// The longest text that is kept of one line.
const CHARACTERS_MAX: usize = 300;

#[derive(Default)]
pub struct Redactor {
    mask: Mask,
}

impl Redactor {
    pub fn new(access: &Credentials) -> Self {
        let keys = access.unseal_keys.iter().chain(&access.recovery_keys).chain(&access.retired_keys);
        let tenants = access.tenants.iter().flat_map(|tenant| [&tenant.secret_id, &tenant.token]);
        let secrets = [&access.root_token, &access.initial_root].into_iter().chain(keys).chain(tenants);
        let mask = Mask::default();
        secrets.for_each(|secret| mask.add(secret));
        Self { mask }
    }

    /// Also takes out every string of these bodies that is long enough to be a password.
    pub fn with_values_of<'v>(self, bodies: impl Iterator<Item = &'v Value>) -> Self {
        bodies.for_each(|body| self.mask.add_strings_of(body));
        self
    }

    /// The text without secrets, in one line.
    pub fn clean(&self, text: &str) -> String {
        let text = self.mask.text(text);
        text.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(CHARACTERS_MAX).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_values_of_a_body_are_taken_out() {
        let body = serde_json::json!({ "user": { "passwords": ["hunter", "hunter 22"] }, "ttl": "1h" });
        let redactor = Redactor::new(&Credentials::default()).with_values_of([&body].into_iter());
        assert_eq!(redactor.clean("\"hunter 22\" is not valid for 1h"), "\"(secret)\" is not valid for 1h");
    }

    #[test]
    fn secrets_of_the_run_and_new_tokens_are_taken_out() {
        let access = Credentials { root_token: "s.rootrootroot".into(), ..Credentials::default() };
        let unsecret = Redactor::new(&access);
        let text = "the token\ts.rootrootroot made token=hvs.CAESIJ0123456789abcdef for secret/data/x.y";
        assert_eq!(unsecret.clean(text), "the token (secret) made token=(secret) for secret/data/x.y");
        assert_eq!(unsecret.clean("no handler for route \"old/a\""), "no handler for route \"old/a\"");
    }
}
