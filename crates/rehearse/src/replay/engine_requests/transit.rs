//! Uses each transit key: what the old version encrypts and signs, both sides must decrypt and verify.

use super::Engine;
use crate::replay::compared_server::{Server, for_each};
use crate::replay::request::{Operation, Request};
use serde_json::{Value, json};

/// `vaultquake-probe`, in base64.
pub const INPUT: &str = "dmF1bHRxdWFrZS1wcm9iZQ==";
const OTHER_INPUT: &str = "YW5vdGhlciBpbnB1dA==";

pub(super) async fn find(engine: &mut Engine<'_>) {
    let keys = engine.settings("keys").await;
    let uses = for_each(&keys, |(name, key)| uses(engine.server, &engine.mount.path, name, key)).await;
    engine.objects.add_all(uses.into_iter().flatten());
}

async fn uses(server: &Server, mount: &str, name: &str, key: &Value) -> Vec<Request> {
    let request = |action: &str, mut body: Value| {
        if key["derived"] == true {
            body["context"] = INPUT.into();
        }
        Request::using(Operation::Update, format!("{mount}{action}/{name}"), body)
    };
    let made = async |request: &Request, field: &str| {
        Some(server.write(&request.path, request.body.clone()).await?["data"][field].clone())
    };
    let mut uses = Vec::new();
    if key["supports_encryption"] == true {
        let encrypt = request("encrypt", json!({ "plaintext": INPUT }));
        if let Some(ciphertext) = made(&encrypt, "ciphertext").await {
            uses.extend(
                ["decrypt", "rewrap"].map(|action| request(action, json!({ "ciphertext": ciphertext }))),
            );
        }
        // Old data was encrypted with old versions of the key.
        let oldest = encrypt.varied("", json!({ "key_version": key["min_decryption_version"] }));
        if key["latest_version"] != key["min_decryption_version"]
            && let Some(ciphertext) = made(&oldest, "ciphertext").await
        {
            let variant = "of the oldest version of the key".to_owned();
            uses.push(Request { variant, ..request("decrypt", json!({ "ciphertext": ciphertext })) });
        }
        if key["type"].as_str().is_some_and(|kind| kind.starts_with("rsa")) {
            let padded =
                encrypt.habit("with the padding of PKCS #1", json!({ "padding_scheme": "pkcs1v15" }));
            if let Some(ciphertext) = made(&padded, "ciphertext").await {
                let decrypt =
                    padded.varied(&padded.variant, json!({ "plaintext": null, "ciphertext": ciphertext }));
                uses.push(Request { path: format!("{mount}decrypt/{name}"), ..decrypt });
            }
        }
        let batch = encrypt.varied("as a batch", json!({ "plaintext": null, "batch_input": [encrypt.body] }));
        uses.extend([encrypt, batch]);
        uses.extend(["datakey/plaintext", "datakey/wrapped"].map(|action| request(action, json!({}))));
    }
    let proofs = [("sign", "signature"), ("hmac", "hmac")];
    for (action, field) in
        proofs.into_iter().filter(|(action, _)| *action == "hmac" || key["supports_signing"] == true)
    {
        let prove = request(action, json!({ "input": INPUT }));
        if let Some(proof) = made(&prove, field).await {
            let verify = Request {
                variant: format!("with the {field}"),
                ..request("verify", json!({ "input": INPUT, field: proof }))
            };
            let wrong =
                verify.varied(format!("with the {field} of another input"), json!({ "input": OTHER_INPUT }));
            uses.extend([verify, wrong]);
        }
        uses.push(prove);
    }
    uses
}
