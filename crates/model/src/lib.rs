//! Plain data, the input files of users, the run folder, and the search for secrets in it.
//!
//! Only `input`, `record` and `secret_scan` use files. Nothing here uses a clock or the network.
//!
//! Internal: the library is the crate `vaultquake`.

mod code_field;
mod criteria;
mod evidence;
mod fault;
mod inheritance;
pub mod input;
mod link_quantity;
mod node;
mod plural;
mod quantity;
pub mod record;
mod result;
pub mod secret_scan;
mod spec;
pub mod testing;
mod upgrade_check;
mod verdict;

pub use criteria::*;
pub use evidence::certificate::*;
pub use evidence::crash_log::*;
pub use evidence::file_scan::*;
pub use evidence::isolation_probe::*;
pub use evidence::journal::*;
pub use evidence::node_agreement::*;
pub use evidence::node_exit::*;
pub use evidence::operation::*;
pub use evidence::product::*;
pub use evidence::run_info::*;
pub use evidence::settings_change::*;
pub use evidence::upgrade::*;
pub use fault::credential_kind::*;
pub use fault::link::*;
pub use fault::link_fault::*;
pub use fault::resource_fault::*;
pub use fault::*;
pub use inheritance::*;
pub use link_quantity::*;
pub use node::*;
pub use plural::*;
pub use quantity::*;
pub use result::chart_data::*;
pub use result::comparison::*;
pub use result::conformance::*;
pub use result::upgrade_steps::*;
pub use result::violation_code::*;
pub use result::*;
pub use spec::action::*;
pub use spec::alert::*;
pub use spec::assertion::*;
pub use spec::attach::*;
pub use spec::attach_switches::{AttachSwitch, HeaderText, TLS_NOT_VERIFIED};
pub use spec::blueprint::*;
pub use spec::blueprint_overrides::*;
pub use spec::deployment::*;
pub use spec::objective::*;
pub use spec::phase::*;
pub use spec::program::*;
pub use spec::random_faults::*;
pub use spec::route::*;
pub use spec::scenario::*;
pub use spec::server_config::*;
pub use spec::service_level::*;
pub use spec::step::*;
pub use spec::suite::*;
pub use spec::workload::*;
pub use upgrade_check::client_observations::*;
pub use upgrade_check::client_report::*;
pub use upgrade_check::inventory::*;
pub use upgrade_check::kms_tunnel::*;
pub use upgrade_check::observations::*;
pub use upgrade_check::report::*;
pub use verdict::*;
