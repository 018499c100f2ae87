//! The rules. Their cases in `tests/cases.txt` also run on real servers.

mod addresses;
mod audit;
mod availability;
mod names;
mod repeats;
mod startup;
mod values;

pub use addresses::Address;

use crate::configcheck::checked::Checked;
use crate::configcheck::stanza::Config;

pub const ALL: [fn(&Config, &mut Checked); 18] = [
    repeats::options,
    repeats::stanzas,
    repeats::across_files,
    names::options,
    names::types,
    values::kinds,
    values::pem,
    values::lease_ttls,
    startup::storage,
    startup::listeners,
    startup::seals,
    startup::mlock,
    addresses::listeners,
    addresses::advertised,
    addresses::joins,
    availability::raft,
    availability::other_storage,
    audit::devices,
];
