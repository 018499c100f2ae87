//! Makes a root token from the unseal keys, as operators do after they have lost all tokens.

use crate::bootstrap::BootstrapError;
use base64::engine::DecodePaddingMode;
use base64::engine::general_purpose::{GeneralPurpose, GeneralPurposeConfig};
use base64::{Engine, alphabet};
use reqwest::Method;
use serde_json::json;
use vaultquake_client::Client;

const ATTEMPT: &str = "sys/generate-root/attempt";
const UPDATE: &str = "sys/generate-root/update";
const OF_WRONG_KEYS: [&str; 5] =
    ["recovery key", "invalid key", "unable to authenticate", "failed to compute", "verification failed"];

const LENIENT: GeneralPurpose = GeneralPurpose::new(
    &alphabet::STANDARD,
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

/// `client` belongs to the active node.
pub async fn make_root_token(client: &Client, unseal_keys: &[String]) -> Result<String, BootstrapError> {
    // Somebody may have begun an attempt before the snapshot was taken. Its keys would not fit.
    let _ = client.call(Method::DELETE, ATTEMPT, None).await;
    let started = client.call(Method::PUT, ATTEMPT, Some(&json!({}))).await?.expect_success(ATTEMPT)?;
    let text = |name: &str| started.body[name].as_str().unwrap_or_default().to_owned();
    let nonce = text("nonce");
    let one_time_password = text("otp");
    for key in unseal_keys {
        let body = json!({ "nonce": nonce, "key": key });
        let response = client.call(Method::PUT, UPDATE, Some(&body)).await?;
        if !response.is_success() && OF_WRONG_KEYS.iter().any(|phrase| response.errors().contains(phrase)) {
            // Unseal keys have opened the node by now, so the user sees this only of recovery keys.
            let reason = format!("the node does not accept these recovery keys: {}", response.errors());
            return Err(BootstrapError::WrongKeys(reason));
        }
        let response = response.expect_success(UPDATE)?;
        if response.body["complete"] == true {
            let encoded = response.body["encoded_token"].as_str().unwrap_or_default();
            return token_of(encoded, &one_time_password).ok_or_else(|| {
                BootstrapError::Unexpected(format!("{UPDATE} returned a token that cannot be decoded"))
            });
        }
    }
    Err(BootstrapError::Unexpected(format!("{UPDATE} wants more keys than unseal the nodes")))
}

/// The server hides the token with the one-time password, byte by byte.
fn token_of(encoded: &str, one_time_password: &str) -> Option<String> {
    let hidden = LENIENT.decode(encoded).ok()?;
    if hidden.is_empty() || hidden.len() != one_time_password.len() {
        return None;
    }
    let bytes = hidden.iter().zip(one_time_password.bytes()).map(|(hidden, with)| hidden ^ with);
    String::from_utf8(bytes.collect()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_client::testing::Scripted;

    #[test]
    fn a_token_is_decoded_with_its_one_time_password() {
        // Both as OpenBao 2.6.1 returned them.
        let token = token_of("MkETCTgbORcRIQ1TBxhbHwAwchAxSxxYDAQ", "AovdKoMrTEX6qH5REc9aysXkJs").unwrap();
        assert!(token.starts_with("s.") && token.len() == 26, "{}", token.len());
        assert_eq!(token_of("MkET", "AovdKoMrTEX6"), None);
        assert_eq!(token_of("", ""), None);
    }

    #[tokio::test]
    async fn a_server_that_wants_a_token_is_quoted() {
        let node = Scripted::start(|_, _| Some((405, json!({ "errors": ["unsupported operation"] })))).await;
        let client = Client::new(&node.endpoint).unwrap();
        let error = make_root_token(&client, &["key".to_owned()]).await.unwrap_err().to_string();
        assert!(error.contains("status 405: unsupported operation"), "{error}");
    }
}
