//! Records every command that a Redis receives (MONITOR), and every published message. This also shows values
//! that existed for only a millisecond, which no look into the store can.

use super::{RedisAddress, RedisError, RedisSession};
use futures_util::StreamExt;
use rand::RngExt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;

/// The recorded data is kept in memory, up to this size.
const AT_MOST_BYTES: usize = 256 << 20;
const HEARD_WITHIN: Duration = Duration::from_secs(5);
const EVERY: Duration = Duration::from_millis(5);

/// Everything that was recorded between the beginning and the end of a watch.
#[derive(Default)]
pub struct MonitorLog {
    /// The commands as MONITOR prints them, including those of scripts, one on each line.
    pub bytes: Vec<u8>,
    /// The channel and the text of each message, in order.
    pub published: Vec<(String, Vec<u8>)>,
    is_full: bool,
}

pub struct RedisWatch {
    address: RedisAddress,
    heard: Arc<Mutex<MonitorLog>>,
    listeners: [JoinHandle<()>; 2],
}

impl RedisWatch {
    pub async fn begin(address: &RedisAddress) -> Result<Self, RedisError> {
        let failed = |error: redis::RedisError| RedisError::failed("listen to it", error);
        let client = address.client()?;
        let mut commands =
            client.get_async_monitor().await.map_err(failed)?.into_on_message::<redis::Value>();
        let mut channels = client.get_async_pubsub().await.map_err(failed)?;
        channels.psubscribe("*").await.map_err(failed)?;
        let mut messages = channels.into_on_message();
        let heard = Arc::new(Mutex::new(MonitorLog::default()));
        let of_commands = heard.clone();
        let on_commands = tokio::spawn(async move {
            while let Some(line) = commands.next().await {
                let mut heard = lock(&of_commands);
                heard.is_full |= heard.bytes.len() > AT_MOST_BYTES;
                if !heard.is_full {
                    heard.bytes.extend(super::session::flatten(line).concat());
                    heard.bytes.push(b'\n');
                }
            }
        });
        let of_messages = heard.clone();
        let on_messages = tokio::spawn(async move {
            while let Some(message) = messages.next().await {
                let event = (message.get_channel_name().to_owned(), message.get_payload_bytes().to_vec());
                lock(&of_messages).published.push(event);
            }
        });
        Ok(Self { address: address.clone(), heard, listeners: [on_commands, on_messages] })
    }

    /// The messages that have been published so far.
    pub fn published(&self) -> Vec<(String, Vec<u8>)> {
        lock(&self.heard).published.clone()
    }

    /// Ends the watch. To check that nothing was missed, it publishes a message of its own and waits until it
    /// has received it. Otherwise it returns an error.
    pub async fn end(self) -> Result<MonitorLog, RedisError> {
        let random: u64 = rand::rng().random();
        let channel = "vaultquake-watch";
        let mark = format!("vq-end-{random:016x}");
        let mut session = RedisSession::open(&self.address).await?;
        session.send(&["PUBLISH", channel, &mark]).await?;
        let began = Instant::now();
        loop {
            {
                let mut heard = lock(&self.heard);
                let is_ours =
                    |(name, payload): &(String, Vec<u8>)| name == channel && payload == mark.as_bytes();
                let by_command = heard.bytes.windows(mark.len()).rev().any(|part| part == mark.as_bytes());
                if by_command && heard.published.iter().any(is_ours) {
                    heard.published.retain(|message| !is_ours(message));
                    return Ok(std::mem::take(&mut heard));
                }
                if heard.is_full {
                    return Err(RedisError::failed(
                        "listen to it",
                        "it received more commands than can be recorded",
                    ));
                }
            }
            if began.elapsed() >= HEARD_WITHIN {
                return Err(RedisError::failed("listen to it", "a test message was not received"));
            }
            tokio::time::sleep(EVERY).await;
        }
    }
}

impl Drop for RedisWatch {
    fn drop(&mut self) {
        self.listeners.iter().for_each(JoinHandle::abort);
    }
}

fn lock(heard: &Mutex<MonitorLog>) -> MutexGuard<'_, MonitorLog> {
    heard.lock().unwrap_or_else(PoisonError::into_inner)
}
