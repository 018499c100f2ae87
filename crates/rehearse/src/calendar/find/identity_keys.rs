//! The dates at which the keys of identity tokens rotate. From then on, a verifier with a copy of the public
//! key refuses new tokens. The only verifiers that a snapshot shows are its own JWT auth methods.

use super::search::Search;
use crate::calendar::raw_store;
use crate::calendar::subject::{Found, PinnedKey, Subject};
use crate::calendar::time::{DAY, after, nanoseconds, timestamp};
use crate::json::string;
use crate::replay::read_access_config::Mount;
use crate::replay::request::strings;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use serde_json::Value;
use vaultquake_model::EndingKind::Key;
use vaultquake_model::rehearsal::EndingCause::Rotation;
use vaultquake_model::rehearsal::EndingUsage::Configured;
use vaultquake_model::rehearsal::utc_date;
use x509_parser::pem::parse_x509_pem;

struct Verifier<'v> {
    mount: &'v str,
    /// In DER.
    public_keys: Vec<Vec<u8>>,
}

impl Verifier<'_> {
    /// Looks for the modulus of an RSA key, or the coordinate of another.
    fn has(&self, jwk: &Value) -> bool {
        let part =
            jwk["n"].as_str().or(jwk["x"].as_str()).and_then(|text| BASE64_URL_SAFE_NO_PAD.decode(text).ok());
        let Some(part) = part.filter(|part| !part.is_empty()) else { return false };
        self.public_keys.iter().any(|der| der.windows(part.len()).any(|bytes| bytes == part))
    }
}

pub async fn find(search: &Search<'_>) {
    let mut verifiers = Vec::new();
    for Mount { path, .. } in search.mounts(&["jwt", "oidc"]) {
        let pems = strings(&search.read(&format!("{path}config")).await["jwt_validation_pubkeys"]);
        let public_keys = pems.iter().filter_map(|pem| Some(parse_x509_pem(pem.as_bytes()).ok()?.1.contents));
        verifiers.push(Verifier { mount: path, public_keys: public_keys.collect() });
    }
    for mount in search.mounts(&["identity"]) {
        let roles = search.read_all(&format!("{}oidc/role", mount.path)).await;
        for name in search.read_all(&format!("{}oidc/key", mount.path)).await.keys() {
            search.count(Key);
            let signing: Vec<_> = roles.iter().filter(|(_, role)| role["key"] == *name).collect();
            find_rotation(search, mount, name, &signing, &verifiers).await;
        }
    }
}

async fn find_rotation(
    search: &Search<'_>,
    mount: &Mount,
    name: &str,
    roles: &[(&String, &Value)],
    verifiers: &[Verifier<'_>],
) {
    let Some(&(role, settings)) = roles.first() else { return };
    let path = format!("{}oidc/key/{name}", mount.path);
    let store_key = format!("{}oidc_tokens/named_keys/{name}", search.store_folder(mount));
    let key = raw_store::read(search.server, &store_key).await.unwrap_or_default();
    let Some((at, period)) = timestamp(&key["next_rotation"]).zip(nanoseconds(&key["rotation_period"]))
    else {
        return search.unread(&path);
    };
    let pinning: Vec<_> = verifiers.iter().filter(|verifier| verifier.has(&key["signing_key"])).collect();
    if pinning.is_empty() && period > DAY && at <= search.plan.until {
        let reason = format!(
            "It rotates on {}. Verifiers outside the cluster have to fetch the new key.",
            utc_date(at)
        );
        search.uncovered(&path, &reason);
    }
    let mut logged = search.logged_below(&format!("{}oidc/token/", mount.path));
    logged.retain(|(logged, ..)| roles.iter().any(|(role, _)| role == logged));
    for verifier in pinning {
        let clients = logged.iter().filter_map(|(_, client, _)| search.logged_name(*client));
        let found = |at| Found::new(Key, &path, (at, Rotation), Configured).used_by(clients);
        search.add(if verifier.has(&key["next_signing_key"]) {
            found(after(at, period))
                .computed("the auth method has the next key too, so it takes two rotations")
        } else {
            found(at).provable(Subject::PinnedKey(PinnedKey {
                namespace: mount.namespace.clone(),
                role: role.clone(),
                audience: string(&settings["client_id"]),
                mount: verifier.mount.to_owned(),
            }))
        });
    }
}
