//! Decides when a packet in one direction of a link may pass: by the bandwidth, then by the delay and its
//! spread.

use vaultquake_model::Impairment;

/// A direction with limited bandwidth holds this much time's worth of packets, like the buffer of a router.
/// Further packets are dropped.
const BUFFER_NS: u64 = 250_000_000;

/// The decision on one packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PacketDecision {
    /// The packet may pass at this time of the monotonic clock.
    Due(u64),
    Lost,
}

/// One direction of a link. Packets keep their order: a packet with a short delay waits for the one before
/// it.
#[derive(Clone, Debug)]
pub struct Shape {
    impairment: Impairment,
    /// The time at which all accepted packets will have left, given the bandwidth.
    free_at_ns: u64,
    last_due_ns: u64,
}

impl Shape {
    pub fn new(impairment: Impairment) -> Self {
        Self { impairment, free_at_ns: 0, last_due_ns: 0 }
    }

    pub fn impairment(&self) -> &Impairment {
        &self.impairment
    }

    /// Changes the settings. Packets that are already on their way keep their time.
    pub fn change(&mut self, impairment: Impairment) {
        self.impairment = impairment;
    }

    /// `dice` are two random numbers from 0 up to 1 for this packet: one for the loss and one for the spread.
    pub fn fate(&mut self, now_ns: u64, bytes: usize, dice: [f64; 2]) -> PacketDecision {
        if self.impairment.cut.is_some() || dice[0] < self.impairment.loss {
            return PacketDecision::Lost;
        }
        let mut leaves_ns = now_ns;
        if let Some(bytes_per_s) = self.impairment.bytes_per_s {
            let starts_ns = self.free_at_ns.max(now_ns);
            if starts_ns - now_ns > BUFFER_NS {
                return PacketDecision::Lost;
            }
            leaves_ns = starts_ns + (bytes as u64).saturating_mul(1_000_000_000) / bytes_per_s.max(1);
            self.free_at_ns = leaves_ns;
        }
        let nanoseconds = |span: vaultquake_model::Span| span.0.as_nanos() as f64;
        let spread_ns = nanoseconds(self.impairment.spread) * (2.0 * dice[1] - 1.0);
        let delay_ns = (nanoseconds(self.impairment.delay) + spread_ns).max(0.0) as u64;
        self.last_due_ns = self.last_due_ns.max(leaves_ns + delay_ns);
        PacketDecision::Due(self.last_due_ns)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::{Cut, Span};

    const MS: u64 = 1_000_000;

    fn shape(impairment: Impairment) -> Shape {
        Shape::new(impairment)
    }

    #[test]
    fn delay_is_added_and_spread_keeps_the_order() {
        let mut way = shape(Impairment {
            delay: Span::from_ms(50),
            spread: Span::from_ms(20),
            ..Impairment::default()
        });
        assert_eq!(way.fate(0, 100, [0.5, 0.5]), PacketDecision::Due(50 * MS));
        assert_eq!(way.fate(MS, 100, [0.5, 0.75]), PacketDecision::Due(61 * MS));
        // With 2 ms + 30 ms, the packet would overtake the one before it.
        assert_eq!(way.fate(2 * MS, 100, [0.5, 0.0]), PacketDecision::Due(61 * MS));
        assert_eq!(way.fate(100 * MS, 100, [0.5, 0.0]), PacketDecision::Due(130 * MS));
    }

    #[test]
    fn limited_bandwidth_spaces_packets_out_and_drops_those_that_overflow_the_buffer() {
        let mut way = shape(Impairment { bytes_per_s: Some(100_000), ..Impairment::default() });
        let fates: Vec<_> = (0..40).map(|_| way.fate(0, 1000, [0.5; 2])).collect();
        assert_eq!(fates[0], PacketDecision::Due(10 * MS));
        assert_eq!(fates[25], PacketDecision::Due(260 * MS));
        assert_eq!(fates[26], PacketDecision::Lost);
        assert_eq!(way.fate(100 * MS, 1000, [0.5; 2]), PacketDecision::Due(270 * MS));
    }

    #[test]
    fn cut_and_loss_lose() {
        let mut way = shape(Impairment { cut: Some(Cut::BlackHole), ..Impairment::default() });
        assert_eq!(way.fate(0, 100, [0.9; 2]), PacketDecision::Lost);
        let mut way = shape(Impairment { loss: 0.3, ..Impairment::default() });
        assert_eq!(way.fate(0, 100, [0.29, 0.5]), PacketDecision::Lost);
        assert_eq!(way.fate(0, 100, [0.31, 0.5]), PacketDecision::Due(0));
    }
}
