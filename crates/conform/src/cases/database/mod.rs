//! Dynamic credentials for a real PostgreSQL: the connection, roles, credentials that are tested with real
//! logins, leases, and outages of the database.
//!
//! The cases share one PostgreSQL. Each case has its own database there, with a table and an owner that the
//! server uses. With a shared database, the document's grants on all tables of a schema would conflict in one
//! row of the catalogue. Cases that stop the database start their own PostgreSQL. Everything is removed after
//! the case has ended and its mounts are gone.

mod config;
mod creds;
mod engine;
mod leases;
mod outage;
mod roles;

use crate::Cases;

pub fn register(cases: &mut Cases) {
    config::register(cases);
    roles::register(cases);
    creds::register(cases);
    leases::register(cases);
    outage::register(cases);
}
