//! This machine: facts about it, the locks and ports that runs share, its processes and its disks. Knows
//! nothing of servers, scenarios or runs.
//!
//! * **Child processes end with the harness.** The kernel's parent-death signal fires when the *thread* that
//!   started a child ends, so one long-lived thread starts them all. A keeper process ends the
//!   descendants of the user's programs.
//! * **One command at a time uses the machine** (`lock`), because a run beside another disturbs its
//!   measurements.
//! * **Ports** lie below the range for outgoing connections and are locked for the run, so a node that is
//!   down keeps its port.
//! * **Threads that send requests have a higher priority** (nice -10) where the user may set it: their wait
//!   for a core of this machine is not latency of the server. Servers start at the ordinary priority. The
//!   control probe runs at the ordinary priority too, so that it feels what the servers feel.
//! * **A disk that a fault disturbs is a file system of its own,** mounted on a node's folder for data or
//!   audit files, for processes and containers alike. Its files are copied into the folder when it is
//!   unmounted. The mounts carry the harness's name, so `clean` finds those of a killed run.

mod blocking;
mod child;
pub mod children;
mod copy_folder;
pub mod cpu;
mod current_exe;
mod disk_throttle;
mod file_lock;
pub mod folder_archive;
mod folder_view;
mod frozen_disk;
pub mod idle_work;
mod keeper;
pub mod linked_files;
pub mod lock;
mod loop_disk;
mod mounted_disk;
pub(crate) mod namespaces;
pub mod open_files;
pub mod ports;
pub mod priority;
mod private_mounts;
pub mod process_clock;
mod process_start;
pub mod process_tree;
mod ptrace;
mod run_id;
mod run_with_timeout;
mod sha256;
mod socket_path;
pub mod sockets;
mod system_info;
pub mod tunnel;

pub use blocking::blocking;
pub use child::{ChildProcess, describe, poll_for, poll_until};
pub use copy_folder::copy_below;
pub use current_exe::{OWN_PROGRAM, own_program};
pub use disk_throttle::DiskThrottle;
pub use file_lock::{FileLock, LockError, describe_this_process};
pub use folder_view::FolderView;
pub use frozen_disk::FrozenDisk;
pub use loop_disk::lacks_loop_disks;
pub(crate) use mounted_disk::mount_small_disk;
pub use mounted_disk::{MountedDisk, cut_power, unmount_left};
pub use private_mounts::keep_mounts_private;
pub use process_start::started_ticks;
pub use run_id::random_run_id;
pub(crate) use run_with_timeout::is_program;
pub use run_with_timeout::{ProgramEnd, find_program, run_program};
pub use sha256::Sha256;
pub use socket_path::socket_path;
pub use system_info::{facts, free_disk_mib, free_memory_mib};
