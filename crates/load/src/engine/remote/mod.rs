//! Remote runners: other machines or pods that share the reads of a run, where one cannot send enough.
//!
//! * **Every request reaches the one history.** So each percentile is that of all requests, never an average.
//! * **Each runner keeps its own schedule, and times its own requests.** The way between the runners is in no
//!   latency.
//! * **Only reads are shared.** Checks of consistency compare moments, which takes one clock. So all writes
//!   come from the run itself, and only its own reads are checked against them.
//! * **The channel is the standard input and output of a command,** such as `ssh` or one in a pod. That
//!   brings authentication and encryption, and no port is opened. A runner gets the tokens of the tenants and
//!   no other secret.
//! * **Silence ends it.** A runner that hears nothing stops sending. A run that loses a runner has failed
//!   itself, and says nothing about the server.

mod clock_offset;
mod coordinator;
pub(super) mod protocol;

pub use coordinator::RemoteRunner;
pub(super) use coordinator::Shares;
