//! Makes the trial for each kind of date, and changes the copy so that it can be sent.
//!
//! The store has the tokens themselves. It has only the hashes of secret ids, and no keys of client
//! certificates. So those get stand-ins with the same dates.

use super::trial::{Sender, Trial, extend_lease};
use crate::calendar::lease::{Lease, Life};
use crate::calendar::raw_store;
use crate::calendar::subject::{Issuing, LoginPart, PinnedKey, Subject};
use crate::json::string;
use crate::replay::Server;
use crate::replay::audit_replay::hex_hmac;
use crate::replay::engine_requests::pki::{Keys, allowed_names, csr};
use crate::replay::networks::Networks;
use crate::replay::request::{MADE_UP, Operation, Request};
use jiff::Timestamp;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose, IsCa,
    date_time_ymd,
};
use ring::hmac;
use serde_json::{Value, json};
use std::cell::Cell;
use std::collections::HashMap;
use vaultquake_client::ClientCertificate;
use vaultquake_client::certificates::new_key;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const NOT_PREPARED: &str = "the copy refused a request that prepares the proof";
/// More than any max TTL, so that the server names its own limit.
const INCREMENT: &str = "876000h";

pub struct Preparer<'p> {
    server: &'p Server,
    keys: Keys,
    /// By the key of each lease that is kept alive: whether the server has renewed it up to its limit.
    extended: HashMap<String, bool>,
}

impl<'p> Preparer<'p> {
    pub fn new(server: &'p Server) -> Self {
        Self { server, keys: Keys::default(), extended: HashMap::new() }
    }

    /// The error says why the date stays computed.
    pub async fn trial(&mut self, subject: &Subject, date: Timestamp) -> Result<Trial> {
        let trial = match subject {
            Subject::Lease(life) => return self.lease(life, date).await,
            Subject::LoginCertificate { mount, part } => return self.certificate(mount, *part, date).await,
            Subject::SecretId { mount, store_key, stored_role } => {
                self.secret_id(mount, store_key, stored_role).await
            }
            Subject::PinnedKey(pinned) => self.pinned_key(pinned).await,
            Subject::Issuing(issuing) => self.issuing(issuing).await,
        };
        Ok(trial.ok_or(NOT_PREPARED)?)
    }

    async fn lease(&mut self, life: &Life, date: Timestamp) -> Result<Trial> {
        for renewed in life.lineage().filter(|life| life.is_renewed) {
            self.keep_alive(renewed).await.ok_or(NOT_PREPARED)?;
        }
        let lease = &life.lease;
        let is_own_end = life.own_end == Some(date);
        let cause = life.lineage().find(|life| life.own_end == Some(date)).unwrap_or(life);
        // An end that only we have written would prove nothing.
        if cause.is_renewed && !self.extended[&cause.lease.store_key] {
            if !(is_own_end && lease.is_periodic) {
                if cause.lease.is_periodic {
                    bail!("its periodic parent would have to be renewed once in every period")
                } else {
                    bail!("the copy cannot renew it without the service or the certificate behind it")
                }
            }
            let trial = Trial::new(operator_request(lease, "renew"), Sender::Root, &["past the max TTL"]);
            return Ok(Trial { renews: Some(lease.store_key.clone()), ..trial });
        }
        let lookup = operator_request(lease, "lookup");
        // A request with the token itself would take one of its uses.
        let (request, sender) =
            match lease.token.as_ref().filter(|it| it.has_default_policy && it.uses_left == 0) {
                Some(token) => {
                    let own =
                        Request::bare(Operation::Read, format!("{}auth/token/lookup-self", lease.namespace));
                    (
                        Request { forwarded_for: token.address, ..own },
                        Sender::Token(token.id.clone(), lookup.into()),
                    )
                }
                None => (lookup, Sender::Root),
            };
        let cleanup = Some(operator_request(&cause.lease, "lookup"));
        Ok(Trial { cleanup, ..Trial::new(request, sender, &["bad token", "invalid lease"]) })
    }

    async fn keep_alive(&mut self, Life { lease, own_end, .. }: &Life) -> Option<()> {
        if self.extended.contains_key(&lease.store_key) {
            return Some(());
        }
        let renewal = operator_request(lease, "renew").varied("", json!({ "increment": INCREMENT }));
        let is_renewed =
            !lease.is_periodic && self.server.as_root(&renewal).await.is_some_and(|it| it.succeeded());
        if !is_renewed {
            let end = if lease.is_periodic { None } else { *own_end };
            extend_lease(self.server, &lease.store_key, end).await?;
        }
        self.extended.insert(lease.store_key.clone(), is_renewed);
        Some(())
    }

    /// Stores the entry once more, under the hash of a secret id that we know.
    async fn secret_id(&self, mount: &str, store_key: &str, role: &Value) -> Option<Trial> {
        let mut entry = raw_store::read(self.server, store_key).await?;
        *entry.get_mut("secret_id_num_uses")? = 0.into();
        let secret_id = random_name();
        let key = hmac::Key::new(hmac::HMAC_SHA256, string(&role["hmac_key"]).as_bytes());
        let twin = format!("{}/{}", store_key.rsplit_once('/')?.0, hex_hmac(&key, &secret_id));
        raw_store::write(self.server, &twin, &entry).await?;
        let bound =
            [&entry["cidr_list"], &role["secret_id_bound_cidrs"]].into_iter().filter_map(Networks::parse);
        let body = json!({ "role_id": role["role_id"], "secret_id": secret_id });
        let forwarded_for = Networks::common_address(&bound.collect::<Vec<_>>());
        let login =
            Request { forwarded_for, ..Request::new(Operation::Login, format!("{mount}login"), body) };
        // Refused logins of one proof would lock the role for the next.
        let (namespace, method) = mount.split_at(format!("/{mount}").find("/auth/")?);
        let no_lockout = json!({ "user_lockout_config": { "lockout_disable": true } });
        self.server.write(&format!("{namespace}sys/{method}tune"), no_lockout).await;
        // Vault accepts an expired secret id until it tidies them, which it does every minute.
        let cleanup = Some(Request::bare(Operation::Update, format!("{mount}tidy/secret-id")));
        let sender = Sender::Login("a twin of the stored secret id");
        Some(Trial {
            cleanup,
            ..Trial::new(login, sender, &["invalid role or secret ID", "invalid secret id"])
        })
    }

    async fn issuing(&mut self, issuing: &Issuing) -> Option<Trial> {
        let Issuing { namespace, mount, path, role, needs_csr, ttl, policies } = issuing;
        let name = allowed_names(role).into_iter().find(|name| !name.contains("{{"));
        let name = name.unwrap_or_else(|| format!("{MADE_UP}.invalid"));
        let mut body = json!({ "common_name": name });
        if let Some(ttl) = ttl {
            body["ttl"] = ttl.as_secs().into();
        }
        if *needs_csr {
            body["csr"] = csr(self.keys.for_role(self.server, mount, role).await?, &name, |_| {})?.into();
        }
        let suffice = Cell::new(!policies.is_empty());
        let sender = Sender::Policies { namespace: namespace.clone(), policies: policies.clone(), suffice };
        Some(Trial::new(
            Request::update(path, body),
            sender,
            &[
                "beyond the expiration of the CA",
                "notAfter before notBefore",
                "later than the certificate's Not After",
            ],
        ))
    }

    /// Adds what it takes to get an identity token of that key, and to log in with it.
    async fn pinned_key(&self, PinnedKey { namespace, role, audience, mount }: &PinnedKey) -> Option<Trial> {
        let name = random_name();
        let policy = r#"path "identity/oidc/token/*" { capabilities = ["read"] }"#;
        for (folder, body) in [
            (format!("{namespace}sys/policies/acl"), json!({ "policy": policy })),
            (
                format!("{namespace}auth/token/roles"),
                json!({ "allowed_policies": name, "allowed_entity_aliases": name }),
            ),
            (
                format!("{mount}role"),
                json!({ "role_type": "jwt", "user_claim": "sub", "bound_audiences": audience }),
            ),
        ] {
            self.server.write(&format!("{folder}/{name}"), body).await?;
        }
        let create =
            Request::update(format!("{namespace}auth/token/create/{name}"), json!({ "entity_alias": name }));
        let sender = Sender::IdentityToken(create.into(), format!("{namespace}identity/oidc/token/{role}"));
        let login = Request::new(Operation::Login, format!("{mount}login"), json!({ "role": name }));
        Some(Trial::new(login, sender, &["no known key successfully validated"]))
    }

    /// Adds a role that trusts a certificate of ours.
    async fn certificate(&self, mount: &str, part: LoginPart, date: Timestamp) -> Result<Trial> {
        let name = random_name();
        let key = new_key()?;
        let [mut authority, mut client] = [MADE_UP, &name].map(|name| {
            let mut params = CertificateParams::default();
            params.distinguished_name.push(DnType::CommonName, name);
            params
        });
        authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        client.is_ca = IsCa::ExplicitNoCa;
        client.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        client.use_authority_key_identifier_extension = true;
        let expiring = if part == LoginPart::Authority { &mut authority } else { &mut client };
        expiring.not_after = date_time_ymd(1970, 1, 1) + date.as_duration().unsigned_abs();
        let authority = CertifiedIssuer::self_signed(authority, new_key()?)?;
        let certificate_pem = client.signed_by(&key, &authority)?.pem();
        let trusted = if part == LoginPart::Pinned { certificate_pem.clone() } else { authority.pem() };
        self.server
            .write(&format!("{mount}certs/{name}"), json!({ "certificate": trusted }))
            .await
            .ok_or(NOT_PREPARED)?;
        let certificate =
            Some(ClientCertificate::from_pem(certificate_pem.as_bytes(), key.serialize_pem().as_bytes())?);
        let login = Request::new(Operation::Login, format!("{mount}login"), json!({ "name": name }));
        let sender = Sender::Login("a stand-in certificate and role of the same date");
        Ok(Trial::new(Request { certificate, ..login }, sender, &["certificate has expired"]))
    }
}

/// `action` is `lookup` or `renew`.
fn operator_request(lease: &Lease, action: &str) -> Request {
    let (folder, body) = match &lease.token {
        Some(token) => ("auth/token", json!({ "token": token.id })),
        None => ("sys/leases", json!({ "lease_id": lease.id })),
    };
    Request::update(format!("{}{folder}/{action}", lease.namespace), body)
}

fn random_name() -> String {
    format!("{:032x}", rand::random::<u128>())
}
