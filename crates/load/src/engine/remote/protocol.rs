//! What a run and a remote runner tell each other: one JSON object per line.

use crate::mount_paths::KvMount;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::pin::Pin;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader, Lines};
use tokio::time::{Instant, timeout, timeout_at};
use vaultquake_model::error::Result;
use vaultquake_model::{Load, NodeId, Operation, Role};

/// Both sides say something every second.
const SILENT_FOR: Duration = Duration::from_secs(20);

pub type Input = Pin<Box<dyn AsyncRead + Send>>;
pub type Output = Pin<Box<dyn AsyncWrite + Send>>;

/// The first line of the run. It has no `Debug`, because it contains tokens.
#[derive(Serialize, Deserialize)]
pub struct WorkerConfig {
    pub number: u8,
    pub nodes: Vec<NodeId>,
    pub loads: Vec<Load>,
    pub seed: u64,
    pub ramp_objective_us: u64,
    pub mount: KvMount,
    pub keys: u32,
    /// The key of the digests, so that they can be compared with those of the writes.
    pub salt: [u8; 16],
    /// The id and the token of each.
    pub tenants: Vec<(String, String)>,
}

#[derive(Serialize, Deserialize)]
pub enum Order {
    Clock {
        asked_us: u64,
    },
    /// The role of each node, and whether it is ready.
    Nodes(Vec<(Role, bool)>),
    /// What all runners send together from now on. Without a rate, the load has ended.
    Rate {
        load: u16,
        rate: Option<f64>,
        runners: u8,
    },
    End,
}

#[derive(Serialize, Deserialize)]
pub enum WorkerMessage {
    Clock {
        asked_us: u64,
        own_us: u64,
    },
    Sent {
        operations: Vec<Operation>,
        in_flight: usize,
    },
    /// Every request has been reported.
    Ended,
}

pub struct Channel {
    lines: Lines<BufReader<Input>>,
    output: Output,
    heard: Instant,
}

impl Channel {
    pub fn new(input: Input, output: Output) -> Self {
        Self { lines: BufReader::new(input).lines(), output, heard: Instant::now() }
    }

    pub async fn say(&mut self, message: &impl Serialize) -> Result<()> {
        let mut line = serde_json::to_vec(message).expect("messages serialise");
        line.push(b'\n');
        let written = timeout(SILENT_FOR, async {
            self.output.write_all(&line).await?;
            self.output.flush().await
        });
        written.await.map_err(|_| silent())?.map_err(|_| ended().into())
    }

    /// Can be cancelled without losing a message.
    pub async fn hear<T: DeserializeOwned>(&mut self) -> Result<T> {
        let line = timeout_at(self.heard + SILENT_FOR, self.lines.next_line()).await.map_err(|_| silent())?;
        let line = line.ok().flatten().ok_or_else(ended)?;
        self.heard = Instant::now();
        // The parser's own message may quote a token.
        serde_json::from_str(&line).map_err(|_| "the other side is not this version of Vaultquake".into())
    }
}

fn silent() -> String {
    format!("the other side was silent for {} s", SILENT_FOR.as_secs())
}

fn ended() -> String {
    "the connection has ended".to_owned()
}
