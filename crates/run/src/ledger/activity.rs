//! When an application sends requests, and to which mounts. The timeline needs that to aim its faults, and to
//! know what it need not wait for.

use std::collections::BTreeSet;
use std::time::Duration;
use vaultquake_model::{Application, RecordedRequest, Span};

/// What decides when a request is repeated.
#[derive(Clone, Copy, PartialEq)]
pub enum Pace {
    /// The application, which then polls.
    Own,
    /// The TTL of the lease or certificate that it gets, or of the token that the application has just
    /// replaced.
    Ttl,
}

#[derive(Default)]
pub struct Activity {
    starts: usize,
    /// The mounts that served the start of its first process.
    first_mounts: BTreeSet<String>,
    longest_pause_ms: Option<f64>,
    process: ProcessActivity,
}

#[derive(Default)]
struct ProcessActivity {
    first_served_ms: Option<f64>,
    last_sent_ms: Option<f64>,
    last_secret_ms: Option<f64>,
    mounts: BTreeSet<String>,
    has_last_failed: bool,
    has_reached_max_ttl: bool,
}

impl Activity {
    pub fn note_start(&mut self) {
        self.starts += 1;
        self.process = ProcessActivity::default();
    }

    pub fn note_max_ttl(&mut self) {
        self.process.has_reached_max_ttl = true;
    }

    pub fn note(&mut self, request: &RecordedRequest, sent_ms: f64, pace: Pace) {
        let process = &mut self.process;
        process.last_sent_ms = Some(sent_ms);
        process.has_last_failed = request.has_failed();
        if !request.is_served() {
            return;
        }
        let first_ms = *process.first_served_ms.get_or_insert(sent_ms);
        let Some(mount) = request.mount() else { return };
        let is_of_start = sent_ms < first_ms + Application::START_TAKES.as_ms();
        if self.starts == 1 && is_of_start {
            self.first_mounts.insert(mount.to_owned());
        }
        process.mounts.insert(mount.to_owned());
        if let Some(previous_ms) = process.last_secret_ms.replace(sent_ms)
            && pace == Pace::Own
            && !is_of_start
        {
            self.longest_pause_ms = Some(self.longest_pause_ms.unwrap_or(0.0).max(sent_ms - previous_ms));
        }
    }

    pub fn is_served(&self) -> bool {
        self.process.first_served_ms.is_some()
    }

    pub fn has_sent_requests(&self) -> bool {
        self.process.last_sent_ms.is_some()
    }

    pub fn has_caught_up(&self) -> bool {
        self.is_served() && self.first_mounts.is_subset(&self.process.mounts)
    }

    pub fn has_met_failure(&self) -> bool {
        self.process.has_last_failed || self.process.has_reached_max_ttl
    }

    /// An application that has read no secret may hold its token for others, so it is never silent.
    pub fn is_silent_for(&self, time: Span, now_ms: f64) -> bool {
        let ProcessActivity { first_served_ms: Some(first_ms), last_sent_ms: Some(last_ms), .. } =
            self.process
        else {
            return false;
        };
        !self.process.mounts.is_empty()
            && last_ms < first_ms + Application::START_TAKES.as_ms()
            && now_ms > last_ms + time.as_ms()
    }

    pub fn polling_interval(&self) -> Option<Duration> {
        self.longest_pause_ms.map(|ms| Duration::from_secs_f64(ms / 1e3))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(requests: &[(f64, &str)]) -> Activity {
        let mut activity = Activity::default();
        activity.note_start();
        for (sent_s, path) in requests {
            let request = RecordedRequest { path: (*path).into(), status: Some(200), ..Default::default() };
            activity.note(&request, sent_s * 1e3, Pace::Own);
        }
        activity
    }

    #[test]
    fn only_an_application_that_has_read_at_its_start_and_never_since_is_silent() {
        let is_silent =
            |requests, now_s: f64| after(requests).is_silent_for(Span::from_secs(30), now_s * 1e3);
        assert!(is_silent(&[(1.0, "auth/approle/login"), (2.0, "kv/a")], 33.0));
        assert!(!is_silent(&[(1.0, "auth/approle/login"), (2.0, "kv/a")], 31.0));
        assert!(!is_silent(&[(1.0, "auth/approle/login")], 99.0));
        assert!(!is_silent(&[(1.0, "kv/a"), (11.0, "kv/a")], 99.0));
    }

    #[test]
    fn a_login_alone_does_not_catch_up() {
        let mut activity = after(&[(1.0, "kv/a")]);
        activity.note_start();
        let served =
            |path: &str| RecordedRequest { path: path.into(), status: Some(200), ..Default::default() };
        activity.note(&served("auth/approle/login"), 50e3, Pace::Own);
        assert!(!activity.has_caught_up());
        activity.note(&served("kv/a"), 51e3, Pace::Own);
        assert!(activity.has_caught_up());
    }
}
