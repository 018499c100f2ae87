//! The configuration of the servers: what is one, and what is wrong with it.

mod count;
mod data;
mod files;
mod findings;
mod node;
mod peers;
mod text;

pub(crate) use count::count;
pub(crate) use data::{of_data, of_facts, runnable_of_facts};
pub(crate) use files::{NodeFiles, Stanza};
pub(crate) use findings::findings;
pub(crate) use node::Node;
pub use peers::describe_nodes;
pub(crate) use text::{ServerText, Shape, is_meant_for_a_server, mentions_stanza, shape};
