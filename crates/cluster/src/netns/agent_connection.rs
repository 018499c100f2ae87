//! The connection to one link agent: starts the agent and sends it requests.

use super::agent_protocol::{Request, RequestMessage, Response, ResponseMessage};
use async_trait::async_trait;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncWrite, AsyncWriteExt, Lines};
use tokio::sync::Mutex;
use vaultquake_model::error::{Error, Result};

/// An agent responds within milliseconds. One that must be started in a container is ready within tenths of a
/// second.
const WITHIN: Duration = Duration::from_secs(20);

/// The input and output of a started agent. Dropping this ends the agent.
pub struct Pipe {
    pub input: Box<dyn AsyncWrite + Send + Unpin>,
    pub output: Box<dyn AsyncBufRead + Send + Unpin>,
    /// Objects that must live as long as the agent.
    pub keep: Box<dyn Send>,
}

/// A way to start an agent in one node's network namespace.
#[async_trait]
pub trait AgentLauncher: Send + Sync {
    /// Starts an agent in the namespace. The error says what is missing.
    async fn open(&self) -> Result<Pipe, String>;
}

/// What an agent reported when it was ready.
#[derive(Clone, Debug)]
pub struct Abilities {
    pub probe_port: u16,
    pub holds: Result<String, String>,
}

pub struct Connection {
    /// `None` once the connection is closed.
    open: Mutex<Option<Open>>,
    lost: AtomicBool,
}

#[derive(Debug, thiserror::Error)]
#[error("{0}")]
enum AgentError {
    /// The agent refused the request, for this reason.
    Refused(String),
    /// The agent can no longer be reached.
    Lost(String),
}

struct Open {
    input: Box<dyn AsyncWrite + Send + Unpin>,
    lines: Lines<Box<dyn AsyncBufRead + Send + Unpin>>,
    asked: u64,
    _keep: Box<dyn Send>,
}

impl Connection {
    pub async fn open(ingress: &dyn AgentLauncher) -> Result<(Self, Abilities)> {
        let Pipe { input, output, keep } = ingress.open().await?;
        let mut open = Open { input, lines: output.lines(), asked: 0, _keep: keep };
        match open.response(0).await? {
            Response::Ready { probe_port, holds } => Ok((
                Self { open: Mutex::new(Some(open)), lost: AtomicBool::new(false) },
                Abilities { probe_port, holds },
            )),
            other => Err(unexpected(&other)),
        }
    }

    /// Sends one request and returns its response. A request may be given up without harm to the connection.
    pub async fn request(&self, request: Request) -> Result<Response> {
        let mut open = self.open.lock().await;
        let Some(open) = open.as_mut() else { return Err("the link agent was ended".into()) };
        open.asked += 1;
        let number = open.asked;
        let message = serde_json::to_vec(&RequestMessage { number, request })?;
        let line = [message, b"\n".to_vec()].concat();
        let written = tokio::time::timeout(WITHIN, async {
            open.input.write_all(&line).await?;
            open.input.flush().await
        });
        let response = match written.await {
            Ok(Ok(())) => open.response(number).await,
            Ok(Err(error)) => Err(AgentError::Lost(format!("the link agent has ended: {error}"))),
            Err(_) => Err(AgentError::Lost("the link agent does not read its requests".to_owned())),
        };
        if matches!(response, Err(AgentError::Lost(_))) {
            self.lost.store(true, Ordering::Relaxed);
        }
        Ok(response?)
    }

    /// Whether the agent was found to be gone. Its rules may still be in force.
    pub fn is_lost(&self) -> bool {
        self.lost.load(Ordering::Relaxed)
    }

    /// Ends the agent, which removes its rules, and waits until it has ended.
    pub async fn close(&self) {
        let Some(Open { mut input, mut lines, .. }) = self.open.lock().await.take() else { return };
        let _ = input.shutdown().await;
        drop(input);
        let ended = async { while let Ok(Some(_)) = lines.next_line().await {} };
        let _ = tokio::time::timeout(WITHIN, ended).await;
    }
}

impl Open {
    /// Waits for the response with this number. Older responses belong to requests that were given up.
    async fn response(&mut self, number: u64) -> Result<Response, AgentError> {
        let wait = async {
            loop {
                let line = match self.lines.next_line().await {
                    Ok(Some(line)) => line,
                    Ok(None) => return Err(AgentError::Lost("the link agent has ended".to_owned())),
                    Err(error) => {
                        return Err(AgentError::Lost(format!(
                            "the answers of the link agent cannot be read: {error}"
                        )));
                    }
                };
                let ResponseMessage { number: of, answer } =
                    serde_json::from_str(&line).map_err(|error| {
                        AgentError::Lost(format!("the link agent sent an invalid answer: {error}"))
                    })?;
                match answer {
                    Response::Failed(reason) if of == number || of == 0 => {
                        return Err(AgentError::Refused(reason));
                    }
                    answer if of == number => return Ok(answer),
                    _ => {}
                }
            }
        };
        let late =
            || AgentError::Lost(format!("the link agent did not answer within {} s", WITHIN.as_secs()));
        tokio::time::timeout(WITHIN, wait).await.unwrap_or_else(|_| Err(late()))
    }
}

pub fn unexpected(response: &Response) -> Error {
    format!("the link agent sent an unexpected answer: {response:?}").into()
}
