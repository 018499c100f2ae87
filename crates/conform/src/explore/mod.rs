//! Finds a server's bugs without being told where: `vaultquake conform --explore`.
//!
//! `generator` draws requests from the server's `description`. A `session` sends them, and `invariants` adds
//! the reads that the laws need. A law that seems broken yields a `case`: plain steps, and conditions on
//! their responses. From then on the law is no longer needed. The same case is confirmed on fresh clusters,
//! shrunk, tried on the other server and written as a script.

mod campaign;
mod case;
mod certificate;
mod cluster;
mod coverage;
mod description;
mod differences;
mod generator;
mod invariant;
mod invariants;
mod known;
mod player;
mod race;
pub mod report;
mod reproduction;
mod request;
mod response;
mod result;
mod rota;
mod sequence;
mod session;
mod shrink;
mod vocabulary;

pub use campaign::{Plan, Subject, explore};
pub use invariant::Invariant;
pub use result::Exploration;
pub use vocabulary::area_names;
