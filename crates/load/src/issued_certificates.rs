//! The certificates that the server issued and acknowledged, without their private keys, and the acknowledged
//! revocations.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use std::collections::{BTreeSet, VecDeque};
use std::sync::{Arc, Mutex};
use vaultquake_model::Event;
use vaultquake_model::record::Journal;

/// A long run keeps this many certificates and revocations in memory.
const IN_MEMORY: usize = 4096;

#[derive(Clone, Debug, PartialEq)]
pub struct Certificate {
    pub serial: Box<str>,
    pub der: Vec<u8>,
}

impl Certificate {
    pub fn event(&self) -> Event {
        Event::Certificate { serial: self.serial.to_string(), der: STANDARD.encode(&self.der) }
    }
}

#[derive(Default)]
pub struct Certificates {
    state: Mutex<CertificatesState>,
}

#[derive(Default)]
struct CertificatesState {
    issued: VecDeque<Arc<Certificate>>,
    /// The number of certificates, counted from the oldest, for which a revocation was sent.
    taken: usize,
    revoked: VecDeque<Box<str>>,
    /// In a long run: gets the older certificates.
    journal: Option<Journal>,
}

impl Certificates {
    pub(crate) fn write_older_ones_to(&self, journal: Journal) {
        self.state.lock().unwrap().journal = Some(journal);
    }

    pub fn keep(&self, serial: &str, der: Vec<u8>) {
        let CertificatesState { issued, taken, journal, .. } = &mut *self.state.lock().unwrap();
        if issued.len() >= IN_MEMORY
            && let Some(journal) = journal.as_ref()
            && let Some(oldest) = issued.pop_front()
        {
            journal.write(oldest.event());
            *taken = taken.saturating_sub(1);
        }
        issued.push_back(Arc::new(Certificate { serial: serial.into(), der }));
    }

    /// The oldest certificate that no request has been sent to revoke.
    pub fn take_to_revoke(&self) -> Option<Arc<Certificate>> {
        let mut state = self.state.lock().unwrap();
        let oldest = state.issued.get(state.taken).cloned()?;
        state.taken += 1;
        Some(oldest)
    }

    pub fn was_revoked(&self, serial: &str) {
        let CertificatesState { revoked, journal, .. } = &mut *self.state.lock().unwrap();
        if journal.is_some() && revoked.len() >= IN_MEMORY {
            revoked.pop_front();
        }
        revoked.push_back(serial.into());
    }

    /// The certificates that are not in the journal yet.
    pub fn all(&self) -> Vec<Arc<Certificate>> {
        self.state.lock().unwrap().issued.clone().into()
    }

    /// In a long run only the newest.
    pub fn revoked(&self) -> BTreeSet<Box<str>> {
        self.state.lock().unwrap().revoked.iter().cloned().collect()
    }
}
