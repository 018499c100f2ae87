//! The paths below `sys/`: initialisation, seal, health, raft, snapshots, leases, metrics and audit.

mod audit;
mod audit_fields;
mod audit_log;
mod failed_recovery;
mod health;
mod init;
mod leases;
mod leases_mount;
mod leases_revoke;
mod metrics;
mod peers;
mod raft;
mod snapshot;
mod unseal;

use crate::Cases;

pub(crate) use init::five_distinct;

pub fn register(cases: &mut Cases) {
    init::register(cases);
    unseal::register(cases);
    health::register(cases);
    raft::register(cases);
    peers::register(cases);
    snapshot::register(cases);
    failed_recovery::register(cases);
    leases::register(cases);
    leases_revoke::register(cases);
    metrics::register(cases);
    audit::register(cases);
    audit_fields::register(cases);
}
