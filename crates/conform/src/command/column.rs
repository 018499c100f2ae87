//! One server of a conformance run, which is one column of its report.

use crate::SubjectChoice;
use vaultquake_model::Server;
use vaultquake_run::watchdog::AttachRecord;

pub struct Column {
    /// `None` if only a service was named, without its cluster.
    pub choice: Option<SubjectChoice>,
    pub server: Server,
    /// How a watchdog reaches a server that was already running, to remove what the cases have created.
    pub record: Option<AttachRecord>,
}
