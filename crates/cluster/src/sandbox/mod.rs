//! A sandbox without network access, for servers that run with production data and configuration.
//!
//! A restored copy of a production cluster acts at once: it deletes the database users of expired leases,
//! rotates passwords and forwards requests to the leader that its snapshot names. No setting of a server
//! prevents that. So the copy runs where nothing can be reached.
//!
//! * **Two starts.** The first start of this program ([`enter`]) leaves the machine's namespaces. The second
//!   one, inside ([`set_up_rootfs`]), is their first process: when it ends, the kernel ends everything else
//!   in there.
//! * **Nothing exists but what is named.** The file system is new and in memory. It has the machine's
//!   programs and libraries, which cannot be changed, and the folders that the caller names. So no socket of
//!   a database, of a container engine or of the system's log can be reached by its path either. What a
//!   server writes elsewhere, such as an audit file of production, is gone with the sandbox.
//! * **No route is better than a firewall.** Requests fail at once and do not hang. The kernel is queried for
//!   its network interfaces before each start of a server ([`sealed_off`]), and anything but `lo` is an
//!   error.
//! * **One optional exception:** a relay to the KMS that unseals the copy (`rehearse::kms`).
//! * **Ordinary users** get the right to do this from a user namespace, if the kernel allows one.

mod core_dumps;
mod error;
mod interfaces;
pub mod leftovers;
pub(crate) mod loopback;
mod no_network;
mod rootfs;
mod syslog_sink;
mod unshare;

pub use core_dumps::keep_no_dumps;
pub use error::SandboxError;
pub use interfaces::sealed_off;
pub use no_network::ConnectionAttempts;
pub(crate) use no_network::without_network;
pub use rootfs::{SandboxSpec, set_up_rootfs, set_up_rootfs_with};
pub use unshare::enter;
