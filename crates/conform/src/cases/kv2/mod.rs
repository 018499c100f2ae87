//! KV version 2: versions, check-and-set, deletion and undeletion, metadata.

mod cas;
mod deletion;
mod documented_paths;
mod listing;
mod metadata;
mod mount;
mod patch;
mod retention;
mod versions;

pub use mount::Kv2;

use crate::Cases;

pub fn register(cases: &mut Cases) {
    versions::register(cases);
    cas::register(cases);
    patch::register(cases);
    deletion::register(cases);
    retention::register(cases);
    metadata::register(cases);
    listing::register(cases);
    documented_paths::register(cases);
}
