//! The operations on configurations: they use the cluster, keep the cache correct and publish events.

use super::broken::Broken;
use super::cache::{Cache, Store};
use super::events::{Event, Events, RedisEvents};
use super::kv::{Away, Kv, Mark, Secret, Written};
use super::nodes::Nodes;
use super::settings::Settings;
use serde::{Deserialize, Serialize};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Time limit for a write with an unknown outcome. A lost leader is replaced by then.
const SETTLED_WITHIN: Duration = Duration::from_secs(30);
/// A write that was certainly not sent is given up earlier.
const TRIED_WITHIN: Duration = Duration::from_secs(2);
const EVERY: Duration = Duration::from_millis(100);
const TRIES_AGAINST_RIVALS: u32 = 20;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Configuration {
    /// The document expects an id from a database, which this service does not have.
    pub id: u64,
    pub key: String,
    pub value: String,
    pub environment: String,
    pub service_name: String,
    pub is_encrypted: bool,
    pub version: u64,
    pub created_at: String,
    pub updated_at: String,
}

/// The owner of a configuration, and its key.
#[derive(Clone, Debug)]
pub struct Place {
    pub environment: String,
    pub service_name: String,
    pub key: String,
}

pub enum Failure {
    NotFound,
    /// The configuration already exists.
    Exists,
    /// The cluster is unavailable. Nothing was written.
    Away,
    /// The write could not be announced in the cache. Nothing was written.
    CacheAway,
    /// The cluster was lost during the write and did not come back.
    Unknown,
    /// Other clients keep writing the same key. Nothing was written.
    Contended,
}

/// A write that is announced but not settled.
struct Announced {
    path: String,
    writer: String,
}

pub struct Configurations {
    nodes: Nodes,
    kv: Kv,
    cache: Cache,
    events: Box<dyn Events>,
    /// The newest state of the cluster that this instance has seen.
    mark: Mutex<Option<Mark>>,
    broken: Option<Broken>,
}

impl Place {
    fn path(&self) -> String {
        format!("{}/{}/{}", self.environment, self.service_name, self.key)
    }

    fn holds(&self, version: u64, secret: Secret) -> Configuration {
        let Self { environment, service_name, key } = self.clone();
        let Secret { value, is_encrypted, created_at, updated_at, write_id: _ } = secret;
        Configuration {
            id: 0,
            key,
            value,
            environment,
            service_name,
            is_encrypted,
            version,
            created_at,
            updated_at,
        }
    }
}

impl Configurations {
    pub fn new(settings: &Settings, broken: Option<Broken>) -> Result<Self, Box<dyn std::error::Error>> {
        let store = Store::new(&settings.redis_url, settings.redis_password.as_deref());
        let store = store.map_err(|error| format!("REDIS_URL: {error}"))?;
        let nodes = Nodes::new(settings)?;
        Ok(Self {
            kv: Kv::new(nodes.clone(), &settings.mount),
            nodes,
            cache: Cache::new(store.clone()),
            events: Box::new(RedisEvents(store)),
            mark: Mutex::default(),
            broken,
        })
    }

    pub async fn get(&self, folder: &Place) -> Result<Configuration, Failure> {
        let path = folder.path();
        // If the cache is unavailable, only the cluster is used.
        let seen = self.cache.look_up(&path).await.ok();
        let shared = seen.as_ref().and_then(|seen| seen.mark.clone());
        // Cached values are not served while the cluster is unavailable: the cache is not a fallback.
        let may_be_served = self.nodes.leader().is_some() || self.is(Broken::ServesWithoutCluster);
        if may_be_served && let Some(copy) = seen.as_ref().and_then(|seen| seen.copy.clone()) {
            return Ok(copy);
        }
        let mark = newest(self.known_mark(), shared);
        let read = self.kv.read(&path, None, mark.as_ref()).await;
        // As documented: nothing is found while the cluster is unavailable.
        let (version, secret) = read.unwrap_or_default().ok_or(Failure::NotFound)?;
        let found = folder.holds(version, secret);
        if !found.is_encrypted || self.is(Broken::CachesEncrypted) {
            self.leave_a_copy(&path, seen.map(|seen| seen.number), &found).await;
        }
        Ok(found)
    }

    async fn leave_a_copy(&self, path: &str, number: Option<String>, found: &Configuration) {
        let left = if self.is(Broken::FillsLate) {
            tokio::time::sleep(Duration::from_millis(60)).await;
            self.cache.put_unguarded(path, found).await
        } else if let Some(number) = number {
            self.cache.fill(path, &number, found).await
        } else {
            return;
        };
        if let Err(error) = left {
            eprintln!("config-service: the value was not cached: {error}");
        }
    }

    pub async fn create(
        &self,
        location: &Place,
        value: &str,
        is_encrypted: bool,
    ) -> Result<Configuration, Failure> {
        let now = now();
        let secret = Secret {
            value: value.to_owned(),
            is_encrypted,
            created_at: now.clone(),
            updated_at: now,
            write_id: fresh_id(),
        };
        let version = self.write(location, &secret, 0).await?.ok_or(Failure::Exists)?;
        self.tell("created", location).await;
        Ok(location.holds(version, secret))
    }

    /// If the request does not mention encryption, it stays as it was.
    pub async fn update(
        &self,
        folder: &Place,
        value: &str,
        is_encrypted: Option<bool>,
    ) -> Result<Configuration, Failure> {
        for _ in 0..TRIES_AGAINST_RIVALS {
            let mark = self.known_mark();
            let read = self.kv.read(&folder.path(), None, mark.as_ref()).await;
            let (newest, before) = read.map_err(|Away| Failure::Away)?.ok_or(Failure::NotFound)?;
            let secret = Secret {
                value: value.to_owned(),
                is_encrypted: is_encrypted.unwrap_or(before.is_encrypted),
                created_at: before.created_at,
                updated_at: now(),
                write_id: fresh_id(),
            };
            if let Some(version) = self.write(folder, &secret, newest).await? {
                self.tell("updated", folder).await;
                return Ok(folder.holds(version, secret));
            }
        }
        Err(Failure::Contended)
    }

    pub async fn delete(&self, folder: &Place) -> Result<(), Failure> {
        let path = folder.path();
        let read = self.kv.read(&path, None, self.known_mark().as_ref()).await;
        read.map_err(|Away| Failure::Away)?.ok_or(Failure::NotFound)?;
        let announced = self.announce(&path).await?;
        let began = Instant::now();
        let mut is_doubtful = false;
        let mark = loop {
            match self.kv.remove(&path).await {
                Written::Done { mark, .. } => break mark,
                Written::No | Written::Conflict => {}
                Written::Unknown => is_doubtful = true,
            }
            self.wait_for_another_attempt(began, is_doubtful, &announced).await?;
        };
        self.settle(announced, mark).await;
        self.tell("deleted", folder).await;
        Ok(())
    }

    /// One page of the configurations of an environment, or of one service in it, and the total number.
    pub async fn list(
        &self,
        environment: &str,
        service_name: Option<&str>,
        limit: usize,
        offset: usize,
    ) -> Result<(Vec<Configuration>, usize), Failure> {
        let mark = self.known_mark();
        let away = |Away| Failure::Away;
        let services = match service_name {
            Some(name) => vec![name.to_owned()],
            None => {
                let names = self.kv.list(environment, mark.as_ref()).await.map_err(away)?;
                names.iter().filter_map(|name| name.strip_suffix('/').map(str::to_owned)).collect()
            }
        };
        let mut all = Vec::new();
        for service_name in services {
            let keys = self.kv.list(&format!("{environment}/{service_name}"), mark.as_ref()).await;
            for key in keys.map_err(away)?.into_iter().filter(|key| !key.ends_with('/')) {
                let environment = environment.to_owned();
                let folder = Place { environment, service_name: service_name.clone(), key };
                // Configurations that were deleted meanwhile are not counted.
                if let Some((version, secret)) =
                    self.kv.read(&folder.path(), None, mark.as_ref()).await.map_err(away)?
                {
                    all.push(folder.holds(version, secret));
                }
            }
        }
        let total = all.len();
        Ok((all.into_iter().skip(offset).take(limit).collect(), total))
    }

    pub async fn is_connected(&self) -> bool {
        self.is(Broken::StatusLies) || self.nodes.is_connected().await
    }

    /// The version that was written. `None` if `newest` is not the newest version.
    async fn write(&self, folder: &Place, secret: &Secret, newest: u64) -> Result<Option<u64>, Failure> {
        let path = folder.path();
        if self.is(Broken::HalfWritten) && !secret.is_encrypted {
            let _ = self.cache.put_unguarded(&path, &folder.holds(newest + 1, secret.clone())).await;
        } else if !self.kv.is_led().await {
            // Returned before the write is announced.
            return Err(Failure::Away);
        }
        let announced = self.announce(&path).await?;
        let began = Instant::now();
        let mut is_doubtful = false;
        loop {
            match self.kv.write(&path, secret, newest).await {
                Written::Done { version, mark } => {
                    self.settle(announced, mark).await;
                    return Ok(Some(version));
                }
                Written::Conflict if !is_doubtful => {
                    self.settle(announced, None).await;
                    return Ok(None);
                }
                // The newest version may be an earlier attempt of this write.
                Written::Conflict => {
                    if let Ok(found) = self.kv.read(&path, Some(newest + 1), None).await {
                        self.settle(announced, None).await;
                        let is_ours = found.is_some_and(|(_, found)| found.write_id == secret.write_id);
                        return Ok(is_ours.then_some(newest + 1));
                    }
                }
                Written::No => {}
                Written::Unknown => is_doubtful = true,
            }
            self.wait_for_another_attempt(began, is_doubtful, &announced).await?;
        }
    }

    /// Waits before the next attempt, or returns why there is none. A write with an unknown outcome stays
    /// announced, because it may still take effect.
    async fn wait_for_another_attempt(
        &self,
        began: Instant,
        is_doubtful: bool,
        announced: &Announced,
    ) -> Result<(), Failure> {
        if is_doubtful && began.elapsed() >= SETTLED_WITHIN {
            return Err(Failure::Unknown);
        }
        if !is_doubtful && began.elapsed() >= TRIED_WITHIN {
            let Announced { path, writer } = announced;
            if !self.is(Broken::HalfWritten) {
                // If this fails, nothing is cached for a while.
                let _ = self.cache.settle(path, writer, None).await;
            }
            return Err(Failure::Away);
        }
        tokio::time::sleep(EVERY).await;
        Ok(())
    }

    async fn announce(&self, path: &str) -> Result<Announced, Failure> {
        let announced = Announced { path: path.to_owned(), writer: fresh_id() };
        if !self.is(Broken::StaleAfterPut) && !self.is(Broken::HalfWritten) {
            let sent = self.cache.announce(path, &announced.writer).await;
            sent.map_err(|_| Failure::CacheAway)?;
        }
        Ok(announced)
    }

    async fn settle(&self, announced: Announced, mark: Option<Mark>) {
        let mut known = self.mark.lock().unwrap_or_else(PoisonError::into_inner).clone();
        known = newest(known, mark.clone());
        *self.mark.lock().unwrap_or_else(PoisonError::into_inner) = known;
        if self.is(Broken::StaleAfterPut) {
            return;
        }
        // If this fails, nothing is served from the cache until the announcement expires.
        if let Err(error) = self.cache.settle(&announced.path, &announced.writer, mark.as_ref()).await {
            eprintln!("config-service: cannot settle a write in the cache: {error}");
        }
    }

    fn known_mark(&self) -> Option<Mark> {
        self.mark.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    async fn tell(&self, event: &'static str, location: &Place) {
        let Place { environment, service_name, key } = location;
        self.events.publish(&Event { event, environment, service_name, key }).await;
    }

    fn is(&self, broken: Broken) -> bool {
        self.broken == Some(broken)
    }
}

/// The newer of two states. For different clusters it is the second one, because the first belongs to the
/// previous cluster.
fn newest(first: Option<Mark>, second: Option<Mark>) -> Option<Mark> {
    match (first, second) {
        (Some(first), Some(second)) if first.cluster == second.cluster && first.index > second.index => {
            Some(first)
        }
        (first, second) => second.or(first),
    }
}

fn now() -> String {
    jiff::Timestamp::now().to_string()
}

fn fresh_id() -> String {
    format!("{:032x}", rand::random::<u128>())
}
