//! Finds what deploys a server, and follows its references to the image, the count, the balancer and the
//! backup.
//!
//! A fact counts as read only if such a chain leads to it. A likeness of names or a neighbouring folder gives
//! a guess at most.

mod ansible;
mod containers;
pub(crate) mod hosts;
mod releases;
mod terraform;

use crate::intake::deployed::Deployed;
use crate::intake::tree::Tree;
pub(crate) use releases::names_server;

pub fn find(tree: &Tree) -> Vec<Deployed> {
    let mut found = terraform::find(tree, ansible::find(tree));
    found.extend(containers::find(tree));
    found.extend(releases::find(tree, &found));
    if let Some(first) = found.first_mut() {
        first.understood.extend(containers::toolboxes(tree));
    }
    found.iter_mut().for_each(|deployed| crate::intake::kubernetes::restore_alert_lines(deployed, tree));
    found
}
