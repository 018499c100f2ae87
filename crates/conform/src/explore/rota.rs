//! The order of the sequences. Each lap visits every area, a large one in parts.

use crate::explore::cluster::Topology::{OneNode, TwoNodes};
use crate::explore::generator::Repertoire;
use crate::explore::sequence::{Part, Theme};
use rand::SeedableRng;
use rand::rngs::ChaCha12Rng;
use rand::seq::SliceRandom;

const OPERATIONS_PER_PART: usize = 50;
const LAPS: usize = 8;

#[derive(Clone, Copy)]
pub struct Turn {
    pub server: usize,
    pub area: usize,
    pub theme: Theme,
    /// Whether both servers then get the same requests.
    pub is_compared: bool,
}

/// `repertoires` are those of one server, or those of two and what they have in common.
pub fn rota(repertoires: &[&[Repertoire]], seed: u64) -> Vec<Turn> {
    const SHARED: usize = 2;
    let mut visits = Vec::new();
    for (source, repertoires) in repertoires.iter().enumerate() {
        for (area, repertoire) in repertoires.iter().enumerate() {
            let of = repertoire.size().div_ceil(OPERATIONS_PER_PART);
            visits.extend((0..of).map(|index| (source, area, Part { index, of })));
        }
    }
    visits.shuffle(&mut ChaCha12Rng::seed_from_u64(seed));
    // Whoever names two servers wants their differences first.
    visits.sort_by_key(|(source, ..)| *source != SHARED);
    let mut turns = Vec::new();
    for lap in 0..LAPS {
        for (index, &(source, area, part)) in visits.iter().enumerate() {
            let is_compared = source == SHARED;
            let (server, theme) = match (is_compared, lap) {
                (true, 0) => (index % 2, Theme::Sweep(part)),
                (true, _) => (index % 2, Theme::Plain),
                (false, _) => (source, theme(lap, index, part)),
            };
            turns.push(Turn { server, area, theme, is_compared });
        }
    }
    turns
}

/// The first five laps give every area the four themes that find most, and one of the others. Neighbours get
/// different themes, so that one cluster works while another waits.
fn theme(lap: usize, index: usize, part: Part) -> Theme {
    use Theme::{Absence, LifeCycle, Move, Namespace, Race, Restart, Restore, Sweep};
    let other = |turn: usize| [Restore, Move, Absence, Restart][(index + turn) % 4];
    match lap {
        0 | 1 => [Sweep(part), LifeCycle(part)][(lap + index) % 2],
        2..=4 => [Race([OneNode, TwoNodes][index % 2]), Namespace, other(0)][(lap + index) % 3],
        5 => Race([TwoNodes, OneNode][index % 2]),
        _ => other(lap),
    }
}
