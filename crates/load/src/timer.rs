//! A timer with the kernel's resolution. That of tokio is one millisecond, which would count as latency.

use rustix::time::{
    Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec, timerfd_create, timerfd_settime,
};
use std::io;
use std::os::fd::OwnedFd;
use std::time::{Duration, Instant};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

pub struct Timer(AsyncFd<OwnedFd>);

impl Timer {
    /// Must be called in a runtime.
    pub fn new() -> io::Result<Self> {
        let flags = TimerfdFlags::NONBLOCK | TimerfdFlags::CLOEXEC;
        let timer = timerfd_create(TimerfdClockId::Monotonic, flags)?;
        // SAFETY: the timer owns its file descriptor, which stays open and the same as long as it is
        // registered.
        Ok(Self(unsafe { AsyncFd::register_with_interest(timer, Interest::READABLE) }?))
    }

    /// Lets other tasks run if no time is left.
    pub async fn wait(&self, left: Duration) -> io::Result<()> {
        if left.is_zero() {
            tokio::task::yield_now().await;
            return Ok(());
        }
        let end = Instant::now() + left;
        let it_interval = Timespec { tv_sec: 0, tv_nsec: 0 };
        let it_value = Timespec { tv_sec: left.as_secs() as i64, tv_nsec: left.subsec_nanos().into() };
        timerfd_settime(&self.0, TimerfdTimerFlags::empty(), &Itimerspec { it_interval, it_value })?;
        // The timer is never read, which saves two system calls: setting it clears it too. The clock tells
        // its end from that of a wait that was given up.
        while Instant::now() < end {
            self.0.readable().await?.clear_ready();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn it_waits_as_long_as_asked_also_after_a_wait_that_was_given_up() {
        let timer = Timer::new().unwrap();
        for _ in 0..3 {
            let given_up = tokio::time::timeout(Duration::from_millis(2), timer.wait(Duration::from_secs(9)));
            assert!(given_up.await.is_err());
            let began = Instant::now();
            timer.wait(Duration::from_micros(300)).await.unwrap();
            assert!(began.elapsed() >= Duration::from_micros(300));
            timer.wait(Duration::ZERO).await.unwrap();
        }
    }
}
