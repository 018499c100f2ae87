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

use vaultquake_cluster::services::RedisError;
