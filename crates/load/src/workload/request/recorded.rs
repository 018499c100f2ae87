//! Requests that are made before the load, such as those of an audit log. The schedule says which one is due.

use super::shown_certificate::ShownCertificate;
use crate::classify_response::{OperationResult, concluded};
use crate::workload::driver_trait::WorkloadDriver;
use async_trait::async_trait;
use std::time::Duration;
use vaultquake_client::{LoadClient, PreparedRequest};

pub struct RecordedWork(Vec<(PreparedRequest, Option<ShownCertificate>)>);

impl RecordedWork {
    pub fn new(requests: Vec<PreparedRequest>) -> Self {
        let with_certificate = |mut request: PreparedRequest| {
            let shown = request.certificate.take().map(ShownCertificate::new);
            (request, shown)
        };
        Self(requests.into_iter().map(with_certificate).collect())
    }
}

#[async_trait]
impl WorkloadDriver for RecordedWork {
    fn is_one_request(&self) -> bool {
        true
    }

    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let (request, certificate) = &self.0[draw as u32 as usize];
        let shown = certificate.as_ref().map(|certificate| certificate.instead_of(client));
        Some(concluded(request.send(shown.as_deref().unwrap_or(client), deadline).await))
    }
}
