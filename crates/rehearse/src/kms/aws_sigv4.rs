//! Signs a request to AWS KMS (Signature Version 4). The SDK of AWS would also look for credentials at
//! metadata addresses.

use jiff::Timestamp;
use ring::hmac;
use std::collections::BTreeMap;
use vaultquake_cluster::machine::Sha256;

pub(super) struct AwsCredentials {
    pub access_key: String,
    pub secret_key: String,
    pub session_token: Option<String>,
}

/// By their names in lower case, which is the order in which they are signed.
pub(super) type Headers = BTreeMap<&'static str, String>;

impl AwsCredentials {
    /// Adds the headers that authorise a POST without a query.
    pub fn sign(&self, path: &str, headers: &mut Headers, body: &str, region: &str, now: Timestamp) {
        let time = now.strftime("%Y%m%dT%H%M%SZ").to_string();
        let scope = format!("{}/{region}/kms/aws4_request", &time[..8]);
        headers.insert("x-amz-date", time.clone());
        headers.extend(self.session_token.clone().map(|token| ("x-amz-security-token", token)));
        let names = headers.keys().copied().collect::<Vec<_>>().join(";");
        let lines: String = headers.iter().map(|(name, value)| format!("{name}:{value}\n")).collect();
        let request = format!("POST\n{path}\n\n{lines}\n{names}\n{}", Sha256::of(body));
        let signed = format!("AWS4-HMAC-SHA256\n{time}\n{scope}\n{}", Sha256::of(request));
        let next = |key: Vec<u8>, text: &str| {
            hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), text.as_bytes()).as_ref().to_vec()
        };
        let signature =
            scope.split('/').chain([&*signed]).fold(format!("AWS4{}", self.secret_key).into(), next);
        let signature = hex::encode(signature);
        let credential = format!("{}/{scope}", self.access_key);
        let value =
            format!("AWS4-HMAC-SHA256 Credential={credential}, SignedHeaders={names}, Signature={signature}");
        headers.insert("authorization", value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_signature_is_that_of_botocore() {
        let credentials = AwsCredentials {
            access_key: "id".into(),
            secret_key: "secret".into(),
            session_token: Some("token".into()),
        };
        let mut headers =
            Headers::from([("host", "127.0.0.1:1".into()), ("x-amz-target", "TrentService.Encrypt".into())]);
        credentials.sign("/", &mut headers, "{}", "eu-west-1", "2026-01-02T03:04:05Z".parse().unwrap());
        assert_eq!(
            headers["authorization"],
            "AWS4-HMAC-SHA256 Credential=id/20260102/eu-west-1/kms/aws4_request, \
             SignedHeaders=host;x-amz-date;x-amz-security-token;x-amz-target, \
             Signature=cdbfb3061ccf25a3508123e1b9b2ab581b79a1d03c15abffd2bb3e320c9da91f"
        );
    }
}
