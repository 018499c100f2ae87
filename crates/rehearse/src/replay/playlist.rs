//! The requests of audit logs as load for a copy: each with its client's token, and with the times at which
//! it came.
//!
//! Only requests that succeed on the undisturbed copy are kept, so every error during the run is the
//! cluster's. Each is tried first. Writes are tried twice, because a load repeats them.

use super::audit_replay::{self, Logged, Sender};
use super::busiest_time::busiest;
use super::client_identity::{ANONYMOUS, Client, all_clients, make_tokens};
use super::compared_server::{Server, for_each};
use super::engine_requests::Objects;
use super::logins::Logins;
use super::policy_requests::Rules;
use super::progress::Counter;
use super::read_access_config::Survey;
use super::request::{Operation, Request};
use super::request_order::{Phase, is_never_sent, place};
use super::response::Outcome;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;
use vaultquake_auditlog::{self as auditlog, ARRIVALS_MAX, Arrival, Traffic};
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::LogFate;
use vaultquake_model::{Omission, TrafficShare, Workload};
use vaultquake_run::snapshot_copy::{Playlist, Reach, Track};

/// One distinct request of the logs.
struct Candidate {
    /// Its index in the traffic.
    number: usize,
    times: u64,
    request: Request,
    /// Without the values that are made up.
    fallback: Option<Request>,
    client: usize,
}

/// The server must allow `sys/raw`. Overwrites passwords, trusted keys and secrets, so it must be a copy.
pub async fn prepare_playlist(
    server: &Server,
    files: &[PathBuf],
    reach: Reach,
    progress: &dyn Progress,
) -> Result<Playlist> {
    let mut survey = Survey::take(server).await?;
    let objects = Objects::find(server, &mut survey).await;
    let known = audit_replay::hashes(server, &survey, &objects).await;
    let (mut traffic, all) = audit_replay::read(auditlog::read_timed, files, known, progress).await?;
    let arrivals = busiest(&all, reach);
    let mut share = share_of(&traffic, &all, arrivals)?;
    let numbers = narrow(&mut traffic, arrivals, &mut share);

    let mut clients = all_clients(&Survey::default());
    let (logged, assigned) = audit_replay::assign(traffic, &survey, &mut clients);
    for (fate, times) in assigned.fates {
        leave_out(&mut share, omission(fate), times);
    }
    make_tokens(server, &survey, &mut clients, &|| ()).await;
    let roles: BTreeSet<&String> = logged.iter().filter_map(Logged::role).collect();
    survey.roles.retain(|path, _| roles.contains(path));
    let logins = Logins::prepare(server, &mut survey).await?;
    let rules = Rules::new(&survey, &survey, &objects);
    let mut candidates = Vec::new();
    for logged in &logged {
        match candidate(logged, &clients, &rules, &logins) {
            Ok(candidate) => candidates.push(candidate),
            Err(error) => leave_out(&mut share, error, logged.request.times),
        }
    }
    let (writes, mut reads): (Vec<_>, Vec<_>) =
        candidates.into_iter().partition(|it| it.request.operation.writes());
    // Reads come after the writes, which may create what they read.
    reads.extend(try_all(server, writes, &clients, &mut share, "try the log's writes", progress).await);
    let kept = try_all(server, reads, &clients, &mut share, "try the log's requests", progress).await;
    share.clients =
        kept.iter().map(|it| it.client).filter(|it| *it != ANONYMOUS).collect::<BTreeSet<_>>().len() as u64;
    // The gap between two rounds is an average one.
    let period = Duration::from_secs_f64(share.considered_s * (1.0 + 1.0 / arrivals.len() as f64));
    let tracks = tracks(&kept, &numbers, arrivals, &clients);
    Ok(Playlist { tracks, period: period.max(Duration::from_secs(1)), share, logins: Box::new(logins) })
}

impl Logged {
    fn role(&self) -> Option<&String> {
        match &self.sender {
            Sender::Role(path) => Some(path),
            Sender::Client(_) => None,
        }
    }
}

fn share_of(traffic: &Traffic, all: &[Arrival], played: &[Arrival]) -> Result<TrafficShare> {
    let (first, last) = played.first().zip(played.last()).ok_or("no request of the log has a time")?;
    Ok(TrafficShare {
        requests: traffic.total,
        span_s: traffic.span().as_secs_f64(),
        considered: played.len() as u64,
        considered_s: (last.at - first.at).as_secs_f64(),
        begins_s: first.at.as_secs_f64(),
        cut_at: if all.len() == ARRIVALS_MAX { ARRIVALS_MAX as u64 } else { 0 },
        damaged_lines: traffic.damaged_lines,
        ..TrafficShare::default()
    })
}

/// Keeps the requests that arrive and did not fail, with the number of their arrivals. Returns their former
/// indices.
fn narrow(traffic: &mut Traffic, arrivals: &[Arrival], share: &mut TrafficShare) -> Vec<usize> {
    traffic.over_limit = 0;
    traffic.requests.iter_mut().for_each(|request| request.times = 0);
    for arrival in arrivals {
        match arrival.request.map(|index| &mut traffic.requests[index as usize]) {
            None => traffic.over_limit += 1,
            Some(request)
                if matches!(
                    request.outcome,
                    auditlog::LoggedOutcome::Denied | auditlog::LoggedOutcome::Failed
                ) =>
            {
                leave_out(share, Omission::FailedInLog, 1);
            }
            Some(request) => request.times += 1,
        }
    }
    let numbers = (0..traffic.requests.len()).filter(|&index| traffic.requests[index].times > 0).collect();
    traffic.requests.retain(|request| request.times > 0);
    numbers
}

fn leave_out(share: &mut TrafficShare, reason: Omission, times: u64) {
    *share.left_out.entry(reason).or_default() += times;
}

fn omission(fate: LogFate) -> Omission {
    match fate {
        LogFate::NoCredential => Omission::NoCredential,
        LogFate::UnknownClient => Omission::NoClient,
        _ => Omission::Unsupported,
    }
}

fn candidate(
    logged: &Logged,
    clients: &[Client],
    rules: &Rules,
    logins: &Logins,
) -> Result<Candidate, Omission> {
    let number = logged.number;
    let times = logged.request.times;
    let client = match &logged.sender {
        Sender::Client(client) => *client,
        Sender::Role(path) => {
            let login = logins.of_role.get(path).and_then(|logins| logins.first());
            let request = login.cloned().ok_or(Omission::NoCredential)?;
            return Ok(Candidate { number, times, request, fallback: None, client: ANONYMOUS });
        }
    };
    if client != ANONYMOUS && clients[client].token.is_none() {
        return Err(Omission::NoClient);
    }
    let sent = audit_replay::to_send(&logged.request, &clients[client], rules);
    let (request, fallback) = sent.filter(|(it, _)| it.before.is_none()).ok_or(Omission::Unsupported)?;
    let is_use = matches!(place(&request, rules.old, rules.objects).0, Phase::Reads | Phase::Writes)
        || request.operation == Operation::Update && request.path.ends_with("/secret-id");
    // The trial follows the redirect to a cleaned path, and the load would not.
    if request.path.contains("//") || request.path.split('/').any(|part| matches!(part, "." | "..")) {
        return Err(Omission::Unsupported);
    }
    if !is_use || is_never_sent(&request, rules.old) {
        return Err(Omission::Disruptive);
    }
    Ok(Candidate { number, times, request: repeatable(request), fallback: fallback.map(repeatable), client })
}

fn repeatable(mut request: Request) -> Request {
    // The version of a check-and-set fits only once.
    if let Some(options) = request.body.get_mut("options").and_then(Value::as_object_mut) {
        options.remove("cas");
    }
    // An increment would shorten the life of the token that all requests of the client share.
    if request.path.ends_with("auth/token/renew-self") {
        request.body = Value::Null;
    }
    request
}

/// Returns those that succeed.
async fn try_all(
    server: &Server,
    candidates: Vec<Candidate>,
    clients: &[Client],
    share: &mut TrafficShare,
    step: &str,
    progress: &dyn Progress,
) -> Vec<Candidate> {
    let counter = Counter::new(step, candidates.len(), progress);
    let tried = for_each(candidates, async |mut candidate| {
        let token = clients[candidate.client].token.as_deref();
        let mut outcome = server.send(&candidate.request, token).await.map(|response| response.outcome());
        if let Some(fallback) = candidate.fallback.take()
            && outcome != Some(Outcome::Success)
        {
            outcome = server.send(&fallback, token).await.map(|response| response.outcome());
            candidate.request = fallback;
        }
        counter.add(1);
        (candidate, outcome)
    });
    let mut kept = Vec::new();
    for (candidate, outcome) in tried.await {
        let times = candidate.times;
        match outcome {
            Some(Outcome::Success) => kept.push(candidate),
            Some(Outcome::Absent | Outcome::Unsupported) => leave_out(share, Omission::NotFound, times),
            Some(Outcome::Denied) => leave_out(share, Omission::Denied, times),
            Some(Outcome::Error) | None => leave_out(share, Omission::FailsOnCopy, times),
        }
    }
    kept
}

/// `numbers` has the index that the arrivals use for each request of the narrowed traffic.
fn tracks(
    kept: &[Candidate],
    numbers: &[usize],
    arrivals: &[Arrival],
    clients: &[Client],
) -> BTreeMap<Workload, Track> {
    let mut tracks = BTreeMap::<Workload, Track>::new();
    let mut positions = BTreeMap::new();
    for Candidate { number, request, client, .. } in kept {
        let workload = match request.operation {
            Operation::Login => Workload::RequestLogin,
            operation if operation.writes() => Workload::RequestWrite,
            _ => Workload::RequestRead,
        };
        let requests = &mut tracks.entry(workload).or_default().requests;
        positions.insert(numbers[*number] as u32, (workload, requests.len() as u32));
        requests.push(request.prepared(clients[*client].token.as_deref()));
    }
    for arrival in arrivals {
        if let Some((workload, position)) = arrival.request.and_then(|index| positions.get(&index)) {
            tracks.entry(*workload).or_default().arrivals.push((arrival.at - arrivals[0].at, *position));
        }
    }
    tracks
}
