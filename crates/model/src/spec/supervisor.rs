//! What systemd, Docker or the kubelet does around a server's process. It is serialised as a scenario has it.

use crate::Span;
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Supervisor {
    pub restart: Option<RestartPolicy>,
    pub startup_probe: Option<PodProbe>,
    pub liveness_probe: Option<PodProbe>,
    /// Whether a program gives key shares to a server that a probe has restarted.
    pub unseals: bool,
    /// Folders that lose their content whenever the server ends.
    pub emptied: Vec<String>,
    /// Of the folders here and in `writable` that contain a path, the innermost decides.
    pub read_only: Vec<String>,
    pub writable: Vec<String>,
    pub open_files: Option<u32>,
    pub denies_mlock: bool,
    /// Whether a stop is SIGKILL. A server treats SIGINT and SIGTERM alike.
    pub stops_by_kill: bool,
    pub flags: Vec<String>,
    /// `None` renames the audit file and sends SIGHUP.
    pub log_rotation: Option<LogRotation>,
    /// `None` never ends.
    pub seal_token: Option<SealToken>,
}

/// A rotation that does not make the server reopen its audit file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogRotation {
    Rename,
    CopyTruncate,
    /// A copy is kept, and the open file is removed.
    Compress,
    /// The server is stopped, and nothing starts it again.
    Stop,
}

/// The kind of token that a transit seal has from the start of the load.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum SealToken {
    /// It lasts for as long as it is renewed.
    Periodic,
    /// No renewal takes it beyond its TTL.
    Limited,
}

impl SealToken {
    /// A server renews after two thirds of it, so the rest must allow for a busy machine.
    pub const TTL: Span = Span::from_secs(20);
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RestartPolicy {
    /// Such as `Restart=no`.
    pub name: String,
    pub delay: Span,
    /// If it is set, the delay doubles up to this.
    pub max_delay: Option<Span>,
    /// The most starts in all, or in each period of `within`.
    pub starts: Option<u32>,
    pub within: Option<Span>,
}

impl RestartPolicy {
    pub fn endless(name: &str, delay: Span) -> Self {
        Self { name: name.to_owned(), delay, max_delay: None, starts: None, within: None }
    }

    /// The wait for the next start of a server that has exited `now`. `None` if it stays down.
    pub fn next_delay(&self, starts: &[Duration], now: Duration) -> Option<Duration> {
        let doubled = self.delay.0.saturating_mul(1 << starts.len().saturating_sub(1).min(20));
        let delay = self.max_delay.map_or(self.delay.0, |longest| doubled.min(longest.0));
        // As in systemd, a period begins with the first start after the end of the last one.
        let mut began = Duration::ZERO;
        let mut count = 0;
        for start in starts.iter().copied().chain([now + delay]) {
            if count == 0 || self.within.is_some_and(|period| start > began + period.0) {
                began = start;
                count = 0;
            }
            count += 1;
        }
        if self.starts.is_none_or(|most| count <= most) { Some(delay) } else { None }
    }
}

impl Default for RestartPolicy {
    fn default() -> Self {
        Self::endless("of the scenario", Span::from_secs(1))
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PodProbe {
    pub check: PodCheck,
    pub port: u16,
    pub path: String,
    pub initial_delay: Span,
    pub period: Span,
    pub timeout: Span,
    pub failures: u32,
    /// Between SIGTERM and SIGKILL.
    pub grace: Span,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PodCheck {
    Http,
    Https,
    Tcp,
    /// `vault status`, which succeeds on an unsealed server.
    Status,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_quick_exits_reach_a_start_limit_and_a_back_off_doubles() {
        let seconds = Duration::from_secs;
        let endless = RestartPolicy::endless("", Span::from_secs(5));
        let limited = RestartPolicy { starts: Some(3), within: Some(Span::from_secs(60)), ..endless.clone() };
        assert_eq!(limited.next_delay(&[0, 9].map(seconds), seconds(13)), Some(seconds(5)));
        assert_eq!(limited.next_delay(&[0, 9, 18].map(seconds), seconds(22)), None);
        assert!(limited.next_delay(&[0, 25, 50].map(seconds), seconds(70)).is_some());
        let backing_off = RestartPolicy { max_delay: Some(Span::from_secs(15)), ..endless };
        let delays = [1, 2, 99].map(|starts| backing_off.next_delay(&vec![seconds(0); starts], seconds(1)));
        assert_eq!(delays, [5, 10, 15].map(seconds).map(Some));
    }
}
