//! The programs and the rights that this machine has for a twin.

use vaultquake_cluster::machine;
use vaultquake_core::client_programs::SearchPath;

#[derive(Clone)]
pub struct Equipment {
    pub has_haproxy: bool,
    pub has_nginx: bool,
    pub has_prometheus: bool,
    pub is_root: bool,
    /// Why the user's files cannot run as they are.
    pub lacks_namespaces: Option<String>,
    /// Why the power of a disk cannot be cut.
    pub lacks_loop_disks: Option<String>,
}

impl Equipment {
    pub fn of_this_machine() -> Self {
        let search_path = SearchPath::of_this_machine();
        let has = |program| search_path.find(program).is_some();
        Self {
            has_haproxy: has("haproxy"),
            has_nginx: has("nginx"),
            has_prometheus: has("prometheus"),
            is_root: rustix::process::geteuid().is_root(),
            lacks_namespaces: vaultquake_cluster::hosts::lacks_namespaces(),
            lacks_loop_disks: machine::lacks_loop_disks(),
        }
    }
}
