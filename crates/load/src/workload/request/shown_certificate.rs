//! The connections of a client that logs in with a certificate. It cannot share those of other clients.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use vaultquake_client::{ClientCertificate, LoadClient};

pub struct ShownCertificate {
    certificate: ClientCertificate,
    clients: Mutex<Vec<(SocketAddr, Arc<LoadClient>)>>,
}

impl ShownCertificate {
    pub fn new(certificate: ClientCertificate) -> Self {
        Self { certificate, clients: Mutex::default() }
    }

    /// A new client of the same node that shows the certificate.
    pub fn apart_from(&self, plain: &LoadClient) -> LoadClient {
        plain.showing(&self.certificate)
    }

    /// The same, kept for further requests.
    pub fn instead_of(&self, plain: &LoadClient) -> Arc<LoadClient> {
        let mut clients = self.clients.lock().unwrap();
        if let Some((_, client)) = clients.iter().find(|(address, _)| *address == plain.address()) {
            return client.clone();
        }
        let client = Arc::new(self.apart_from(plain));
        clients.push((plain.address(), client.clone()));
        client
    }
}
