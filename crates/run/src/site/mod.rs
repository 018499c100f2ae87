//! Builds the site that a user's files describe, so that the files can run as they are.
//!
//! * **The site adapts to the files.** Hosts get the names, addresses, folders and certificates that the
//!   files expect, and services respond under their production names. So a mistake fails for the reason for
//!   which it fails in production.
//! * **A name has one host.** A service never gets a name of a node or of the balancer.
//! * **Every edit and every assumption is in the [`Account`].** An edit without a reason is found by
//!   comparison.
//! * **A failure may be ours.** If a program misses something that the site lacks, the run is repeated with
//!   rewritten files.

mod account;
mod audit;
mod certificates;
mod config;
mod copies;
mod forming;
mod layout;
mod nodes;
mod placement;
mod planned_nodes;
mod pod_api;
mod rewritten;
mod services;
mod surroundings;

pub use account::Account;
pub(crate) use certificates::{CertificatePaths, Pem, certificate_paths, provide};
pub(crate) use copies::{first_label, is_address};
pub(crate) use forming::{first_node_failed, form, join_others};
pub(crate) use nodes::{HostedNodes, SiteNode, scheme};
pub use placement::choose_placement;
pub use planned_nodes::planned_nodes;
pub use rewritten::rewritten_differences;
pub(crate) use services::Services;
pub(crate) use surroundings::Site;
pub(crate) use surroundings::{tls_acceptor, tls_acceptor_with};
