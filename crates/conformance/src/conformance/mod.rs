//! Documented behaviour as test cases for a real server.
//!
//! A case is one sentence of a document, written as a small function. It sends requests and checks the responses
//! only with expectations.
//!
//! * **Everything that a case sees is an `Answer`:** a response, a row in a database or a handshake. So a case
//!   reads like its sentence, and a difference always has the documented and the observed text.
//! * **Every case can be shown to fail.** `conform --prove` runs a case again for each part of a response that it
//!   checked, edits exactly that part (flips the status, removes or replaces a value, adds an item), and
//!   requires that the case fails. Requests are identified by method, path and number, without the parts that
//!   differ in each run. A request that is repeated until it succeeds gets the edited response each time.
//!   Preparations are sent with `quietly`, and their responses are not edited.
//! * **Cases do not affect each other.** Each has its own mounts, policies and tokens. Their names start with
//!   `vq-<run>-<case>-`, and are listed on disk before they are created. Tests that would disturb others, such as
//!   sealing, initialising and restoring, use a standalone server: one node without TLS that ends with the case. Tests
//!   that need the cluster itself run last and alone. Cases that need another configuration but disturb no other
//!   case share a standalone server by its name.

mod agent;
mod answer;
mod approle;
mod aws;
mod case;
pub mod config_service;
mod database;
mod divergence;
mod keyed;
mod kubernetes;
mod kv2;
mod lab;
mod look;
mod pki;
mod policy;
mod proof;
mod seals;
mod spare;
mod ssh;
mod stop;
mod storage;
mod subject;
mod suite;
mod sys;
mod tls;
mod token;
mod transit;

pub use answer::Answer;
pub use case::{Case, Cases, Company, Source, all, matching};
pub use divergence::Divergences;
pub use keyed::Keyed;
pub use lab::Lab;
pub use proof::Proof;
pub use proof::prove;
pub use spare::{Spare, SpareConfig, Storage};
pub use stop::{Checked, Stop, outcome};
pub use subject::{Subject, SubjectChoice, SubjectError};
pub use suite::{Limits, run};
