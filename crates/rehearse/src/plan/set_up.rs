//! The commands that turn the empty nodes of a copied platform into a cluster. They use the functions of the
//! page, and appear on no page.

use super::platforms::{self, Setting, Side};
use super::restore::Restore;
use super::script::Script;
use vaultquake_model::rehearsal::{CopyServer, PlanCommand, PlannedCluster};

pub struct SetUp {
    /// The node that will lead, as `on` knows it.
    pub first: String,
    /// Waits until the first node responds.
    pub await_first: String,
    /// Initialises the first node, and prints its keys and its token.
    pub initialise: String,
    /// Puts the snapshot in `$SNAPSHOT` into the first node, which must be restarted afterwards.
    pub upload: Vec<String>,
    /// Unseals the first node, and waits until it serves.
    pub open_first: Vec<String>,
    /// Each of the other nodes, with the line that joins and unseals it.
    pub others: Vec<(String, String)>,
    pub await_all: String,
}

/// `None` for a platform without commands.
pub fn set_up(cluster: &PlannedCluster, servers: [&CopyServer; 2], key_threshold: usize) -> Option<SetUp> {
    let setting = Setting::new(cluster, servers, key_threshold, 0.0);
    let commands = platforms::commands(&setting)?;
    let restore = Restore { setting: &setting, commands: &*commands };
    let leader = setting.nodes.get(cluster.leader)?;
    let first = commands.target(leader);
    let wait = setting.wait_s;
    let shares = if key_threshold > 0 { "key" } else { "recovery" };
    let count = key_threshold.max(1);
    let mut upload = Script::default();
    restore.upload(&mut upload, &first, "\"$SNAPSHOT\"");
    let others = setting.nodes.iter().filter(|node| node.index != leader.index);
    Some(SetUp {
        await_first: format!("within {wait} has {first} version:{}", setting.version(Side::Old)),
        initialise: format!("on {first} operator init -{shares}-shares={count} -{shares}-threshold={count}"),
        upload: upload.finish().into_iter().map(|PlanCommand { line, .. }| line).collect(),
        open_first: vec![format!("unseal {first}"), format!("within {wait} on {first} token lookup")],
        others: others.map(|node| (commands.target(node), restore.join_node(node, leader))).collect(),
        await_all: format!("within {wait} healthy {}", setting.nodes.len()),
        first,
    })
}
