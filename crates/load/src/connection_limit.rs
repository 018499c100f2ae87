//! Bounds the connections of one load with a fixed rate to one node. Each request in flight needs one.
//!
//! * **A node that is silent** gets [`UNANSWERED_MAX`] requests, and then only trials. These notice when it
//!   is back, even if the earlier connections are dead. Any response lets the waiting requests go.
//! * **A node that responds** gets as many requests at once as are due in a second, or [`IN_FLIGHT_MIN`].
//!
//! The newest request goes first. The oldest would break its connection a moment later, at its deadline.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::time::Instant;
use tokio::sync::oneshot;
use vaultquake_model::{CutOff, ErrorKind};

const UNANSWERED_MAX: usize = 32;
const IN_FLIGHT_MIN: usize = 256;

pub struct ConnectionLimit {
    in_flight_max: usize,
    state: Mutex<LimitState>,
}

struct LimitState {
    in_flight: usize,
    /// The requests since the last response, and when the first and the last of them were sent.
    unanswered: usize,
    first_sent: Instant,
    last_sent: Instant,
    waiting: VecDeque<oneshot::Sender<()>>,
}

impl LimitState {
    fn send(&mut self, now: Instant) {
        if self.unanswered == 0 {
            self.first_sent = now;
        }
        self.in_flight += 1;
        self.unanswered += 1;
        self.last_sent = now;
    }

    fn is_trial_due(&self, now: Instant) -> bool {
        now - self.last_sent >= CutOff::trial_gap(now - self.first_sent)
    }
}

impl ConnectionLimit {
    pub fn new(rate: f64) -> Self {
        let now = Instant::now();
        let state = LimitState {
            in_flight: 0,
            unanswered: 0,
            first_sent: now,
            last_sent: now,
            waiting: VecDeque::new(),
        };
        Self { in_flight_max: (rate as usize).max(IN_FLIGHT_MIN), state: Mutex::new(state) }
    }

    /// Waits until the request may be sent. After `Ok`, [`Self::leave`] must be called.
    pub async fn enter(&self, deadline: Instant) -> Result<(), CutOff> {
        let Some((cut_off, mut turn)) = self.enter_or_queue(Instant::now()) else { return Ok(()) };
        if tokio::time::timeout_at(deadline.into(), &mut turn).await.is_ok() {
            return Ok(());
        }
        // The turn may have come in the last moment.
        turn.close();
        turn.try_recv().map_err(|_| cut_off)
    }

    fn enter_or_queue(&self, now: Instant) -> Option<(CutOff, oneshot::Receiver<()>)> {
        let mut state = self.state.lock().unwrap();
        let is_silent = state.unanswered >= UNANSWERED_MAX;
        if state.in_flight < self.in_flight_max && (!is_silent || state.is_trial_due(now)) {
            state.send(now);
            return None;
        }
        while state.waiting.front().is_some_and(oneshot::Sender::is_closed) {
            state.waiting.pop_front();
        }
        let (sender, turn) = oneshot::channel();
        state.waiting.push_back(sender);
        let is_full = state.in_flight >= self.in_flight_max;
        Some((if is_full { CutOff::AllInUse } else { CutOff::NodeSilent }, turn))
    }

    /// `error` is how the request ended. Whatever is no timeout ends a silence.
    pub fn leave(&self, error: Option<ErrorKind>) {
        let mut state = self.state.lock().unwrap();
        state.in_flight -= 1;
        if !matches!(error, Some(ErrorKind::Timeout | ErrorKind::ConnectTimeout)) {
            state.unanswered = 0;
        }
        while state.in_flight < self.in_flight_max
            && state.unanswered < UNANSWERED_MAX
            && let Some(newest) = state.waiting.pop_back()
        {
            if newest.send(()).is_ok() {
                state.send(Instant::now());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn a_silent_node_gets_few_of_the_requests_of_a_minute() {
        let limit = ConnectionLimit::new(1_000.0);
        let zero = Instant::now();
        let sent: Vec<u64> = (0..60_000)
            .filter(|ms| limit.enter_or_queue(zero + Duration::from_millis(*ms)).is_none())
            .collect();
        assert!((150..250).contains(&sent.len()), "{}", sent.len());
        let gaps = sent.windows(2).map(|pair| (pair[0], pair[1] - pair[0]));
        assert!(gaps.into_iter().all(|(at_ms, gap_ms)| gap_ms <= (at_ms / 45).max(101)));
    }

    #[tokio::test]
    async fn a_response_lets_the_newest_requests_go_and_a_timeout_none() {
        let limit = ConnectionLimit::new(1.0);
        let now = Instant::now();
        let queued = (0..3 * UNANSWERED_MAX).filter_map(|_| limit.enter_or_queue(now));
        let mut turns: Vec<_> = queued.map(|(_, turn)| turn).collect();
        limit.leave(Some(ErrorKind::Timeout));
        assert!(turns.iter_mut().all(|turn| turn.try_recv().is_err()));
        limit.leave(None);
        let went: Vec<bool> = turns.iter_mut().map(|turn| turn.try_recv().is_ok()).collect();
        assert_eq!(went, [[false; UNANSWERED_MAX], [true; UNANSWERED_MAX]].concat());
    }

    #[tokio::test]
    async fn a_slow_node_is_distinguished_from_a_silent_one() {
        let limit = ConnectionLimit::new(1.0);
        let now = Instant::now();
        let first_queued = (0..).find_map(|_| limit.enter_or_queue(now));
        assert_eq!(first_queued.map(|(why, _)| why), Some(CutOff::NodeSilent));
        while limit.state.lock().unwrap().in_flight < IN_FLIGHT_MIN {
            limit.leave(None);
            assert!((0..2).all(|_| limit.enter_or_queue(Instant::now()).is_none()));
        }
        assert_eq!(limit.enter(now).await, Err(CutOff::AllInUse));
    }
}
