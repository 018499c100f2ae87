//! HTTP clients of the server's API. Callers always see status, headers and body: the clients never retry,
//! redirect or interpret a response by themselves.
//!
//! There are two clients on purpose:
//!
//! * [`Client`] (reqwest) is for set-up and control, where convenience counts.
//! * [`Wire`] (HTTP/1.1 directly on the socket) is for load and observers, where CPU time counts.
//!   `cargo bench --bench load_client` measures it beside reqwest and `wrk`. It also reports how far a
//!   request got, which decides between failed and unknown. reqwest hides that.
//!
//! No request is sent twice.
//!
//! Both clients box the future of an exchange where it leaves this crate. Otherwise every calling crate would
//! compile the exchange again.

mod addresses;
mod carried;
mod certificate_files;
mod client;
mod diagnosis;
mod endpoint;
mod files;
mod handshake;
pub mod testing;
mod trace;
mod wire;

pub use carried::Carried;
pub use client::{Answer, Body, Client, ClientError, Exchange, wait_until};
pub use diagnosis::{Trouble, diagnose};
pub use endpoint::{Endpoint, EndpointError, TlsMaterial, TlsVersions};
pub use files::Moved;
pub use handshake::{Ended, Handshake, fingerprint, shake};
pub use wire::{Failure, RawAnswer, Wire, is_exhaustion, request};
