//! One writer and several readers of a key, and the analysis of their recorded responses.

use super::service_client::Service;
use crate::{CaseError, Checked};
use reqwest::Method;
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// The pause between two requests of a reader.
const READS_EVERY: Duration = Duration::from_millis(3);
/// A report shows at most this many examples.
const EXAMPLES: usize = 5;

/// What the writer does in each round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Writes {
    Updates,
    DeletionsAndCreations,
}

/// The state in which a write leaves the key, if it takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyState {
    /// The key has the value with this number.
    Number(u64),
    Gone,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    Acknowledged,
    /// Refused with the documented error.
    Refused,
    /// No response, or a different one.
    Unknown,
}

#[derive(Clone, Debug)]
pub struct Write {
    pub began: Instant,
    pub ended: Instant,
    pub became: KeyState,
    pub is_encrypted: bool,
    pub fate: Fate,
    pub error: String,
}

#[derive(Clone, Debug)]
pub struct Read {
    pub began: Instant,
    pub found: Found,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Found {
    /// The number in the value, and its `is_encrypted`.
    Number(u64, bool),
    /// A value that no client wrote.
    Foreign,
    Nothing,
    Failed(String),
}

/// All writes and reads of one key. The writes are in order, because there is only one writer.
#[derive(Clone, Debug, Default)]
pub struct Traffic {
    pub writes: Vec<Write>,
    pub reads: Vec<Read>,
}

/// A value that contains the number of its write.
pub fn numbered(canary: &str, number: u64) -> String {
    format!("{canary}.{number}")
}

/// What a read found.
pub fn found_in(response: &Result<(u16, Value), String>, canary: &str) -> Found {
    match response {
        Ok((200, body)) => {
            let number =
                body["value"].as_str().and_then(|value| value.strip_prefix(canary)?.strip_prefix('.'));
            match number.and_then(|number| number.parse().ok()) {
                Some(number) => Found::Number(number, body["is_encrypted"] == true),
                None => Found::Foreign,
            }
        }
        Ok((404, _)) => Found::Nothing,
        Ok((status, _)) => Found::Failed(format!("status {status}")),
        Err(error) => Found::Failed(error.clone()),
    }
}

/// Runs readers continuously while one writer writes `rounds` times.
pub async fn race(
    service: &Service,
    key: &str,
    canary: &str,
    writes: Writes,
    readers: usize,
    rounds: u64,
) -> Checked<Traffic> {
    let path = format!("/{key}?{}", service.owner());
    let is_over = Arc::new(AtomicBool::new(false));
    let reading: Vec<_> = (0..readers)
        .map(|_| {
            let service = service.clone();
            let path = path.clone();
            let canary = canary.to_owned();
            let is_over = is_over.clone();
            tokio::spawn(async move {
                let mut reads = Vec::new();
                while !is_over.load(Ordering::Relaxed) {
                    let began = Instant::now();
                    let response = service.under_test.ask(Method::GET, &path, None).await;
                    reads.push(Read { began, found: found_in(&response, &canary) });
                    tokio::time::sleep(READS_EVERY).await;
                }
                reads
            })
        })
        .collect();
    let acknowledged = |began, became| Write {
        began,
        ended: Instant::now(),
        became,
        is_encrypted: false,
        fate: Fate::Acknowledged,
        error: String::new(),
    };
    let mut done = vec![acknowledged(Instant::now(), KeyState::Number(1))];
    let mut failed = None;
    for round in 0..rounds {
        let began = Instant::now();
        match write(service, key, &path, canary, writes, round).await {
            Ok(became) => done.push(acknowledged(began, became)),
            Err(error) => {
                failed = Some(error.to_string());
                break;
            }
        }
        // Gives the readers time to see the result of the write.
        tokio::time::sleep(READS_EVERY * 4).await;
    }
    is_over.store(true, Ordering::Relaxed);
    let mut reads = Vec::new();
    for reader in reading {
        reads.extend(reader.await.map_err(CaseError::broken)?);
    }
    reads.sort_by_key(|read| read.began);
    match failed {
        None => Ok(Traffic { writes: done, reads }),
        Some(error) => Err(CaseError::differs("a write during reads is acknowledged", error)),
    }
}

/// Sends the write of one round. Returns what the key becomes, or why the write failed.
async fn write(
    service: &Service,
    key: &str,
    path: &str,
    canary: &str,
    writes: Writes,
    round: u64,
) -> Result<KeyState> {
    let (became, response) = match writes {
        Writes::DeletionsAndCreations if round.is_multiple_of(2) => {
            (KeyState::Gone, service.under_test.ask(Method::DELETE, path, None).await)
        }
        Writes::DeletionsAndCreations => {
            let body = service.creation(key, &numbered(canary, round + 2), false);
            (KeyState::Number(round + 2), service.under_test.ask(Method::POST, "", Some(&body)).await)
        }
        Writes::Updates => {
            let body = json!({ "value": numbered(canary, round + 2), "is_encrypted": false });
            (KeyState::Number(round + 2), service.under_test.ask(Method::PUT, path, Some(&body)).await)
        }
    };
    match response? {
        (200..300, _) => Ok(became),
        (status, body) => bail!("status {status}: {body}"),
    }
}

impl Traffic {
    /// The number of acknowledged writes and of reads, and examples of each kind of error. A list is empty if
    /// there was no error.
    pub fn facts(&self) -> Value {
        // The first write is a preparation.
        let acknowledged =
            self.writes.iter().skip(1).filter(|write| write.fate == Fate::Acknowledged).count();
        json!({
            "reads": self.reads.len(),
            "acknowledged": acknowledged,
            "old": first(self.old()),
            "from_nowhere": first(self.phantom_reads()),
        })
    }

    /// Reads that returned an older value than the last one acknowledged before they began.
    pub fn old(&self) -> Vec<String> {
        let mut wrong = Vec::new();
        for read in &self.reads {
            let Some(last) = self
                .writes
                .iter()
                .rposition(|write| write.fate == Fate::Acknowledged && write.ended < read.began)
            else {
                continue;
            };
            let Found::Number(number, _) = read.found else { continue };
            // The value of that write or of any later one is correct.
            let may_be = self.writes[last..].iter().any(|write| write.became == KeyState::Number(number));
            if !may_be {
                wrong.push(format!(
                    "{:?} had been acknowledged, but {number} was read",
                    self.writes[last].became
                ));
            }
        }
        wrong
    }

    /// Reads of values that no client wrote, that have the wrong encryption, or whose write was refused.
    pub fn phantom_reads(&self) -> Vec<String> {
        let wrong = self.reads.iter().filter_map(|read| match read.found {
            Found::Foreign => Some("a value that no client wrote".to_owned()),
            Found::Number(number, is_encrypted) => {
                match self.writes.iter().find(|write| write.became == KeyState::Number(number)) {
                    None => Some(format!("{number}, which no client wrote")),
                    Some(write) if write.fate == Fate::Refused => {
                        Some(format!("{number}, which was refused"))
                    }
                    Some(write) if write.is_encrypted != is_encrypted => Some(format!(
                        "{number} with is_encrypted={is_encrypted}, but it was written with the opposite"
                    )),
                    Some(_) => None,
                }
            }
            _ => None,
        });
        wrong.collect()
    }
}

/// The first few examples.
pub fn first(wrong: Vec<String>) -> Vec<String> {
    wrong.into_iter().take(EXAMPLES).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(began: Instant, ms: u64) -> Instant {
        began + Duration::from_millis(ms)
    }

    fn traffic(fate: Fate, found: Found, read_at: u64) -> Traffic {
        let began = Instant::now();
        let write = |from, to, number, fate| Write {
            began: at(began, from),
            ended: at(began, to),
            became: KeyState::Number(number),
            is_encrypted: number.is_multiple_of(2),
            fate,
            error: String::new(),
        };
        let writes = vec![write(0, 1, 1, Fate::Acknowledged), write(10, 20, 2, fate)];
        Traffic { writes, reads: vec![Read { began: at(began, read_at), found }] }
    }

    #[test]
    fn reads_older_than_an_acknowledged_write_are_found() {
        let old =
            |fate, number, at| traffic(fate, Found::Number(number, number.is_multiple_of(2)), at).old().len();
        assert_eq!(old(Fate::Acknowledged, 1, 30), 1);
        assert_eq!(old(Fate::Acknowledged, 1, 15), 0, "the write was in progress");
        assert_eq!(old(Fate::Acknowledged, 2, 30), 0);
        assert_eq!(old(Fate::Unknown, 1, 30), 0);
        assert_eq!(old(Fate::Unknown, 2, 30), 0);
    }

    #[test]
    fn reads_of_unwritten_or_refused_values_are_found() {
        let wrong = |fate, found| traffic(fate, found, 30).phantom_reads().len();
        assert_eq!(wrong(Fate::Acknowledged, Found::Number(2, true)), 0);
        assert_eq!(wrong(Fate::Acknowledged, Found::Number(2, false)), 1, "the encryption is wrong");
        assert_eq!(wrong(Fate::Refused, Found::Number(2, true)), 1);
        assert_eq!(wrong(Fate::Unknown, Found::Number(2, true)), 0);
        assert_eq!(wrong(Fate::Acknowledged, Found::Number(9, true)), 1);
        assert_eq!(wrong(Fate::Acknowledged, Found::Foreign), 1);
        assert_eq!(wrong(Fate::Acknowledged, Found::Nothing), 0);
    }
}
