//! The link agent as a process. It runs in the network namespace of one node and carries out the requests of
//! its controller.
//!
//! The agent removes its rules when it ends: at the end of its input, at SIGTERM, or when nobody reads its
//! responses.

use super::agent_protocol::{Request, RequestMessage, Response, ResponseMessage};
use super::monotonic_clock::now_ns;
use super::nfqueue_delay::Queue;
use super::nfqueue_rule;
use super::node_impairments::Part;
use super::probes::Probes;
use super::{nft_command, nft_rules};
use crate::machine::priority;
use std::io::{self, Write};
use std::process::ExitCode;
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

/// The hidden subcommand `link-agent`. It works in the network namespace in which it was started.
pub fn main() -> ExitCode {
    // A packet that is due must not wait for a core. The agent needs little processor time.
    priority::raise_thread_priority();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    match runtime.context("no runtime").and_then(|runtime| runtime.block_on(run())) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let _ = write_response(0, Response::Failed(error.into()));
            ExitCode::FAILURE
        }
    }
}

struct Agent {
    queue: Result<Queue>,
    probes: Probes,
}

async fn run() -> Result<()> {
    let mut terminated = signal(SignalKind::terminate())?;
    nft_command::apply(&nft_rules::prepare()).await?;
    let served = tokio::select! {
        served = serve() => served,
        _ = terminated.recv() => Ok(()),
    };
    nft_command::apply(&nft_rules::remove()).await?;
    served
}

async fn serve() -> Result<()> {
    let probes = Probes::start().context("no socket for probes")?;
    let (holds, queue) = match start_holding().await {
        Ok((queue, means)) => (Ok(means), Ok(queue)),
        Err(reason) => (Err(reason.to_string()), Err(reason)),
    };
    let agent = Agent { queue, probes };
    write_response(0, Response::Ready { probe_port: agent.probes.port, holds })?;
    let mut lines = input();
    while let Some(line) = lines.recv().await {
        let (number, response) = match serde_json::from_str::<RequestMessage>(&line) {
            Ok(RequestMessage { number, request }) => (number, agent.answer(request).await),
            Err(error) => (0, Response::Failed(format!("this is not a valid request: {error}"))),
        };
        if write_response(number, response).is_err() {
            break;
        }
    }
    Ok(())
}

/// The lines of standard input, until it ends. A separate thread waits for them, so that the agent can end at
/// any time.
fn input() -> mpsc::UnboundedReceiver<String> {
    let (lines, received) = mpsc::unbounded_channel();
    std::thread::spawn(move || {
        io::stdin().lines().map_while(Result::ok).try_for_each(|line| lines.send(line))
    });
    received
}

/// The listener must start before the rule is written: packets pass while nobody listens.
async fn start_holding() -> Result<(Queue, String)> {
    let queue = Queue::start().context("packets cannot be held back here")?;
    Ok((queue, nfqueue_rule::fill().await?))
}

impl Agent {
    async fn answer(&self, request: Request) -> Response {
        let response = match request {
            Request::Set(part) => self.set(&part).await,
            Request::ProbeListen { probe } => {
                self.probes.listen(probe);
                Ok(Response::Listening)
            }
            Request::ProbeSend { probe, to, packets, every_ms } => {
                let sending = self.probes.send(probe, to, packets, Duration::from_millis(every_ms));
                sending.map(|()| Response::Sending).map_err(Into::into)
            }
            Request::ProbeSeen { probe } => Ok(Response::Seen { packets: self.probes.seen(probe) }),
            Request::Show => nft_command::show().await.map(Response::Table),
        };
        response.unwrap_or_else(|error| Response::Failed(error.into()))
    }

    async fn set(&self, part: &Part) -> Result<Response> {
        // The packet queue changes first, so that no packet is treated by the old map. Waiting packets are
        // judged again by the new one.
        match &self.queue {
            Ok(queue) => queue.set(part)?,
            Err(error) if nft_rules::needs_hold(part) => bail!("{error}"),
            Err(_) => {}
        }
        nft_command::apply(&nft_rules::set(part, self.queue.is_ok())).await?;
        let at_ns = now_ns();
        let stands = nft_command::show().await?;
        let rules = stands.lines().filter(|line| line.contains("counter")).count();
        Ok(Response::Set { at_ns, rules })
    }
}

fn write_response(number: u64, answer: Response) -> io::Result<()> {
    let mut line = serde_json::to_vec(&ResponseMessage { number, answer })?;
    line.push(b'\n');
    let mut out = io::stdout().lock();
    out.write_all(&line)?;
    out.flush()
}
