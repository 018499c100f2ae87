//! Documented behaviour as test cases.
//!
//! A case is one sentence of a document, written as a small function. It sends requests and checks the
//! responses only with expectations.
//!
//! * **Everything that a case sees is a `Response`:** a response, a row in a database or a handshake. So a
//!   case reads like its sentence, and a difference always has the documented and the observed text.
//! * **Every case can be shown to fail.** `conform --prove` runs a case again for each part of a response
//!   that it checked, edits exactly that part (flips the status, removes or replaces a value, adds an item),
//!   and requires that the case fails. Requests are identified by method, path and number, without the parts
//!   that differ in each run. A request that is repeated until it succeeds gets the edited response each
//!   time. Preparations are sent with `quietly`, and their responses are not edited.
//! * **Cases do not affect each other.** Each has its own mounts, policies and tokens. Their names start with
//!   `vq-<run>-<case>-`, and are listed on disk before they are created. Tests that would disturb others,
//!   such as sealing, initialising and restoring, use a standalone server: one node without TLS that ends
//!   with the case. Tests that need the cluster itself run last and alone. Cases that need another
//!   configuration but disturb no other case share a standalone server by its name.
//!
//! Internal: the library is the crate `vaultquake`.

mod case;
mod case_error;
mod case_runner;
mod cases;
mod catalogue;
pub mod command;
pub mod config_service;
mod context;
pub mod explore;
mod initialised_server;
mod known_divergences;
mod leadership;
mod predicates;
mod prove_cases_can_fail;
pub mod redis;
mod response;
mod response_mutation;
mod server_under_test;
mod service_under_test;
mod standalone_access;
mod standalone_server;

pub use case::{Case, Cases, Concurrency, Source, matching};
pub use case_error::{CaseError, Checked, outcome};
pub use case_runner::{Limits, run};
pub use catalogue::all;
pub use context::CaseContext;
pub use initialised_server::InitialisedServer;
pub use known_divergences::Divergences;
pub use prove_cases_can_fail::{Proof, prove};
pub use response::Response;
pub use server_under_test::{ServerUnderTest, SubjectChoice, SubjectError};
pub use standalone_server::{SpareConfig, StandaloneServer, Storage};
