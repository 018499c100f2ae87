//! Limits the bandwidth of one direction of a link, which all its connections share.

use std::sync::Mutex;
use std::time::Duration;
use tokio::time::Instant;

/// One turn sends as much as the bandwidth allows in this time, which is about the resolution of the timer.
const TURN: Duration = Duration::from_millis(2);
/// One packet's worth of bytes, which every turn may send.
const TURN_BYTES_MIN: usize = 1460;
/// How much unused time may be made up for. Without it, every late timer would reduce the bandwidth further.
const CATCH_UP: Duration = Duration::from_millis(5);

#[derive(Debug)]
pub struct Pacer {
    free_at: Mutex<Instant>,
}

impl Pacer {
    pub fn new() -> Self {
        Self { free_at: Mutex::new(Instant::now()) }
    }

    /// The number of bytes that may be sent now, or the time at which to try again.
    pub fn turn(&self, now: Instant, bytes_per_s: u64) -> Result<usize, Instant> {
        let free_at = *self.free_at.lock().unwrap();
        if free_at > now {
            return Err(free_at);
        }
        Ok(((bytes_per_s as f64 * TURN.as_secs_f64()) as usize).max(TURN_BYTES_MIN))
    }

    pub fn spend(&self, now: Instant, bytes: usize, bytes_per_s: u64) {
        let mut free_at = self.free_at.lock().unwrap();
        let from = now.checked_sub(CATCH_UP).map_or(*free_at, |earliest| earliest.max(*free_at));
        *free_at = from + Duration::from_secs_f64(bytes as f64 / bytes_per_s.max(1) as f64);
    }

    /// To be called when the bandwidth changes, so that what was sent before no longer delays anything.
    pub fn forget(&self) {
        *self.free_at.lock().unwrap() = Instant::now();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bandwidth_is_right_although_every_timer_is_late() {
        let pacer = Pacer::new();
        let rate = 1_000_000;
        let began = Instant::now();
        let mut now = began;
        let mut passed = 0;
        while now < began + Duration::from_secs(1) {
            match pacer.turn(now, rate) {
                Ok(bytes) => {
                    pacer.spend(now, bytes, rate);
                    passed += bytes;
                }
                Err(at) => now = at + Duration::from_millis(1),
            }
        }
        assert!((990_000..1_010_000).contains(&passed), "{passed}");
    }

    #[test]
    fn an_idle_link_saves_up_almost_no_bandwidth() {
        let pacer = Pacer::new();
        let later = Instant::now() + Duration::from_secs(60);
        let mut passed = 0;
        while let Ok(bytes) = pacer.turn(later, 1_000_000) {
            pacer.spend(later, bytes, 1_000_000);
            passed += bytes;
        }
        assert!(passed <= 9_000, "{passed}");
    }
}
