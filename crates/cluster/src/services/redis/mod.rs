//! Redis: the cache and the message channel of services in front of a cluster.
//!
//! A secret must not be in Redis even for a millisecond, and a later look at the keys would not show that. So
//! the watch listens to every command (MONITOR, which includes the commands of scripts) and to every channel.
//! At the end it sends a message of its own. If it does not hear that message, it may have missed others too,
//! and it reports an error.

mod instance;
mod monitor;
mod session;

pub use instance::Redis;
pub use monitor::{MonitorLog, RedisWatch};
pub use session::{RedisAddress, RedisSession, Stored};

use crate::server::find_in_path;
use std::ffi::OsStr;
use std::fmt;
use std::path::{Path, PathBuf};

/// The path of the program in Debian's package, for users whose PATH lacks that folder.
const DEBIAN: &str = "/usr/bin/redis-server";

#[derive(Debug, thiserror::Error)]
pub enum RedisError {
    #[error("there is no redis-server on this machine; install it (Debian: apt install redis-server)")]
    Missing,
    #[error("Redis: {0}")]
    Failed(String),
}

impl RedisError {
    fn failed(doing: &str, reason: impl fmt::Display) -> Self {
        Self::Failed(format!("cannot {doing}: {reason}"))
    }
}

/// Finds the program on this machine. Downloads nothing.
pub fn find_redis(search_path: &OsStr) -> Result<PathBuf, RedisError> {
    find_in_path("redis-server", search_path)
        .or_else(|| Some(PathBuf::from(DEBIAN)).filter(|path| Path::is_file(path)))
        .ok_or(RedisError::Missing)
}
