//! Why an address, a header or a certificate cannot be used.

use vaultquake_input::InputError;

#[derive(Debug, thiserror::Error)]
pub enum EndpointError {
    #[error("`{0}` is not an API address; write for example https://127.0.0.1:8200")]
    NotAnAddress(String),
    #[error("`{0}` cannot be resolved: {1}")]
    Unresolved(String, String),
    #[error("{0} is https, which needs ca_cert: the CA that signed the node's certificate")]
    NoCa(String),
    /// `what` is the key of the attach file that names the file.
    #[error("{what}: {why}")]
    BadFile { what: &'static str, why: InputError },
    #[error("tls_server_name is not a valid host name or IP address")]
    NoName,
    #[error("the header {0} has a name or value that HTTP does not allow")]
    NoHeader(String),
}
