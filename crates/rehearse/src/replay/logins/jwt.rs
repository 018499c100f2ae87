//! Logins with tokens that we sign: one with the claims that a role demands, and one for each demand that is
//! not met.

use super::{VALID_S, login};
use crate::replay::read_access_config::Role;
use crate::replay::request::{MADE_UP, Request, filled, strings};
use serde_json::{Value, json};
use vaultquake_cluster::jwt::JwtKey;
use vaultquake_model::error::Result;

const OTHER: &str = "another-value";

pub(super) struct Issuer {
    public_pem: String,
    key: JwtKey,
}

impl Issuer {
    pub fn new() -> Result<Self> {
        let (key, public_pem) = JwtKey::with_public_pem()?;
        Ok(Self { public_pem, key })
    }

    /// The settings by which an auth method trusts our key.
    pub fn trusted(&self) -> Value {
        json!({ "jwt_validation_pubkeys": [self.public_pem], "jwt_supported_algs": ["ES256"] })
    }

    /// `None` for a role of the browser flow.
    pub fn logins(&self, role: &Role, config: &Value) -> Option<Vec<Request>> {
        let settings = Some(&role.settings).filter(|settings| settings["role_type"] == "jwt")?;
        let claims = claims(role, config);
        let right = login(role, json!({ "role": role.name, "jwt": self.key.sign(&claims).ok()? }));
        let forged = JwtKey::generate().ok()?.sign(&claims).ok()?;
        let mut logins =
            vec![right.clone(), right.varied("with a foreign signature", json!({ "jwt": forged }))];
        let mut wrong = vec![
            ("with another audience".to_owned(), "aud", json!(OTHER)),
            ("without an audience".to_owned(), "aud", Value::Null),
            ("with another subject".to_owned(), "sub", json!(OTHER)),
            ("from another issuer".to_owned(), "iss", json!(OTHER)),
            ("with an expired token".to_owned(), "exp", json!(jiff::Timestamp::now().as_second() - VALID_S)),
        ];
        if let Some(audience) = claims["aud"].as_str() {
            wrong.push(("with a list of audiences".to_owned(), "aud", json!([OTHER, audience])));
            wrong.push(("with a slash after the audience".to_owned(), "aud", json!(format!("{audience}/"))));
        }
        for name in settings["bound_claims"].as_object().into_iter().flat_map(|claims| claims.keys()) {
            wrong.push((format!("with another value of the claim `{name}`"), name, json!(OTHER)));
        }
        for (variant, name, value) in wrong {
            let mut claims = claims.clone();
            *claim(&mut claims, name) = value;
            claims.as_object_mut()?.retain(|_, value| !value.is_null());
            logins.push(right.varied(variant, json!({ "jwt": self.key.sign(&claims).ok()? })));
        }
        Some(logins)
    }
}

fn claims(role: &Role, config: &Value) -> Value {
    let settings = &role.settings;
    let now_s = jiff::Timestamp::now().as_second();
    let named = |value: &Value| value.as_str().filter(|name| !name.is_empty()).map(str::to_owned);
    // A user of its own for each role, because a login changes the metadata of its entity.
    let user = json!(format!("{MADE_UP}-{}", role.name));
    let mut claims = json!({ "sub": user, "iat": now_s - 60, "nbf": now_s - 60, "exp": now_s + VALID_S });
    let mapped =
        settings["claim_mappings"].as_object().into_iter().flat_map(|mappings| mappings.keys().cloned());
    for name in mapped.chain(named(&settings["user_claim"])) {
        let slot = claim(&mut claims, &name);
        if slot.is_null() {
            *slot = user.clone();
        }
    }
    if let Some(name) = named(&settings["groups_claim"]) {
        *claim(&mut claims, &name) = json!([MADE_UP]);
    }
    let audience = strings(&settings["bound_audiences"]).into_iter().next();
    for (name, value) in [
        ("iss", named(&config["bound_issuer"])),
        ("sub", named(&settings["bound_subject"])),
        ("aud", audience),
    ] {
        if let Some(value) = value {
            claims[name] = value.into();
        }
    }
    for (name, allowed) in settings["bound_claims"].as_object().into_iter().flatten() {
        let value = match allowed.as_array().and_then(|values| values.first()).unwrap_or(allowed) {
            Value::String(glob) if settings["bound_claims_type"] == "glob" => filled(glob).into(),
            value => value.clone(),
        };
        let slot = claim(&mut claims, name);
        *slot = if slot.is_array() { json!([value]) } else { value };
    }
    claims
}

/// The place of a claim, whose name may be a JSON pointer.
fn claim<'c>(claims: &'c mut Value, name: &str) -> &'c mut Value {
    let Some(pointer) = name.strip_prefix('/') else { return &mut claims[name] };
    pointer.split('/').fold(claims, |inner, part| {
        if !inner.is_object() {
            *inner = json!({});
        }
        &mut inner[part.replace("~1", "/").replace("~0", "~")]
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replay::read_access_config::Mount;

    #[test]
    fn the_claims_meet_every_demand_of_the_role() {
        let settings = json!({
            "user_claim": "/user/mail", "bound_audiences": ["vault"], "bound_claims_type": "glob",
            "bound_claims": { "project": ["acme/*", "other"], "/a~1b/protected": true },
            "claim_mappings": { "project": "project", "ref": "ref" },
        });
        let role = Role { mount: Mount::default(), path: String::new(), name: "ci".into(), settings };
        let claims = claims(&role, &json!({ "bound_issuer": "gitlab" }));
        let found = ["/iss", "/aud", "/project", "/a~1b/protected", "/user/mail", "/ref"];
        let found: Value = found.iter().map(|name| claims.pointer(name).cloned()).collect();
        let user = "vaultquake-probe-ci";
        assert_eq!(found, json!(["gitlab", "vault", "acme/vaultquake-probe", true, user, user]));
    }
}
