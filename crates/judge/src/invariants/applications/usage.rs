//! When an application needs the cluster. That decides which invariants apply to it.

use super::life::{Credential, Life, RESOLUTION_MS, Requests};
use std::collections::BTreeMap;
use vaultquake_model::{Application, DependencyKind, HeldKind};

/// Requests that follow each other so closely do one piece of work.
const BURST_MS: f64 = 300.0;
/// So many bursts are a habit, even if all of them fall into the start.
const BURSTS_OF_HABIT: usize = 4;
/// A poller's requests meet a health check only by chance.
const PROBED_SHARE_MIN: f64 = 0.8;

/// What its first process shows.
pub struct Usage<'f> {
    pub kind: DependencyKind,
    /// The usual time between its requests for secrets, if it repeats them.
    pub interval_ms: Option<f64>,
    /// How long it ran after its last request for a secret.
    pub silent_ms: f64,
    /// Whether it reads again, but only after the logins with which it replaces a token that it had kept.
    pub rereads_after_logins: bool,
    /// For each static secret, whether it reads that again.
    pub rereads: BTreeMap<&'f str, bool>,
}

impl<'f> Usage<'f> {
    pub fn of(life: &Life<'f>) -> Self {
        let ms = &life.processes[0].ms;
        let sources = life.sources(ms);
        let first_served = life.requests_in(ms).find(|it| it.request.is_served());
        let first_ms = first_served.map_or(ms.end, |it| it.sent_ms);
        let start_end_ms = first_ms + Application::START_TAKES.as_ms();
        // A request that fails shows the need as well.
        let mut for_secrets: Vec<_> = life
            .requests_in(&(first_ms..ms.end))
            .filter(|it| it.request.mount().is_some() && !sources.contains_key(&*it.request.path))
            .collect();
        let of_start = for_secrets.partition_point(|it| it.sent_ms <= start_end_ms);
        let rereads_after_logins = are_of_logins(life, &for_secrets[of_start..]);
        if rereads_after_logins {
            for_secrets.truncate(of_start);
        }
        let mut by_path = BTreeMap::<_, Vec<&Requests>>::new();
        for sent in for_secrets.iter().filter(|it| it.request.method == "GET") {
            by_path.entry(&*sent.request.path).or_default().push(sent);
        }
        by_path.retain(|_, all| all.iter().any(|it| it.request.is_served()));
        let repeats = |all: &[&Requests]| {
            all.last().is_some_and(|last| last.sent_ms > start_end_ms)
                || pauses(all).count() + 1 >= BURSTS_OF_HABIT
        };
        let is_repeated = repeats(&for_secrets);
        let kind = if life.is_job {
            DependencyKind::Job
        } else if sources.values().any(|all| all[0].issued.kind != HeldKind::Token) {
            DependencyKind::Leases
        } else if for_secrets.is_empty() {
            DependencyKind::Token
        } else if !is_repeated {
            DependencyKind::Start
        } else if follows_probes(life, &for_secrets) {
            DependencyKind::EachRequest
        } else {
            DependencyKind::Polling
        };
        Self {
            kind,
            interval_ms: if is_repeated && !life.is_job { usual_pause_ms(life, &for_secrets) } else { None },
            silent_ms: ms.end - for_secrets.last().map_or(ms.start, |last| last.sent_ms),
            rereads_after_logins,
            rereads: by_path.into_iter().map(|(path, all)| (path, repeats(&all))).collect(),
        }
    }

    /// Whether it renewed the token, or used it for a further piece of work. One read does not count, however
    /// late it comes.
    pub fn keeps(&self, life: &Life, token: &Credential) -> bool {
        let pause_ms = self.interval_ms.unwrap_or_default() / 2.0;
        let mut first_ms = BTreeMap::new();
        let mut served = served_by(life, token).filter(|it| it.request.mount().is_some());
        token.first_upkeep_ms().is_some()
            || served
                .any(|it| it.sent_ms > *first_ms.entry(&it.request.path).or_insert(it.sent_ms) + pause_ms)
    }

    /// Whether it was watched for long enough to say so.
    pub fn is_only_at_start(&self) -> bool {
        self.kind == DependencyKind::Start && self.silent_ms >= Application::IDLE_AFTER_MIN.as_ms()
    }
}

fn served_by<'l, 'f>(
    life: &'l Life<'f>,
    token: &Credential,
) -> impl Iterator<Item = &'l Requests<'f>> + use<'l, 'f> {
    let number = Some(token.issued.number);
    let in_life = life.requests_in(&(token.entry.t_ms - RESOLUTION_MS..token.end_ms));
    in_life.filter(move |it| it.request.token == number && it.request.is_served())
}

/// Spring, for one, reads all secrets again with each new token. That pace is the TTL's, and no polling.
fn are_of_logins(life: &Life, later: &[&Requests]) -> bool {
    let follows_login = |sent: &&Requests| {
        life.credential(sent.request.token).filter(|token| token.is_of_login()).is_some_and(|token| {
            let mut earlier = served_by(life, token).take_while(|it| it.sent_ms < sent.sent_ms);
            token.first_upkeep_ms().is_none_or(|t_ms| sent.sent_ms < t_ms)
                && !earlier.any(|it| it.request.path == sent.request.path)
        })
    };
    !later.is_empty()
        && later.iter().all(follows_login)
        && life.credentials.iter().any(|held| held.is_of_login() && held.first_upkeep_ms().is_some())
}

pub fn logs_in_for_each_request(life: &Life) -> bool {
    let served = || life.requests.iter().filter(|it| it.request.is_during_probe && it.request.is_served());
    2 * served().filter(|it| it.request.is_login()).count()
        > served().filter(|it| it.request.mount().is_some()).count()
}

fn pauses<'r>(all: &'r [&Requests]) -> impl Iterator<Item = std::ops::Range<f64>> + 'r {
    all.windows(2).map(|pair| pair[0].sent_ms..pair[1].sent_ms).filter(|ms| ms.end - ms.start > BURST_MS)
}

/// Outages count only if no pause is without one.
fn usual_pause_ms(life: &Life, all: &[&Requests]) -> Option<f64> {
    let (calm, disturbed): (Vec<_>, Vec<_>) =
        pauses(all).partition(|ms| life.outages_in(ms.clone()).next().is_none());
    let pauses = if calm.is_empty() { disturbed } else { calm };
    Application::usual_pause_ms(pauses.iter().map(|ms| ms.end - ms.start))
}

/// A poller whose health check waits for a hanging request would seem to follow it during an outage.
fn follows_probes(life: &Life, all: &[&Requests]) -> bool {
    let calm: Vec<_> = all.iter().skip(1).filter(|it| !life.is_in_outage(it.sent_ms)).collect();
    let probed = calm.iter().filter(|it| it.request.is_during_probe).count();
    probed > 1 && probed as f64 >= PROBED_SHARE_MIN * calm.len() as f64
}
