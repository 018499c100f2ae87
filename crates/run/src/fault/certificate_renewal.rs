//! `renew-certificate` and `expire-certificate`: a node gets a new certificate and key from the run's CA.
//! They replace the old files, as an operator or an agent would do it, and SIGHUP tells the server to reload
//! them.
//!
//! Handshakes show which certificate the node uses afterwards. Open connections keep the certificate that
//! they began with, so only new connections notice a change.

use super::per_node::NodeFault;
use super::{Applied, EVERY, FaultContext, FaultError};
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;
use vaultquake_client::certificates::Validity;
use vaultquake_client::{Handshake, HandshakeOutcome, TlsVersions, tls_handshake, wait_until};
use vaultquake_cluster::backend::{Ability, Signal};
use vaultquake_model::NodeId;

/// Needs no heal, because the new certificate is as valid as the old one.
pub struct Renew;

/// Healed by a valid certificate.
pub struct Expire;

/// The same, but the valid certificate is on disk all the time, and the heal only sends SIGHUP.
#[derive(Default)]
pub struct ExpireUnloaded {
    on_disk: Mutex<BTreeMap<NodeId, String>>,
}

/// A server reloads its files within milliseconds of the signal.
const SHOWN_WITHIN: Duration = Duration::from_secs(10);

impl NodeFault for Renew {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Certify]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let before = certificate_before(context, node).await?;
        let changed = change(context, node, Validity::Now).await?;
        let evidence = changed.evidence(&before)?;
        let evidence = format!("{node}: {evidence} (before: {before}); new connections accept it");
        Ok(Applied { at_ms: changed.at_ms, evidence })
    }
}

impl NodeFault for Expire {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::Certify]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let before = certificate_before(context, node).await?;
        let changed = change(context, node, Validity::Over).await?;
        let at_ms = context.journal.now_ms();
        let evidence = changed.evidence(&before)?;
        let reason = &changed.seen;
        let evidence = format!("{node}: {evidence} (before: {before}); new connections reject it: {reason}");
        Ok(Applied { at_ms, evidence })
    }

    /// The fault begins when all its nodes show an expired certificate.
    fn counts_from(&self, moments_ms: &[f64]) -> f64 {
        moments_ms.iter().copied().fold(0.0, f64::max)
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        let before = look(context, node).await.ok().and_then(|seen| seen.certificate);
        let before = before.map_or_else(|| "none".to_owned(), |shown| short(&shown));
        let changed = change(context, node, Validity::Now).await?;
        let evidence = changed.evidence(&before)?;
        context.cluster.healed(node)?;
        Ok(format!("{evidence} (before: {before}); new connections accept it"))
    }
}

impl NodeFault for ExpireUnloaded {
    fn needs(&self) -> &'static [Ability] {
        Expire.needs()
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let expired = Expire.inject(context, node).await?;
        let renewed = context.cluster.certify(node, Validity::Now).await?;
        let evidence =
            format!("{}; its files now have the valid certificate {}", expired.evidence, short(&renewed));
        self.on_disk.lock().unwrap().insert(node.clone(), renewed);
        Ok(Applied { evidence, ..expired })
    }

    fn counts_from(&self, moments_ms: &[f64]) -> f64 {
        Expire.counts_from(moments_ms)
    }

    async fn heal(&self, context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
        let renewed = self.on_disk.lock().unwrap().remove(node);
        let Some(renewed) = renewed else { return Expire.heal(context, node).await };
        let before = match look(context, node).await?.certificate {
            Some(shown) if shown == renewed => "it had loaded the renewed certificate by itself",
            _ => "it had never loaded the renewed certificate",
        };
        let signal = context.signal(node, Signal::Reopen).await?;
        let loaded = wait_until_shown(context, node, &renewed, Validity::Now, signal).await?;
        context.cluster.healed(node)?;
        Ok(format!("{before}; {}; new connections accept it", loaded.evidence("")?))
    }
}

/// A new certificate that a handshake has shown.
struct Changed {
    /// When the signal was sent, on the run's clock.
    at_ms: f64,
    signal: String,
    /// The short fingerprint.
    certificate: String,
    took_ms: f64,
    /// Why clients reject the certificate; empty when they accept it.
    seen: String,
}

impl Changed {
    fn evidence(&self, before: &str) -> Result<String, FaultError> {
        let Changed { signal, certificate, took_ms, .. } = self;
        if certificate == before {
            return Err(FaultError::Failed(format!(
                "the node still shows the old certificate {certificate}"
            )));
        }
        Ok(format!("{signal}; certificate {certificate} was shown {took_ms:.0} ms later"))
    }
}

/// The certificate that the node shows before the fault. Without it the fault is not injected.
async fn certificate_before(context: &FaultContext, node: &NodeId) -> Result<String, FaultError> {
    let not_done = FaultError::NotApplicable;
    let seen = look(context, node).await.map_err(|error| not_done(error.to_string()))?;
    match (seen.ended, seen.certificate) {
        (HandshakeOutcome::Answered { .. }, Some(certificate)) => Ok(short(&certificate)),
        (HandshakeOutcome::Refused { why: reason, .. }, _) => {
            Err(not_done(format!("the handshake with {node} failed before the fault: {reason}")))
        }
        (HandshakeOutcome::Answered { .. }, None) => Err(not_done(format!("{node} shows no certificate"))),
    }
}

/// Replaces the certificate, signals the server, and waits until a handshake shows the new certificate and
/// has the expected result.
async fn change(context: &FaultContext, node: &NodeId, validity: Validity) -> Result<Changed, FaultError> {
    let given = context.cluster.certify(node, validity).await?;
    let signal = match context.signal(node, Signal::Reopen).await {
        Ok(signal) => signal,
        Err(error) => {
            // A node that is started later must not use the expired certificate, because nothing would heal
            // it.
            if validity == Validity::Over {
                context.cluster.certify(node, Validity::Now).await?;
            }
            return Err(error);
        }
    };
    wait_until_shown(context, node, &given, validity, signal).await
}

async fn wait_until_shown(
    context: &FaultContext,
    node: &NodeId,
    given: &str,
    validity: Validity,
    signal: Applied,
) -> Result<Changed, FaultError> {
    let what = format!("{node} shows certificate {}", short(given));
    let seen = wait_until(&what, SHOWN_WITHIN, EVERY, || async {
        let seen = look(context, node).await.map_err(|error| error.to_string())?;
        check_handshake(&seen, given, validity)
    });
    let seen = seen.await?;
    let took_ms = context.journal.now_ms() - signal.at_ms;
    Ok(Changed { at_ms: signal.at_ms, signal: signal.evidence, certificate: short(given), took_ms, seen })
}

/// Why clients reject the certificate; empty when they must accept it and do. The error says what is not as
/// expected.
fn check_handshake(seen: &Handshake, given: &str, validity: Validity) -> Result<String, String> {
    match &seen.certificate {
        Some(shown) if shown == given => {}
        Some(other) => return Err(format!("it shows {}", short(other))),
        None => return Err("it shows none".to_owned()),
    }
    match (&seen.ended, validity) {
        (HandshakeOutcome::Answered { .. }, Validity::Now) => Ok(String::new()),
        (HandshakeOutcome::Refused { expired: true, why: reason }, Validity::Over) => Ok(reason.clone()),
        (HandshakeOutcome::Refused { why: reason, .. }, _) => {
            Err(format!("it shows the new certificate, but the handshake fails: {reason}"))
        }
        (HandshakeOutcome::Answered { .. }, Validity::Over) => {
            Err("it shows the expired certificate, but clients still accept it".into())
        }
    }
}

async fn look(context: &FaultContext, node: &NodeId) -> Result<Handshake, FaultError> {
    let endpoint = &context.node(node)?.endpoint;
    let Some(tls) = &endpoint.tls else {
        return Err(FaultError::NotApplicable(format!("{node} has no TLS")));
    };
    let shaken = tls_handshake(endpoint, tls, TlsVersions::All).await;
    shaken.map_err(|error| FaultError::Failed(format!("no handshake with {node}: {error}")))
}

/// The beginning of the fingerprint, which is enough to distinguish the few certificates of a run.
fn short(fingerprint: &str) -> String {
    fingerprint.chars().take(12).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{Way, certified, context};
    use vaultquake_client::testing::Scripted;

    const WAIT: Duration = Duration::from_millis(300);

    #[tokio::test]
    async fn a_handshake_proves_a_renewal_and_a_rejection_proves_an_expiry() {
        let (context, _cluster, _folder) = certified().await;
        let n1 = NodeId::new("n1");
        let first = certificate_before(&context, &n1).await.unwrap();
        let renewed = Renew.inject(&context, &n1).await.unwrap().evidence;
        let second = certificate_before(&context, &n1).await.unwrap();
        assert!(first != second && renewed.contains(&first) && renewed.contains(&second), "{renewed}");

        let expired = Expire.inject(&context, &n1).await.unwrap();
        assert!(expired.evidence.contains("reject it: invalid peer certificate"), "{}", expired.evidence);
        let unseen = certificate_before(&context, &n1).await.unwrap_err().to_string();
        assert!(unseen.contains("expired"), "{unseen}");
        let healed = Expire.heal(&context, &n1).await.unwrap();
        assert!(healed.contains(&certificate_before(&context, &n1).await.unwrap()), "{healed}");
    }

    #[tokio::test]
    async fn an_old_certificate_or_another_error_proves_nothing() {
        for way in [Way::NotLooking, Way::OfAnother] {
            let (context, cluster, _folder) = certified().await;
            cluster.behave(way);
            let n1 = NodeId::new("n1");
            let waited = tokio::time::timeout(WAIT, Renew.inject(&context, &n1)).await;
            assert!(waited.is_err(), "renewed while {way:?}");
        }
        let (context, cluster, _folder) = certified().await;
        cluster.behave(Way::NotLooking);
        let waited = tokio::time::timeout(WAIT, Expire.inject(&context, &NodeId::new("n1"))).await;
        assert!(waited.is_err(), "expired without a look");
    }

    #[test]
    fn only_the_expiry_of_the_new_certificate_counts() {
        let refused = |certificate: &str, expired| Handshake {
            certificate: Some(certificate.to_owned()),
            ended: HandshakeOutcome::Refused { expired, why: "why".to_owned() },
        };
        let ended = HandshakeOutcome::Answered { version: None, served: false };
        let answered = Handshake { certificate: Some("given".to_owned()), ended };
        let check = |seen: &Handshake, validity| check_handshake(seen, "given", validity);
        assert_eq!(check(&refused("given", true), Validity::Over).unwrap(), "why");
        assert!(
            check(&refused("given", false), Validity::Over).unwrap_err().contains("the handshake fails: why")
        );
        assert!(check(&refused("other", true), Validity::Over).unwrap_err().contains("shows other"));
        assert!(check(&answered, Validity::Over).unwrap_err().contains("still accept it"));
        assert!(check(&answered, Validity::Now).is_ok());
        assert!(check(&refused("given", true), Validity::Now).is_err());
    }

    #[tokio::test]
    async fn nothing_is_done_to_a_node_without_tls() {
        let server = Scripted::start(|_, _| None).await;
        let (context, _folder) = context(&[&server], None);
        let node = NodeId::new("n1");
        for response in [Renew.inject(&context, &node).await, Expire.inject(&context, &node).await] {
            match response {
                Err(FaultError::NotApplicable(reason)) => assert_eq!(reason, "n1 has no TLS"),
                other => panic!("{:?}", other.map(|applied| applied.evidence)),
            }
        }
    }

    #[test]
    fn an_expiry_begins_when_all_nodes_are_rejected() {
        assert_eq!((Renew.counts_from(&[7.0, 5.0]), Expire.counts_from(&[5.0, 7.0])), (5.0, 7.0));
    }
}
