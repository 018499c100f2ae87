//! Collects the issued certificates, the authority that signs them, and the revocation lists of the nodes.
//! They are parsed here only to see whether a list is complete. They are judged later.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::{LoadClient, RawResponse};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::tasks::join_all;
use vaultquake_load::{Certificates, PkiMount};
use vaultquake_model::error::Result;
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, RevocationList, bail};

const DEADLINE: Duration = Duration::from_secs(10);
/// A standby learns of a new list a little later. A list that lacks an acknowledged revocation is requested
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

/// These paths need no token.
async fn get(client: &LoadClient, path: &str) -> Result<RawResponse> {
    let response =
        client.get(path, None, DEADLINE).await.map_err(|failure| format!("no answer: {failure:?}"))?;
    if response.status == 200 { Ok(response) } else { bail!("status {}", response.status) }
}
