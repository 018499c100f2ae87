//! Compares the token of a login or a renewal with its role.
//!
//! A shorter TTL is right, because the mount, the server and the token's age each set a maximum. The policy
//! `default` is ignored, because the server adds it. Identity policies count like all others: the entities of
//! a run have none.

use serde::Deserialize;
use std::collections::BTreeSet;
use vaultquake_client::RawResponse;
use vaultquake_model::{ForeignContent, Span};

/// What a role gives its tokens, or what a token has.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Grant {
    policies: BTreeSet<String>,
    /// 0 for a role that leaves the TTL to its mount, and for a token that never expires.
    ttl_s: u64,
}

impl Grant {
    pub fn new(policies: impl IntoIterator<Item = String>, ttl: Span) -> Self {
        // The server stores the names in lower case.
        let policies = policies.into_iter().map(|name| name.trim().to_lowercase());
        Self { policies: policies.filter(|name| name != "default").collect(), ttl_s: ttl.0.as_secs() }
    }

    /// Whether a token has no more rights than this.
    pub(crate) fn covers(&self, token: &Self) -> bool {
        token.policies.is_subset(&self.policies) && (1..=self.ttl_s).contains(&token.ttl_s)
    }

    pub(crate) fn ttl_s(&self) -> u64 {
        self.ttl_s
    }
}

/// The token in the response to a login or a renewal. It is never recorded.
#[derive(Clone, Debug, PartialEq)]
pub struct Login {
    pub token: String,
    pub grant: Grant,
    pub role_name: Option<String>,
}

#[derive(Deserialize)]
struct Body {
    auth: Auth,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Auth {
    client_token: String,
    policies: Option<Vec<String>>,
    token_policies: Option<Vec<String>>,
    identity_policies: Option<Vec<String>>,
    lease_duration: i64,
    metadata: Option<Metadata>,
}

#[derive(Deserialize)]
struct Metadata {
    role_name: Option<String>,
}

impl Login {
    /// `None` if the response has no token.
    pub fn of(response: &RawResponse) -> Option<Self> {
        let Body { auth } = serde_json::from_slice(&response.body).ok()?;
        let policies = [auth.policies, auth.token_policies, auth.identity_policies].into_iter().flatten();
        let login = Self {
            token: auth.client_token,
            grant: Grant::new(
                policies.flatten(),
                Span::from_secs(auth.lease_duration.try_into().unwrap_or(0)),
            ),
            role_name: auth.metadata.and_then(|metadata| metadata.role_name),
        };
        Some(login).filter(|login| !login.token.is_empty())
    }

    /// Without a `role`, it finds only what no role can give.
    pub fn mismatch(&self, role: Option<&Grant>, operator_token: &str) -> Option<ForeignContent> {
        let Grant { policies, ttl_s } = &self.grant;
        if policies.contains("root") || self.token == operator_token {
            return Some(ForeignContent::RootToken);
        }
        match role {
            _ if *ttl_s == 0 => Some(ForeignContent::NoTtl),
            Some(role) if *policies != role.policies => Some(ForeignContent::Policies {
                extra: policies.difference(&role.policies).count(),
                missing: role.policies.difference(policies).count(),
            }),
            Some(role) if (1..*ttl_s).contains(&role.ttl_s) => {
                Some(ForeignContent::LongerTtl { ttl_s: *ttl_s, allowed_s: role.ttl_s })
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ForeignContent::*;
    use serde_json::{Value, json};

    fn login(changes: Value) -> Login {
        let mut auth = json!({
            "client_token": "s.new", "policies": ["app", "default"], "token_policies": ["app", "default"],
            "identity_policies": null, "lease_duration": 60, "metadata": null,
        });
        auth.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        let body = json!({ "auth": auth }).to_string().into();
        Login::of(&RawResponse { status: 200, headers: Default::default(), body }).unwrap()
    }

    #[test]
    fn a_token_has_the_policies_of_its_role_and_at_most_its_ttl() {
        let role = Grant::new(["App".to_owned()], Span::from_secs(60));
        for (changes, expected) in [
            (json!({}), None),
            (json!({ "lease_duration": 5 }), None),
            (json!({ "policies": ["app"], "token_policies": ["app"] }), None),
            (json!({ "policies": ["root"], "lease_duration": 0 }), Some(RootToken)),
            (json!({ "client_token": "s.operator" }), Some(RootToken)),
            (json!({ "identity_policies": ["admin"] }), Some(Policies { extra: 1, missing: 0 })),
            (json!({ "policies": null, "token_policies": null }), Some(Policies { extra: 0, missing: 1 })),
            (json!({ "lease_duration": 0 }), Some(NoTtl)),
            (json!({ "lease_duration": -1 }), Some(NoTtl)),
            (json!({ "lease_duration": 61 }), Some(LongerTtl { ttl_s: 61, allowed_s: 60 })),
        ] {
            assert_eq!(login(changes.clone()).mismatch(Some(&role), "s.operator"), expected, "{changes}");
        }
    }

    #[test]
    fn a_role_without_a_ttl_allows_any_that_ends() {
        let role = Grant::new(["app".to_owned()], Span::default());
        assert_eq!(login(json!({ "lease_duration": 2_764_800 })).mismatch(Some(&role), ""), None);
        assert_eq!(login(json!({ "lease_duration": 0 })).mismatch(Some(&role), ""), Some(NoTtl));
    }
}
