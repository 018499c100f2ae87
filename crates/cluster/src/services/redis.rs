//! Finds Redis. Only conformance cases start it and talk to it.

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
    pub fn failed(doing: &str, reason: impl fmt::Display) -> Self {
        Self::Failed(format!("cannot {doing}: {reason}"))
    }
}

/// Finds the program on this machine. Downloads nothing.
pub fn find_redis(search_path: &OsStr) -> Result<PathBuf, RedisError> {
    find_in_path("redis-server", search_path)
        .or_else(|| Some(PathBuf::from(DEBIAN)).filter(|path| Path::is_file(path)))
        .ok_or(RedisError::Missing)
}
