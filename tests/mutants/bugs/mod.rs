//! The planted bugs. Each function handles one request instead of forwarding it. `legal` contains
//! behaviour that only looks like a bug.

pub mod certificates;
pub mod changes;
pub mod content;
pub mod damage;
pub mod engines;
pub mod kv1;
pub mod leases;
pub mod legal;
pub mod nodes;
pub mod operations;
pub mod random_faults;
pub mod read_back;
pub mod reads;
pub mod removals;
pub mod roles;
pub mod standbys;
pub mod tenants;
pub mod tokens;
pub mod under_faults;
pub mod upgraded;
pub mod writes;
