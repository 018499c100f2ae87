//! Creates credentials and revokes one through each node. For each node there is a lease, or a token with a
//! child and an orphan.

use super::create_credentials::Issuer;
use super::operations::CredentialClient;
use super::poll_until_expired::{Watch, WatchControl};
use super::probe::ProbeRequest;
use super::{Expire, Revoke};
use crate::fault::{Applied, FaultContext, FaultError};
use serde_json::json;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_model::{Credential, EndRule, Event, Span};

/// The time between creation and revocation, in which every node learns of the credential.
const REVOKE_AFTER: Duration = Duration::from_secs(3);
/// Much longer than the watch, so that the credential cannot expire during it.
const TTL: Span = Span::from_secs(120);
/// The orphan must stay valid for this long after the revocation.
const ORPHAN_FOR: Duration = Duration::from_secs(6);
const POLL_EVERY: Duration = Duration::from_millis(250);
/// The maximum time of the watch. It is long, so that a revocation through a node that is temporarily cut off
/// is seen too.
const WATCH_AT_MOST: Duration = Duration::from_secs(60);

struct Token {
    value: String,
    accessor: String,
}

impl Revoke {
    /// Creates one family for each node, and starts to watch and revoke each.
    pub(super) async fn create_families(
        &self,
        context: &FaultContext,
        id: &str,
    ) -> Result<Applied, FaultError> {
        let mint = Issuer::new(context, id)?;
        let mut families = Vec::new();
        for (index, node) in context.running_nodes().into_iter().enumerate() {
            let family = format!("{id}-{}", node.id);
            match self.credential {
                Credential::Lease => self.lease(&mint, &format!("{family}-lease"), index).await?,
                _ => families.push((family, token_family(&mint).await?)),
            }
        }
        // The polls would slow the creation of the later families down, until it runs into the next fault.
        for (index, (family, tokens)) in families.into_iter().enumerate() {
            self.watch_and_revoke(&mint, &family, tokens, index)?;
        }
        let evidence =
            format!("one created per node, to be revoked through that node after {REVOKE_AFTER:?}");
        Ok(Applied { at_ms: context.journal.now_ms(), evidence })
    }

    fn watch_and_revoke(
        &self,
        mint: &Issuer<'_>,
        family: &str,
        [parent, child, orphan]: [Token; 3],
        index: usize,
    ) -> Result<(), FaultError> {
        let Issuer { context, fault, .. } = *mint;
        let parent_name = format!("{family}-token");
        let with_parent = || EndRule::RevokedWith(parent_name.clone());
        let control = WatchControl::awaiting_revocation();
        for (subject, token, end) in [
            (parent_name.clone(), &parent, with_parent()),
            (format!("{family}-child"), &child, with_parent()),
            (format!("{family}-orphan"), &orphan, EndRule::Survives(parent_name.clone())),
        ] {
            self.watch(context, fault, &subject, ProbeRequest::token(&token.value), end, &control)?;
        }
        let root = &context.access.root_token;
        let revocation = if self.credential == Credential::Accessor {
            let body = json!({ "accessor": parent.accessor });
            ProbeRequest::revocation("auth/token/revoke-accessor", body, root)
        } else {
            ProbeRequest::revocation("auth/token/revoke", json!({ "token": parent.value }), root)
        };
        let acts = CredentialClient::new(context, fault, &parent_name, revocation)?;
        let left = mint.operator.clone();
        context.in_background(async move {
            tokio::time::sleep(REVOKE_AFTER).await;
            acts.revoke(index).await;
            control.awaits_revocation.store(false, Ordering::Relaxed);
            tokio::time::sleep(ORPHAN_FOR).await;
            control.end().await;
            // Removes the orphan. If this fails, its time to live ends it.
            let _ = left.post("auth/token/revoke", json!({ "token": orphan.value })).await;
        });
        Ok(())
    }

    async fn lease(&self, mint: &Issuer<'_>, subject: &str, index: usize) -> Result<(), FaultError> {
        let Issuer { context, fault, .. } = *mint;
        let expire = Expire { credential: Credential::Lease, ttl: TTL };
        let (lease_id, _) = expire.lease(mint, subject).await?;
        let root = &context.access.root_token;
        let end = EndRule::RevokedWith(subject.to_owned());
        let control = WatchControl::awaiting_revocation();
        self.watch(context, fault, subject, ProbeRequest::lease(&lease_id, root), end, &control)?;
        let revocation = ProbeRequest::revocation("sys/leases/revoke", json!({ "lease_id": lease_id }), root);
        let acts = CredentialClient::new(context, fault, subject, revocation)?;
        context.in_background(async move {
            tokio::time::sleep(REVOKE_AFTER).await;
            acts.revoke(index).await;
            control.awaits_revocation.store(false, Ordering::Relaxed);
        });
        Ok(())
    }

    fn watch(
        &self,
        context: &FaultContext,
        fault: &str,
        subject: &str,
        request: ProbeRequest,
        end: EndRule,
        control: &Arc<WatchControl>,
    ) -> Result<(), FaultError> {
        context.journal.write(Event::Minted {
            fault: fault.to_owned(),
            subject: subject.to_owned(),
            credential: self.credential,
            ttl_ms: TTL.as_ms(),
            documented_ttl_ms: None,
            end,
        });
        let at_least = REVOKE_AFTER;
        let at_most = WATCH_AT_MOST;
        let control = control.clone();
        let overtime = Duration::ZERO;
        Watch { fault, subject, request, every: POLL_EVERY, at_least, at_most, overtime, control }
            .start(context)
    }
}

/// A parent, its child and its orphan. Only a token with root rights can create an orphan. They live for a
/// few seconds.
async fn token_family(mint: &Issuer<'_>) -> Result<[Token; 3], FaultError> {
    let parent = token(&mint.operator, false).await?;
    let of_parent = mint.client.with_token(&parent.value);
    Ok([parent, token(&of_parent, false).await?, token(&of_parent, true).await?])
}

/// A new token. It is a child of the client's token unless `is_orphan` is true.
async fn token(client: &Client, is_orphan: bool) -> Result<Token, FaultError> {
    let ttl = format!("{}s", TTL.0.as_secs());
    let response = client.post("auth/token/create", json!({ "ttl": ttl, "no_parent": is_orphan })).await?;
    let text = |key: &str| {
        let missing = || FaultError::Failed(format!("auth/token/create: no {key} in the answer"));
        response.body["auth"][key].as_str().map(str::to_owned).ok_or_else(missing)
    };
    Ok(Token { value: text("client_token")?, accessor: text("accessor")? })
}
