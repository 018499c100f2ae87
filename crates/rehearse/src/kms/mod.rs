//! The sandbox's only connection to the outside: a tunnel to the KMS that unseals the copy, if the operator
//! gives the `seal` stanza.
//!
//! ```text
//! node ─▶ port on lo ─▶ Unix socket │ relay ─▶ KMS
//!                           sandbox │ outside
//! ```
//!
//! * **No route, and no tunnel.** The relay reads each request, and sends one of its own to the KMS: encrypt
//!   or decrypt, with the key of the stanza. Seals whose requests it cannot read and make are refused.
//! * **Credentials stay outside.** The relay adds the token, or signs the request. Nodes have a password
//!   instead, which is generated for this run. The copy's own engines do not know it, so they cannot use the
//!   tunnel.
//! * **Closed by default.** The first connection to the socket is made before any server runs, and it alone
//!   opens and closes. When it ends, the tunnel is closed for good.

mod access_log;
mod aws_sigv4;
mod kms_connection;
mod kms_requests;
mod local_kms;
mod parse_seal_stanza;
mod relay;
mod request_allowlist;
mod sandbox_end;

pub use kms_requests::KmsFailure;
pub use local_kms::{LocalKms, open_envelope};
pub use parse_seal_stanza::OperatorSeal;
pub use relay::KmsRelay;
pub use sandbox_end::{CopySeal, KmsOpen, SealPlan};
