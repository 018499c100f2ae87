//! A request that is made once and sent many times.

use crate::{ClientCertificate, Failure, LoadClient, RawResponse, request};
use bytes::Bytes;
use hyper::header::HeaderValue;
use std::time::Duration;

/// Has no `Debug`, because of its token and its body.
pub struct PreparedRequest {
    pub method: &'static str,
    /// Below `/v1/`, escaped and with the query.
    pub target: String,
    pub token: Option<String>,
    pub body: Bytes,
    pub headers: Vec<(&'static str, HeaderValue)>,
    /// The caller sends it through a client that shows this certificate.
    pub certificate: Option<ClientCertificate>,
}

impl PreparedRequest {
    pub async fn send(&self, client: &LoadClient, within: Duration) -> Result<RawResponse, Failure> {
        let mut sent = request(self.method, &self.target, self.token.as_deref(), self.body.clone());
        for (name, value) in &self.headers {
            sent.headers_mut().insert(*name, value.clone());
        }
        client.send(sent, within).await
    }
}
