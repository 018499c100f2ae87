//! Takes secrets out of texts of the server and of commands, before they are written to the journal.

use serde_json::Value;
use vaultquake_cluster::backend::Credentials;
use vaultquake_input::is_token;

/// Shorter values are no secrets and may be in any text.
const LENGTH_MIN: usize = 8;
const REPLACEMENT: &str = "(secret)";
/// The longest text that is kept of one line.
const CHARACTERS_MAX: usize = 300;

#[derive(Default)]
pub struct Redactor {
    secrets: Vec<String>,
}

impl Redactor {
    pub fn new(access: &Credentials) -> Self {
        let keys = access.unseal_keys.iter().chain(&access.recovery_keys).chain(&access.retired_keys);
        let tenants = access.tenants.iter().flat_map(|tenant| [&tenant.secret_id, &tenant.token]);
        let secrets = [&access.root_token, &access.initial_root].into_iter().chain(keys).chain(tenants);
        Self { secrets: secrets.filter(|secret| secret.len() >= LENGTH_MIN).cloned().collect() }
    }

    /// Also takes out every string of these bodies that is long enough to be a password.
    pub fn with_values_of<'v>(mut self, bodies: impl Iterator<Item = &'v Value>) -> Self {
        const PASSWORD_MIN: usize = 4;
        let mut open: Vec<&Value> = bodies.collect();
        while let Some(value) = open.pop() {
            match value {
                Value::String(text) if text.len() >= PASSWORD_MIN => self.secrets.push(text.clone()),
                Value::Array(values) => open.extend(values),
                Value::Object(fields) => open.extend(fields.values()),
                _ => {}
            }
        }
        // A short secret may be part of a long one.
        self.secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        self
    }

    /// The text without secrets, in one line.
    pub fn clean(&self, text: &str) -> String {
        let mut text = text.to_owned();
        for secret in &self.secrets {
            text = text.replace(secret, REPLACEMENT);
        }
        let words = text.split_whitespace().map(|word| if has_token(word) { REPLACEMENT } else { word });
        words.collect::<Vec<_>>().join(" ").chars().take(CHARACTERS_MAX).collect()
    }
}

fn has_token(word: &str) -> bool {
    let belongs = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    word.split(|c: char| !belongs(c)).any(is_token)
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
        assert_eq!(unsecret.clean(text), "the token (secret) made (secret) for secret/data/x.y");
        assert_eq!(unsecret.clean("no handler for route \"old/a\""), "no handler for route \"old/a\"");
    }
}
