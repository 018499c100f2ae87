//! Decides when requests are due, and when the stages of a ramp begin.

use super::pause::Pause;
use super::remote::Shares;
use super::{Lane, LoadEngine, threads_at};
use crate::ramp::Next;
use crate::schedule::{Due, Schedule};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use tokio::runtime::Handle;
use tokio::sync::{oneshot, watch};
use vaultquake_model::{Event, Rate};

/// The pause after a rate that was too high. Otherwise its backlog would spoil the next stage, and the knee
/// would seem lower than it is. It is longer than the deadline of a request.
const REST: Duration = Duration::from_secs(15);
/// The stages of the closer look decide the knee, so they last this many times as long. A single stall then
/// counts less.
const STRETCH: u32 = 2;

/// The longest time that a ramp can take, if its stages are planned to take `planned`.
pub fn longest_ramp(planned: Duration) -> Duration {
    planned * STRETCH + REST
}

pub(super) struct Ticker {
    pub engine: Arc<LoadEngine>,
    pub stopped: oneshot::Receiver<()>,
    /// The threads that send requests in turn. The first is that of the ticker.
    pub senders: Vec<Handle>,
    pub ramp: watch::Sender<bool>,
    pub shares: Shares,
}

impl Ticker {
    pub async fn run(mut self, mut lanes: Vec<(Arc<Lane>, Schedule)>) {
        let mut pause = Pause::new().expect("a timer can be created");
        let mut turn = 0;
        let began = Instant::now();
        let mut heads: Vec<Option<Due>> = lanes.iter_mut().map(|(_, schedule)| schedule.next()).collect();
        let mut stages = vec![0; lanes.len()];
        let mut resting = vec![false; lanes.len()];
        let mut ramping = lanes.iter().filter(|(lane, _)| lane.meter.is_some()).count();
        let ramps = ramping > 0;
        for ((lane, _), head) in lanes.iter().zip(&heads) {
            if let Some((meter, due)) = lane.meter.as_ref().zip(*head) {
                meter.begin(due.rate);
            }
            self.shares.set_rate(lane, head.map(|due| due.rate));
        }
        while let Some((index, due)) = earliest(&heads) {
            let due_at = began + due.at;
            tokio::select! {
                biased;
                _ = &mut self.stopped => return,
                waited = pause.until(due_at) => {
                    waited.expect("a timer can be set");
                }
            }
            let (lane, schedule) = &mut lanes[index];
            if due.stage != stages[index] {
                let has_rested = std::mem::take(&mut resting[index]);
                // Before the first stage there was only the lead-in.
                let measured = if due.stage > 1 && !has_rested { lane.meter.as_ref() } else { None };
                match measured.map_or(Next::AsPlanned, |meter| meter.close(self.engine.in_flight())) {
                    Next::AsPlanned => self.begin_stage(lane, due.rate),
                    Next::Closely(rates) => {
                        let reason = "the server rests before the ramp looks more closely".to_owned();
                        self.engine.journal.write(Event::RampEnded { load: lane.index, reason });
                        self.shares.set_rate(lane, None);
                        schedule.go_on_with(&rates);
                        schedule.stretch(STRETCH);
                        schedule.rest(REST);
                        heads[index] = schedule.next();
                        resting[index] = true;
                        continue;
                    }
                    Next::End(reason) => {
                        self.engine.journal.write(Event::RampEnded { load: lane.index, reason });
                        heads[index] = None;
                    }
                }
                stages[index] = due.stage;
            }
            if heads[index].is_some() {
                self.engine.in_flight.fetch_add(1, Ordering::Relaxed);
                // A ramp needs its further threads only at its high rates.
                let rate = heads.iter().flatten().map(|due| due.rate.0).sum();
                turn = (turn + 1) % threads_at(rate, self.senders.len());
                self.senders[turn].spawn(self.engine.clone().perform(lane.clone(), due_at, due.draw));
                heads[index] = schedule.next();
            }
            if heads[index].is_none() && lane.meter.is_some() {
                ramping -= 1;
                self.shares.set_rate(lane, None);
            }
            if ramps && ramping == 0 {
                self.ramp.send_replace(true);
            }
        }
    }

    fn begin_stage(&self, lane: &Lane, rate: Rate) {
        let Some(meter) = &lane.meter else { return };
        meter.begin(rate);
        self.shares.set_rate(lane, Some(rate));
        self.engine.journal.write(Event::Stage { load: lane.index, rate: rate.0 });
    }
}

fn earliest(heads: &[Option<Due>]) -> Option<(usize, Due)> {
    let due = heads.iter().enumerate().filter_map(|(index, due)| due.map(|due| (index, due)));
    due.min_by_key(|(_, due)| due.at)
}
