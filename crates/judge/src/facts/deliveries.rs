//! What the clients that ran for the whole scenario delivered, against the acknowledged writes of their
//! secrets.

use super::pod_starts::PodStart;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{ClientSeen, Entry, Event, Repetition, RunningClient};

#[derive(Default)]
pub struct Deliveries<'a> {
    pub client: &'a str,
    writes: Vec<Written>,
    delivered: Vec<Delivered<'a>>,
    /// How many different tokens it had.
    pub tokens: u32,
    /// The entry, how it ended, and its last errors.
    pub exit: Option<(&'a Entry, &'a str, &'a str)>,
    /// `None` if the run ended before the last look.
    pub end: Option<LastLook<'a>>,
    /// Why there was no last look, if the run knows it.
    pub unwatched: Option<&'a str>,
    pub pods: Vec<PodStart<'a>>,
    pub is_restarted: bool,
    /// The entry, and the path that a trial refused.
    pub repeats: Option<(&'a Entry, &'a str, Repetition)>,
}

struct Written {
    value: u32,
    sent_ms: f64,
    acknowledged_ms: f64,
}

struct Delivered<'a> {
    value: u32,
    previous_ms: f64,
    entry: &'a Entry,
}

pub struct LastLook<'a> {
    pub entry: &'a Entry,
    pub awaited_ms: f64,
    pub token_valid: Option<bool>,
    pub errors: &'a str,
}

/// One for each client of the scenario, also if nothing was seen of it.
pub fn deliveries(run: &SavedRun) -> Vec<Deliveries<'_>> {
    let clients = &run.info.scenario.deployment.client_path.clients;
    clients.iter().map(|client| Deliveries::from_journal(client, &run.journal)).collect()
}

impl<'a> Deliveries<'a> {
    fn from_journal(client: &'a RunningClient, journal: &'a [Entry]) -> Self {
        let is_restarted = client.setup.restart;
        let client = client.id.as_str();
        let mut it = Self { client, is_restarted, ..Self::default() };
        for entry in journal {
            let seen = match &entry.event {
                Event::Client { client: id, seen } if id == client => seen,
                _ => continue,
            };
            match *seen {
                ClientSeen::Written { value, sent_ms } => {
                    it.writes.push(Written { value, sent_ms, acknowledged_ms: entry.t_ms });
                }
                ClientSeen::Delivered { value, previous_ms } => {
                    it.delivered.push(Delivered { value, previous_ms, entry })
                }
                ClientSeen::NewToken => it.tokens += 1,
                ClientSeen::Exited { ref how, ref errors } => it.exit = Some((entry, how, errors)),
                ClientSeen::Watched { awaited_ms, token_valid, ref errors } => {
                    it.end = Some(LastLook { entry, awaited_ms, token_valid, errors });
                }
                ClientSeen::Repeats { ref refused, repetition } => {
                    it.repeats = Some((entry, refused, repetition))
                }
                ClientSeen::Unwatched { ref reason } => it.unwatched = Some(reason),
                ClientSeen::Pod { pod, ref step } => PodStart::add(&mut it.pods, pod, step, entry),
            }
        }
        it
    }

    pub fn count(&self) -> u64 {
        self.delivered.len() as u64
    }

    pub fn last(&self) -> Option<&'a Entry> {
        self.delivered.last().map(|delivered| delivered.entry)
    }

    /// When the first write of the last wait was acknowledged, and whether the client ended with that value
    /// or a newer one.
    pub fn last_wait(&self) -> Option<(f64, bool)> {
        let awaited_ms = self.end.as_ref()?.awaited_ms;
        let write = self.writes.iter().find(|write| write.sent_ms >= awaited_ms)?;
        Some((write.acknowledged_ms, self.delivered.last().is_some_and(|last| last.value >= write.value)))
    }

    /// Whether it ran to the end and then had a current value.
    pub fn is_back(&self) -> bool {
        self.exit.is_none() && self.last_wait().is_some_and(|(_, is_delivered)| is_delivered)
    }

    /// The least and the most that the longest staleness can have been, among those that lasted until
    /// `from_ms` or later. A value is stale from the acknowledgement of the first newer one until the client
    /// replaces it.
    pub fn staleness_ms(&self, from_ms: f64) -> Option<[f64; 2]> {
        let end_ms = self.end.as_ref()?.entry.t_ms;
        let replaced = self.delivered.iter().skip(1).map(|next| [next.previous_ms, next.entry.t_ms]);
        let held =
            self.delivered.iter().zip(replaced.chain([[end_ms; 2]])).filter(|(_, until)| until[1] >= from_ms);
        let stale = held.map(|(delivered, until)| {
            let newer = self.writes.get(self.writes.partition_point(|write| write.value <= delivered.value));
            until.map(|until_ms| newer.map_or(0.0, |newer| (until_ms - newer.acknowledged_ms).max(0.0)))
        });
        stale.reduce(|a, b| [a[0].max(b[0]), a[1].max(b[1])])
    }

    /// The longest time without a new value. Unlike staleness, it includes the time in which nothing could be
    /// written.
    pub fn longest_gap_ms(&self) -> f64 {
        self.delivered.windows(2).map(|pair| pair[1].entry.t_ms - pair[0].entry.t_ms).fold(0.0, f64::max)
    }
}
