//! The wait between two requests. A thread sleeps through a short one, and reads its responses only after
//! several.

use crate::timer::Timer;
use std::io;
use std::task::Poll;
use std::time::Instant;
use vaultquake_client::arrival::{UNREAD_MAX, may_read_late};

/// Reading more responses at once would delay the next request of a fast load.
const REQUESTS_PER_READ: u8 = 4;

pub struct Pause {
    timer: Timer,
    read_at: Instant,
    sent_since: u8,
}

impl Pause {
    /// Must be called in a runtime that does nothing but send requests.
    pub fn new() -> io::Result<Self> {
        Ok(Self { timer: Timer::new()?, read_at: Instant::now(), sent_since: 0 })
    }

    pub async fn until(&mut self, end: Instant) -> io::Result<()> {
        let left = || end.saturating_duration_since(Instant::now());
        if left() < UNREAD_MAX && may_read_late() {
            self.sent_since += 1;
            if self.sent_since == REQUESTS_PER_READ || end > self.read_at + UNREAD_MAX {
                tokio::task::yield_now().await;
                self.read_at = Instant::now();
                self.sent_since = 0;
            } else {
                yield_without_reading().await;
            }
            // The request that was just sent may have begun a handshake.
            if may_read_late() {
                std::thread::sleep(left());
                return Ok(());
            }
        }
        self.timer.wait(left()).await?;
        self.read_at = Instant::now();
        self.sent_since = 0;
        Ok(())
    }
}

/// Lets the tasks run that are ready. `yield_now` would also ask the kernel about all sockets.
async fn yield_without_reading() {
    let mut has_yielded = false;
    let once = std::future::poll_fn(|context| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    });
    once.await;
}
