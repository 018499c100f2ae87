//! Collects the issued certificates, the authority that signs them, and each node's revocation list and OCSP
//! responses. A list is parsed here only to see whether it is complete. It is judged later.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::{LoadClient, RawResponse, ocsp};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::tasks::join_all;
use vaultquake_load::{Certificates, PkiMount};
use vaultquake_model::error::Result;
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, OcspResponses, RevocationList, bail};

const DEADLINE: Duration = Duration::from_secs(10);
/// A standby learns of a revocation a little later. So a response that lacks an acknowledged one is requested
/// again this many times, with this pause.
const AGAIN: u32 = 20;
const AGAIN_AFTER: Duration = Duration::from_millis(500);

/// Before the load: writes the authority to the journal that has to sign the certificates of this run.
pub async fn note_authority(client: &LoadClient, mount: &PkiMount, journal: &Journal) -> Result<(), String> {
    let response = get(client, &format!("{}/ca", mount.path)).await?;
    journal.write(Event::CertificateAuthority { der: STANDARD.encode(&response.body) });
    Ok(())
}

/// After the cluster has settled. A list that a node does not serve is not in the journal.
pub async fn note_certificates(
    nodes: &[Node],
    clients: &[Arc<LoadClient>],
    mount: &PkiMount,
    certificates: &Certificates,
    journal: &Journal,
) {
    certificates.all().iter().for_each(|certificate| journal.write(certificate.event()));
    let revoked = certificates.revoked();
    let lists = nodes.iter().zip(clients).map(|(node, client)| {
        let revoked = &revoked;
        let path = format!("{}/crl", mount.path);
        async move {
            let Some(list) = settled_list(client, &path, revoked).await else { return };
            let node = node.id.clone();
            let der = STANDARD.encode(list);
            let responses = ask_with_ocsp(client, &mount.path, revoked).await;
            journal.write(Event::OcspAsked { node: node.clone(), responses });
            journal.write(Event::RevocationList { node, der });
        }
    });
    join_all(lists).await;
}

/// The first list that contains all of `revoked`, or else the last list.
async fn settled_list(client: &LoadClient, path: &str, revoked: &BTreeSet<Box<str>>) -> Option<Bytes> {
    let mut last = None;
    for attempt in 0..=AGAIN {
        if attempt > 0 {
            tokio::time::sleep(AGAIN_AFTER).await;
        }
        let Ok(response) = get(client, path).await else { continue };
        let is_complete = RevocationList::parse(&response.body)
            .is_ok_and(|list| revoked.iter().all(|serial| list.serials.contains(&**serial)));
        last = Some(response.body);
        if is_complete {
            break;
        }
    }
    last
}

/// All certificates share the repeats, and a request that still fails then ends the questions.
async fn ask_with_ocsp(client: &LoadClient, mount: &str, revoked: &BTreeSet<Box<str>>) -> OcspResponses {
    let mut responses = OcspResponses { not_revoked: Vec::new(), unchecked: revoked.len() as u64 };
    let mut repeats = 0..AGAIN;
    let authority = loop {
        match get(client, &format!("{mount}/ca")).await {
            Ok(authority) => break authority,
            Err(_) if repeats.next().is_none() => return responses,
            Err(_) => tokio::time::sleep(AGAIN_AFTER).await,
        }
    };
    for serial in revoked {
        let is_revoked = loop {
            let is_revoked = ocsp::is_revoked(client, mount, &authority.body, serial, DEADLINE).await;
            if is_revoked == Some(true) || repeats.next().is_none() {
                break is_revoked;
            }
            tokio::time::sleep(AGAIN_AFTER).await;
        };
        let Some(is_revoked) = is_revoked else { break };
        responses.unchecked -= 1;
        if !is_revoked {
            responses.not_revoked.push(serial.to_string());
        }
    }
    responses
}

/// These paths need no token.
async fn get(client: &LoadClient, path: &str) -> Result<RawResponse> {
    let response =
        client.get(path, None, DEADLINE).await.map_err(|failure| format!("no answer: {failure:?}"))?;
    if response.status == 200 { Ok(response) } else { bail!("status {}", response.status) }
}
