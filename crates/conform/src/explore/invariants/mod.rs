//! The laws. Each sends the further requests that it needs, and hands the session a case if it seems broken.
//!
//! A check returns `None` if it does not apply, or if one of its requests got no response.

pub mod batches;
pub mod certificates;
pub mod credentials;
pub mod effects;
pub mod events;
pub mod lists;
pub mod namespaces;
pub mod nodes;
pub mod permissions;
pub mod quotas;
pub mod spelling;
#[cfg(test)]
mod tests;
pub mod writes;
