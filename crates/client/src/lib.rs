//! HTTP clients of a server's API, and certificates that they trust.
//!
//! There are two clients on purpose:
//!
//! * [`Client`] (reqwest) is for set-up and control, where convenience counts.
//! * [`LoadClient`] (HTTP/1.1 directly on the socket) is for load and observers, where CPU time counts.
//!   `cargo bench --bench load_client` measures it beside reqwest and `wrk`. It also reports how far a
//!   request got, which decides between failed and unknown. reqwest hides that.
//!
//! No request is sent twice, unless a quota refused it. Then [`Client`] waits and repeats it, and
//! [`LoadClient`] on request.
//!
//! Both clients box the future of an exchange where it leaves this crate. Otherwise every calling crate would
//! compile the exchange again.
//!
//! Internal: the library is the crate `vaultquake`.

mod certificate_verifier;
pub mod certificates;
mod client;
mod client_certificate;
mod client_trust;
mod connection_diagnosis;
mod crypto_provider;
mod default_headers;
mod endpoint;
mod endpoint_config_error;
pub mod external_http;
mod file_transfer;
mod hang_limit;
mod hosts_file;
mod http_proxy;
mod load_client;
pub mod ocsp;
mod p521_signatures;
mod prepared_request;
mod proxy_settings;
mod quota;
mod request_log;
mod socket_exhaustion;
pub mod testing;
mod tls_handshake;
mod tls_material;
pub mod url_path;

pub use certificate_verifier::server_verifier;
pub use client::{Body, Client, ClientError, Exchange, Response, wait_until};
pub use client_certificate::ClientCertificate;
pub use client_trust::ClientTrust;
pub use connection_diagnosis::{
    ConnectProblem, TlsSettings, diagnose, explain_unreachable, explain_unreachable_with,
};
pub use crypto_provider::crypto_provider;
pub use default_headers::DefaultHeaders;
pub use endpoint::Endpoint;
pub use endpoint_config_error::EndpointError;
pub use file_transfer::ProgressCallback;
pub use http_proxy::{Proxy, is_proxy_failure};
pub use load_client::{Failure, LoadClient, RawResponse, arrival, request};
pub use prepared_request::PreparedRequest;
pub use proxy_settings::ProxySettings;
pub use quota::is_quota_refusal;
pub use socket_exhaustion::is_exhaustion;
pub use tls_handshake::{Handshake, HandshakeOutcome, fingerprint, tls_handshake};
pub use tls_material::{TlsMaterial, TlsVersions, describe_pem};
