//! The address of a Unix socket has at most 107 bytes, and the path of a run folder may have more.

use std::fs::File;
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};

/// A short path of `name` in the folder. It is valid in this process, while the folder is open.
pub fn socket_path(folder: &File, name: impl AsRef<Path>) -> PathBuf {
    Path::new(&format!("/proc/self/fd/{}", folder.as_raw_fd())).join(name)
}
