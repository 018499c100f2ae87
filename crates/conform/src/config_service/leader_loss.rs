//! The leader is killed while clients write and read through the service. This happens once, and all cases
//! check the same record.

use super::add_alone;
use super::concurrent_clients::{Fate, Found, KeyState, Read, Traffic, Write, first, found_in, numbered};
use super::service_client::{Service, found, value};
use crate::predicates::integer_in;
use crate::redis::{RedisSession, RedisWatch};
use crate::service_under_test::ServiceUnderTest;
use crate::{CaseError, Cases, Checked, Response};
use reqwest::Method;
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const SERVICE: &str = "loss-service";
const BEFORE: Duration = Duration::from_secs(2);
const AFTER: Duration = Duration::from_secs(3);
const WRITES_EVERY: Duration = Duration::from_millis(30);
const READS_EVERY: Duration = Duration::from_millis(10);
const STATUS_EVERY: Duration = Duration::from_millis(50);
const READERS: usize = 2;
/// If the cluster does not accept writes again by then, the cases cannot be judged.
const WRITTEN_AGAIN_WITHIN: Duration = Duration::from_secs(60);
/// The record needs at least this many acknowledged writes before and after the kill.
const AT_LEAST: usize = 10;

pub fn register(cases: &mut Cases) {
    let meaning =
        "when the leader is killed, no read that begins after an acknowledged write returns an older value";
    add_alone(cases, "config-service/leader-lost/no-old-value", meaning, |service| async move {
        let lost = seen(&service).await?;
        lost.lacks("/old")?.that("/reads", "is at least 100", integer_in(100..))?;
        Ok(())
    });
    let meaning =
        "when the leader is killed, reads return only values that were written in full and not refused";
    add_alone(cases, "config-service/leader-lost/nothing-half-written", meaning, |service| async move {
        seen(&service).await?.lacks("/from_nowhere")?;
        Ok(())
    });
    let meaning =
        "after a leader kill, each configuration has its last acknowledged value or that of a later write";
    add_alone(cases, "config-service/leader-lost/acknowledged-stays", meaning, |service| async move {
        let lost = seen(&service).await?;
        lost.has("/keys", 3)?.lacks("/lost")?;
        Ok(())
    });
    let meaning = "without a leader, a write that fails returns the documented error";
    add_alone(cases, "config-service/leader-lost/refused-as-documented", meaning, |service| async move {
        seen(&service).await?.lacks("/other_failures")?;
        Ok(())
    });
    let meaning = "no encrypted value is sent to Redis while the cluster loses and replaces its leader";
    add_alone(cases, "config-service/leader-lost/encrypted-never-in-redis", meaning, |service| async move {
        let lost = seen(&service).await?;
        lost.has("/sent_secret", false)?.has("/holds_secret", false)?.has("/sent_plain", true)?;
        Ok(())
    });
    let meaning = "the status shows vault_enabled=false without a leader, and true before and afterwards";
    add_alone(cases, "config-service/leader-lost/status-tells", meaning, |service| async move {
        let lost = seen(&service).await?;
        lost.has("/enabled_before", true)?
            .has("/disabled_while_lost", true)?
            .has("/enabled_afterwards", true)?;
        Ok(())
    });
}

async fn seen(service: &Service) -> Checked<Response> {
    let Service { under_test, environment, .. } = service;
    under_test.behind()?;
    let lost = under_test.leader_loss.get_or_init(|| kill_leader_under_load(under_test, environment)).await;
    let lost = lost.as_ref().map_err(CaseError::broken)?;
    Ok(service.ctx.seen("the loss of the leader", lost.clone()))
}

/// A key with one writer and several readers.
struct Key {
    name: &'static str,
    /// Whether the write with this number is encrypted.
    is_encrypted: fn(u64) -> bool,
    canary: String,
}

#[derive(Clone)]
struct Clients {
    service: Arc<ServiceUnderTest>,
    environment: String,
    is_over: Arc<AtomicBool>,
}

impl Clients {
    fn path(&self, key: &str) -> String {
        format!("/{key}?environment={}&service_name={SERVICE}", self.environment)
    }

    fn goes_on(&self) -> bool {
        !self.is_over.load(Ordering::Relaxed)
    }

    async fn write(self, key: Arc<Key>) -> Vec<Write> {
        let mut writes = Vec::new();
        let mut number = 1;
        while self.goes_on() {
            let is_encrypted = (key.is_encrypted)(number);
            let text = numbered(&key.canary_of(number), number);
            let change = json!({ "value": text, "is_encrypted": is_encrypted });
            let began = Instant::now();
            let response = if number == 1 {
                let body = json!({ "key": key.name, "value": text, "environment": self.environment,
                                   "service_name": SERVICE, "is_encrypted": is_encrypted });
                self.service.ask(Method::POST, "", Some(&body)).await
            } else {
                self.service.ask(Method::PUT, &self.path(key.name), Some(&change)).await
            };
            let (fate, error) = match response {
                Ok((200..300, _)) => (Fate::Acknowledged, String::new()),
                Ok((503, body)) if body.to_string().contains("Vault is not available") => {
                    (Fate::Refused, String::new())
                }
                // The service reports that it does not know the outcome.
                Ok((504, _)) => (Fate::Unknown, String::new()),
                Ok((status, body)) => (Fate::Unknown, format!("status {status}: {body}")),
                Err(reason) => (Fate::Unknown, reason),
            };
            let became = KeyState::Number(number);
            writes.push(Write { began, ended: Instant::now(), became, is_encrypted, fate, error });
            number += 1;
            tokio::time::sleep(WRITES_EVERY).await;
        }
        writes
    }

    async fn read(self, key: Arc<Key>) -> Vec<Read> {
        let mut reads = Vec::new();
        while self.goes_on() {
            let began = Instant::now();
            let response = self.service.ask(Method::GET, &self.path(key.name), None).await;
            reads.push(Read { began, found: key.found_in(&response) });
            tokio::time::sleep(READS_EVERY).await;
        }
        reads
    }

    async fn statuses(self) -> Vec<Status> {
        let mut seen = Vec::new();
        while self.goes_on() {
            let requested_at = Instant::now();
            let response = self.service.ask(Method::GET, "/status", None).await;
            let enabled = response.ok().and_then(|(_, body)| body["vault_enabled"].as_bool());
            seen.push(Status { requested_at, responded_at: Instant::now(), enabled });
            tokio::time::sleep(STATUS_EVERY).await;
        }
        seen
    }
}

/// A response of the status endpoint.
struct Status {
    requested_at: Instant,
    responded_at: Instant,
    /// `vault_enabled`, if the response had it.
    enabled: Option<bool>,
}

impl Key {
    /// Encrypted and plain values begin differently, so that a search can tell them apart.
    fn canary_of(&self, number: u64) -> String {
        if (self.is_encrypted)(number) {
            format!("encrypted-{}", self.canary)
        } else {
            format!("plain-{}", self.canary)
        }
    }

    fn found_in(&self, response: &Result<(u16, Value), String>) -> Found {
        let begins = |canary: &str| {
            let value = response.as_ref().ok().and_then(|(_, body)| body["value"].as_str());
            value.is_some_and(|value| value.starts_with(canary))
        };
        let [encrypted, plain] = [format!("encrypted-{}", self.canary), format!("plain-{}", self.canary)];
        found_in(response, if begins(&encrypted) { &encrypted } else { &plain })
    }
}

async fn kill_leader_under_load(service: &Arc<ServiceUnderTest>, environment: &str) -> Result<Value> {
    let describe = |stop: CaseError| format!("{stop:?}");
    let behind = service.behind().map_err(describe)?;
    let _alone = service.disturbing.lock().await;
    let address = service.redis().map_err(describe)?.clone();
    let clients =
        Clients { service: service.clone(), environment: environment.to_owned(), is_over: Arc::default() };
    let watch = RedisWatch::begin(&address).await?;
    let canary = value("loss");
    let key = |name, is_encrypted| Arc::new(Key { name, is_encrypted, canary: canary.clone() });
    let keys = [
        key("plain", |_| false),
        key("encrypted", |_| true),
        key("flipping", |number| number.is_multiple_of(2)),
    ];
    let writing: Vec<_> = keys.iter().map(|key| tokio::spawn(clients.clone().write(key.clone()))).collect();
    let reading: Vec<Vec<_>> = keys
        .iter()
        .map(|key| (0..READERS).map(|_| tokio::spawn(clients.clone().read(key.clone()))).collect())
        .collect();
    let polling = tokio::spawn(clients.clone().statuses());

    tokio::time::sleep(BEFORE).await;
    let leader = behind.leader().await;
    let killed = Instant::now();
    let again = async {
        behind.kill(&leader.clone()?).await?;
        written_again(&clients).await
    }
    .await;
    tokio::time::sleep(AFTER).await;
    clients.is_over.store(true, Ordering::Relaxed);
    let mut traffics = Vec::new();
    for (writer, readers) in writing.into_iter().zip(reading) {
        let writes = writer.await?;
        let mut reads = Vec::new();
        for reader in readers {
            reads.extend(reader.await?);
        }
        traffics.push(Traffic { writes, reads });
    }
    let statuses = polling.await?;
    // Always restored, because later cases need the cluster.
    if let Ok(leader) = &leader {
        behind.give_back(std::slice::from_ref(leader)).await?;
    }
    again?;
    let heard = watch.end().await?;
    let stored = RedisSession::open(&address).await?.everything().await?;
    let stored: Vec<u8> =
        stored.into_iter().flat_map(|stored| [stored.key, stored.parts.join(&b'\n')].join(&b'\n')).collect();
    let mut facts = judged(&traffics, &statuses, killed)?;
    let mut lost = Vec::new();
    for (key, traffic) in keys.iter().zip(&traffics) {
        let response = service.ask(Method::GET, &clients.path(key.name), None).await;
        lost.extend(missing_at_the_end(traffic, key.name, &key.found_in(&response)));
        let _ = service.ask(Method::DELETE, &clients.path(key.name), None).await;
    }
    let [secret, plain] = ["encrypted", "plain"].map(|kind| format!("{kind}-{canary}"));
    facts["lost"] = json!(lost);
    facts["keys"] = json!(keys.len());
    facts["sent_secret"] = json!(found(&secret, &heard.bytes).map_err(describe)?);
    facts["holds_secret"] = json!(found(&secret, &stored).map_err(describe)?);
    // If no plain value was recorded, nothing was cached, and the missing encrypted values prove nothing.
    facts["sent_plain"] = json!(found(&plain, &heard.bytes).map_err(describe)?);
    Ok(facts)
}

/// Waits until the service accepts a write.
async fn written_again(clients: &Clients) -> Result<()> {
    let began = Instant::now();
    let body = json!({ "key": "probe", "value": "probe", "environment": clients.environment,
                       "service_name": SERVICE, "is_encrypted": true });
    loop {
        let response = clients.service.ask(Method::POST, "", Some(&body)).await;
        // 409 means that an earlier attempt took effect after all.
        if matches!(response, Ok((200..300 | 409, _))) {
            let _ = clients.service.ask(Method::DELETE, &clients.path("probe"), None).await;
            return Ok(());
        }
        if began.elapsed() >= WRITTEN_AGAIN_WITHIN {
            bail!("the service accepted no write for {} s", WRITTEN_AGAIN_WITHIN.as_secs());
        }
        tokio::time::sleep(STATUS_EVERY).await;
    }
}

/// Derives the facts from the record alone.
fn judged(traffics: &[Traffic], statuses: &[Status], killed: Instant) -> Result<Value> {
    let writes = || traffics.iter().flat_map(|traffic| &traffic.writes);
    let acknowledged = || writes().filter(|write| write.fate == Fate::Acknowledged);
    let before = acknowledged().filter(|write| write.ended < killed).count();
    // The first write that began after the kill and was acknowledged shows that there was a leader again.
    let led_again = acknowledged().filter(|write| write.began > killed).map(|write| write.ended).min();
    let after = acknowledged().filter(|write| write.began > killed).count();
    let led_again = match led_again {
        Some(led_again) if before >= AT_LEAST && after >= AT_LEAST => led_again,
        _ => bail!("{before} writes were acknowledged before the loss and {after} after it: too few"),
    };
    let reported = |from: Option<Instant>, to: Option<Instant>| {
        // A status request during a change may return either value.
        let between = statuses.iter().filter(move |status| {
            from.is_none_or(|from| status.requested_at > from) && to.is_none_or(|to| status.responded_at < to)
        });
        between.map(|status| status.enabled).collect::<Vec<_>>()
    };
    let all_enabled =
        |flags: &[Option<bool>]| !flags.is_empty() && flags.iter().all(|one| *one == Some(true));
    let lost = reported(Some(killed), Some(led_again));
    let unsettled = led_again + Duration::from_secs(1);
    let others = writes().filter(|write| !write.error.is_empty()).map(|write| write.error.clone());
    Ok(json!({
        "reads": traffics.iter().map(|traffic| traffic.reads.len()).sum::<usize>(),
        "old": first(traffics.iter().flat_map(Traffic::old).collect()),
        "from_nowhere": first(traffics.iter().flat_map(Traffic::phantom_reads).collect()),
        "other_failures": first(others.collect()),
        "enabled_before": all_enabled(&reported(None, Some(killed))),
        "disabled_while_lost": lost.contains(&Some(false)),
        "enabled_afterwards": all_enabled(&reported(Some(unsettled), None)),
        "without_a_leader_ms": (led_again - killed).as_millis() as u64,
    }))
}

/// Describes a value that should be there at the end and is not.
fn missing_at_the_end(traffic: &Traffic, key: &str, found: &Found) -> Option<String> {
    let last = traffic.writes.iter().rposition(|write| write.fate == Fate::Acknowledged)?;
    let may_be = |number: u64| {
        let later = traffic.writes[last..].iter().filter(|write| write.fate != Fate::Refused);
        later.into_iter().any(|write| write.became == KeyState::Number(number))
    };
    match found {
        Found::Number(number, _) if may_be(*number) => None,
        other => Some(format!(
            "{key}: {:?} was acknowledged, but {other:?} was found",
            traffic.writes[last].became
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(outage_ms: u64) -> (Traffic, Instant) {
        let began = Instant::now();
        let killed = began + Duration::from_millis(1_000);
        let writes = (0..40u64).map(|number| {
            let at = match number {
                0..20 => began + Duration::from_millis(number * 10),
                _ => killed + Duration::from_millis(outage_ms + number * 10),
            };
            Write {
                began: at,
                ended: at + Duration::from_millis(5),
                became: KeyState::Number(number),
                is_encrypted: false,
                fate: Fate::Acknowledged,
                error: String::new(),
            }
        });
        (Traffic { writes: writes.collect(), reads: Vec::new() }, killed)
    }

    #[test]
    fn a_status_that_never_reports_the_loss_is_noticed() {
        let (traffic, killed) = record(1_500);
        let statuses = |lost: bool| -> Vec<_> {
            let status = |requested_at: Instant, enabled| Status {
                requested_at,
                responded_at: requested_at + Duration::from_millis(200),
                enabled: Some(enabled),
            };
            let at = |ms| killed + Duration::from_millis(ms);
            vec![
                status(killed - Duration::from_millis(500), true),
                // In progress when the leader was killed.
                status(killed - Duration::from_millis(100), false),
                status(at(700), !lost),
                status(at(9_000), true),
            ]
        };
        let facts = judged(std::slice::from_ref(&traffic), &statuses(true), killed).unwrap();
        assert_eq!((&facts["disabled_while_lost"], &facts["enabled_before"]), (&json!(true), &json!(true)));
        assert_eq!(facts["enabled_afterwards"], true);
        let facts = judged(&[traffic], &statuses(false), killed).unwrap();
        assert_eq!(facts["disabled_while_lost"], false);
    }

    #[test]
    fn a_record_with_too_few_writes_is_an_error() {
        let (mut traffic, killed) = record(1_500);
        traffic.writes.truncate(25);
        assert!(judged(&[traffic], &[], killed).is_err());
    }

    #[test]
    fn the_final_value_is_the_last_acknowledged_one_or_a_later_one() {
        let (mut traffic, _) = record(0);
        traffic.writes[39].fate = Fate::Unknown;
        let is_missing = |found| missing_at_the_end(&traffic, "k", &found).is_some();
        assert!(!is_missing(Found::Number(38, false)) && !is_missing(Found::Number(39, false)));
        assert!(is_missing(Found::Number(37, false)) && is_missing(Found::Nothing));
    }
}
