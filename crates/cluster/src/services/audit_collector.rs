//! A collector of audit entries, to which the socket audit device of a server sends them. The collector can
//! hang: it then accepts connections but reads nothing more. It can also be gone: it then refuses
//! connections.
//!
//! Entries contain hashed values, but are secret all the same. So the collector only counts them, and keeps
//! the request id of the newest ones in memory.

use crate::machine::ports::{self, ReservedPort};
use crate::machine::{poll_until, sockets};
use crate::tasks::spawn;
use rustix::io::ioctl_fionread;
use serde::Deserialize;
use std::collections::{HashSet, VecDeque};
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};

#[derive(Debug, thiserror::Error)]
#[error("the collector: {0}")]
pub struct CollectorError(String);

fn failed(reason: impl std::fmt::Display) -> CollectorError {
    CollectorError(reason.to_string())
}

type Done<T> = Result<T, CollectorError>;

/// Dropping this ends the collector.
pub struct Collector {
    port: ReservedPort,
    listen: OnceLock<SocketAddr>,
    shared: Arc<Shared>,
    serving: Mutex<Option<JoinHandle<()>>>,
    /// The counts at the time of the last fault.
    before: Mutex<Counts>,
}

/// What the collector has received.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Counts {
    /// Complete entries.
    entries: u64,
    /// Lines that are not entries, because they are cut off or not JSON.
    broken: u64,
    connections: u64,
}

struct Shared {
    mode: watch::Sender<Mode>,
    heard: Mutex<Heard>,
    open: Mutex<Vec<Arc<TcpStream>>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    Reads,
    Hangs,
    Gone,
}

/// So small that it fills up within seconds under a modest load, and the server's own buffer after it.
const RECEIVE_BUFFER: u32 = 16 << 10;
/// While the collector hangs, a connection with fewer unread bytes than this is not full. How much fits into
/// the buffer depends on how the kernel counts.
const FULL_MIN: u64 = 4 << 10;
/// A buffer that has not grown for this long is full.
const STILL_FOR: Duration = Duration::from_millis(500);
/// The segment size that is usual between machines.
const SEGMENT_MAX: u16 = 1_460;
const BACKLOG: u32 = 128;
const READ_MAX: usize = 64 << 10;
/// Longer than any entry that a server writes.
const ENTRY_MAX: usize = 8 << 20;
/// The number of request ids that are kept, the newest ones.
const IDS_MAX: usize = 16_384;
const EVERY: Duration = Duration::from_millis(20);
/// The wait after a failed accept, for example when no file descriptor was left. The next attempt may
/// succeed, but not at once.
const AFTER_ERROR: Duration = Duration::from_millis(5);
const REACTS_WITHIN: Duration = Duration::from_secs(5);

impl Collector {
    /// Reserves a port. The collector does not listen before [`Collector::open_at`].
    ///
    /// # Errors
    /// No port is free.
    pub fn reserve() -> Done<Self> {
        let mut ports = ports::reserve(1).map_err(failed)?;
        Ok(Self {
            port: ports.remove(0),
            listen: OnceLock::new(),
            shared: Arc::new(Shared {
                mode: watch::Sender::new(Mode::Reads),
                heard: Mutex::default(),
                open: Mutex::default(),
            }),
            serving: Mutex::default(),
            before: Mutex::default(),
        })
    }

    pub fn port(&self) -> u16 {
        self.port.port()
    }

    /// Listens at `host`, the address of this machine as nodes reach it.
    ///
    /// # Errors
    /// The port is in use there.
    pub fn open_at(&self, host: Ipv4Addr) -> Done<()> {
        let listen = SocketAddr::from((host, self.port()));
        self.listen.set(listen).map_err(|_| failed("it listens already"))?;
        self.serve(listen).map_err(failed)
    }

    fn counts(&self) -> Counts {
        self.shared.heard.lock().unwrap().counts
    }

    /// Whether an entry of this request has arrived, or arrives within this time.
    pub async fn has(&self, request_id: &str, within: Duration) -> bool {
        poll_until(within, || self.shared.heard.lock().unwrap().known.contains(request_id)).await
    }

    /// Stops reading. Returns the moment from which a connection's buffer was full, and the evidence.
    ///
    /// # Errors
    /// No buffer was full after this time, so no server was blocked.
    pub async fn hang(&self, within: Duration) -> Done<(Instant, String)> {
        let began = Instant::now();
        let before = self.note();
        self.shared.mode.send_replace(Mode::Hangs);
        let mut fullest = 0;
        let mut since = began;
        while fullest < FULL_MIN || since.elapsed() < STILL_FOR {
            if began.elapsed() >= within {
                let ms = within.as_millis();
                return Err(failed(format!(
                    "no buffer was full within {ms} ms, and only {fullest} bytes are unread"
                )));
            }
            tokio::time::sleep(EVERY).await;
            let now = self.waiting().into_iter().max().unwrap_or(0);
            if now != fullest {
                fullest = now;
                since = Instant::now();
            }
        }
        let waiting = self.waiting();
        let evidence = format!(
            "it accepts connections but reads nothing: {} bytes are unread on {} connections, and no more \
             came for {} ms; it had received {} entries",
            waiting.iter().sum::<u64>(),
            waiting.iter().filter(|bytes| **bytes > 0).count(),
            STILL_FOR.as_millis(),
            before.entries
        );
        Ok((since, evidence))
    }

    /// Reads again, beginning with what has been waiting.
    pub fn go_on(&self) -> String {
        let made = self.counts().connections - self.before.lock().unwrap().connections;
        self.shared.mode.send_replace(Mode::Reads);
        format!("it reads again; {made} new connections were opened in the meantime")
    }

    /// Closes every connection and refuses new ones. Returns the moment, and the evidence.
    ///
    /// # Errors
    /// Another program listens on the port.
    pub async fn leave(&self) -> Done<(Instant, String)> {
        let listen = self.address()?;
        let before = self.note();
        let open = self.shared.open.lock().unwrap().len();
        let at = Instant::now();
        self.shared.mode.send_replace(Mode::Gone);
        let serving = self.serving.lock().unwrap().take();
        if let Some(serving) = serving {
            let ended = tokio::time::timeout(REACTS_WITHIN, serving).await;
            ended.map_err(|_| failed("it did not end"))?.map_err(failed)?;
        }
        // A child that another thread has forked keeps the socket open until it executes its program.
        while !TcpStream::connect(listen)
            .await
            .is_err_and(|error| error.kind() == ErrorKind::ConnectionRefused)
        {
            if at.elapsed() > REACTS_WITHIN {
                return Err(failed(format!("{listen} still accepts connections")));
            }
            tokio::time::sleep(EVERY).await;
        }
        let entries = before.entries;
        Ok((
            at,
            format!(
                "its {open} connections are closed, and {listen} refuses new ones; it had received \
                 {entries} entries"
            ),
        ))
    }

    /// Listens again at the same address.
    ///
    /// # Errors
    /// The port is in use.
    pub fn come_back(&self) -> Done<String> {
        let listen = self.address()?;
        if self.serving.lock().unwrap().is_none() {
            self.serve(listen).map_err(failed)?;
        }
        Ok(format!("{listen} accepts connections again"))
    }

    /// The number of entries since the last fault.
    pub fn heard_since(&self) -> u64 {
        self.counts().entries - self.before.lock().unwrap().entries
    }

    /// Ends the collector.
    pub fn shut_down(&self) {
        self.shared.mode.send_replace(Mode::Gone);
    }

    fn note(&self) -> Counts {
        let counts = self.counts();
        *self.before.lock().unwrap() = counts;
        counts
    }

    fn address(&self) -> Done<SocketAddr> {
        self.listen.get().copied().ok_or_else(|| failed("it does not listen yet"))
    }

    fn serve(&self, listen: SocketAddr) -> io::Result<()> {
        let socket = TcpSocket::new_v4()?;
        // Connections that the collector closed may still occupy the port.
        socket.set_reuseaddr(true)?;
        socket.set_recv_buffer_size(RECEIVE_BUFFER)?;
        sockets::limit_segments(&socket, SEGMENT_MAX)?;
        socket.bind(listen)?;
        let listener = socket.listen(BACKLOG)?;
        self.shared.mode.send_replace(Mode::Reads);
        *self.serving.lock().unwrap() = Some(spawn(serve(listener, self.shared.clone())));
        Ok(())
    }

    /// The number of unread bytes on each open connection.
    fn waiting(&self) -> Vec<u64> {
        let open = self.shared.open.lock().unwrap();
        open.iter().map(|stream| ioctl_fionread(&**stream).unwrap_or(0)).collect()
    }
}

impl Drop for Collector {
    fn drop(&mut self) {
        self.shut_down();
    }
}

async fn serve(listener: TcpListener, shared: Arc<Shared>) {
    let mut mode = shared.mode.subscribe();
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            () = gone(&mut mode) => break,
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) => {
                    connections.spawn(receive(stream, shared.clone()));
                }
                Err(_) => tokio::time::sleep(AFTER_ERROR).await,
            },
            Some(_) = connections.join_next(), if !connections.is_empty() => {}
        }
    }
    drop(listener);
    while connections.join_next().await.is_some() {}
}

async fn gone(mode: &mut watch::Receiver<Mode>) {
    let _ = mode.wait_for(|mode| *mode == Mode::Gone).await;
}

/// Handles one connection from beginning to end.
async fn receive(stream: TcpStream, shared: Arc<Shared>) {
    let stream = Arc::new(stream);
    shared.open.lock().unwrap().push(stream.clone());
    shared.heard.lock().unwrap().counts.connections += 1;
    let mut lines = Lines::default();
    read(&stream, &shared, &mut lines).await;
    shared.open.lock().unwrap().retain(|open| !Arc::ptr_eq(open, &stream));
    if !lines.unfinished.is_empty() {
        shared.heard.lock().unwrap().counts.broken += 1;
    }
}

/// Reads from a connection while the collector reads. Returns when either side has closed the connection.
async fn read(stream: &TcpStream, shared: &Shared, lines: &mut Lines) {
    let mut mode = shared.mode.subscribe();
    let mut bytes = vec![0; READ_MAX];
    loop {
        let now = *mode.borrow_and_update();
        match now {
            Mode::Gone => return,
            Mode::Hangs => {
                let _ = mode.changed().await;
                continue;
            }
            Mode::Reads => {}
        }
        tokio::select! {
            biased;
            _ = mode.changed() => continue,
            readable = stream.readable() => if readable.is_err() { return },
        }
        match stream.try_read(&mut bytes) {
            Ok(0) => return,
            Ok(read) => lines.take(&bytes[..read], &mut shared.heard.lock().unwrap()),
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            Err(_) => return,
        }
    }
}

/// The bytes of one connection since the last complete entry.
#[derive(Default)]
struct Lines {
    unfinished: Vec<u8>,
}

impl Lines {
    fn take(&mut self, bytes: &[u8], heard: &mut Heard) {
        self.unfinished.extend_from_slice(bytes);
        let mut from = 0;
        while let Some(length) = self.unfinished[from..].iter().position(|byte| *byte == b'\n') {
            heard.take(&self.unfinished[from..from + length]);
            from += length + 1;
        }
        self.unfinished.drain(..from);
        if self.unfinished.len() > ENTRY_MAX {
            self.unfinished.clear();
            heard.counts.broken += 1;
        }
    }
}

#[derive(Default)]
struct Heard {
    counts: Counts,
    /// The ids of the newest requests, the oldest first.
    ids: VecDeque<String>,
    known: HashSet<String>,
}

#[derive(Deserialize)]
struct Entry {
    request: Request,
}

#[derive(Deserialize)]
struct Request {
    id: String,
}

impl Heard {
    fn take(&mut self, line: &[u8]) {
        let Ok(entry) = serde_json::from_slice::<Entry>(line) else {
            self.counts.broken += 1;
            return;
        };
        self.counts.entries += 1;
        let id = entry.request.id;
        // A request and its response have the same id.
        if !self.known.insert(id.clone()) {
            return;
        }
        self.ids.push_back(id);
        if self.ids.len() > IDS_MAX
            && let Some(oldest) = self.ids.pop_front()
        {
            self.known.remove(&oldest);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::AsyncWriteExt;

    const SOON: Duration = Duration::from_secs(5);

    fn entry(id: usize) -> String {
        format!(
            "{{\"type\":\"request\",\"request\":{{\"id\":\"r{id}\",\"path\":\"{}\"}}}}\n",
            "x".repeat(1_000)
        )
    }

    fn collector() -> Collector {
        let collector = Collector::reserve().unwrap();
        collector.open_at(Ipv4Addr::LOCALHOST).unwrap();
        collector
    }

    async fn dial(collector: &Collector) -> TcpStream {
        TcpStream::connect((Ipv4Addr::LOCALHOST, collector.port())).await.unwrap()
    }

    /// Sends entries until the connection is closed.
    async fn send_for_ever(collector: &Collector) -> JoinHandle<()> {
        let mut stream = dial(collector).await;
        tokio::spawn(async move {
            for id in 0.. {
                if stream.write_all(entry(id).as_bytes()).await.is_err() {
                    return;
                }
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        })
    }

    #[tokio::test]
    async fn entries_are_counted_and_their_request_ids_remembered() {
        let collector = collector();
        let mut stream = dial(&collector).await;
        let both = entry(1) + &entry(2);
        let (first, second) = both.as_bytes().split_at(700);
        stream.write_all(first).await.unwrap();
        stream.flush().await.unwrap();
        assert!(!collector.has("r1", Duration::from_millis(50)).await);
        stream.write_all(second).await.unwrap();
        assert!(collector.has("r1", SOON).await && collector.has("r2", SOON).await);
        // The response to the first request, a line that is not an entry, and half an entry.
        stream.write_all(format!("{}no entry\n{{\"request\"", entry(1)).as_bytes()).await.unwrap();
        drop(stream);
        assert!(poll_until(SOON, || collector.counts().broken == 2).await, "{:?}", collector.counts());
        assert_eq!(collector.counts(), Counts { entries: 3, broken: 2, connections: 1 });
        assert!(!collector.has("r3", Duration::ZERO).await);
    }

    #[tokio::test]
    async fn a_hanging_collector_fills_its_buffer_and_reads_it_later() {
        let collector = collector();
        let sending = send_for_ever(&collector).await;
        assert!(collector.has("r5", SOON).await);
        let (_, evidence) = collector.hang(SOON).await.unwrap();
        assert!(evidence.contains("unread on 1 connections"), "{evidence}");
        let heard = collector.counts().entries;
        // It still accepts connections.
        let mut late = dial(&collector).await;
        late.write_all(entry(1_000_000).as_bytes()).await.unwrap();
        assert!(!collector.has("r1000000", Duration::from_millis(100)).await);
        assert_eq!(collector.counts().entries, heard);
        let evidence = collector.go_on();
        assert!(evidence.contains("1 new connections"), "{evidence}");
        assert!(collector.has("r1000000", SOON).await && collector.heard_since() > 1);
        sending.abort();
    }

    #[tokio::test]
    async fn hanging_fails_if_no_server_is_blocked() {
        let collector = collector();
        let _silent = dial(&collector).await;
        let reason = collector.hang(Duration::from_millis(100)).await.unwrap_err().to_string();
        assert!(reason.contains("no buffer was full") && reason.contains("0 bytes"), "{reason}");
        // A few unread bytes are not a full buffer, however long they wait.
        let mut stream = dial(&collector).await;
        stream.write_all(entry(1).as_bytes()).await.unwrap();
        assert!(collector.hang(STILL_FOR * 2).await.is_err());
    }

    #[tokio::test]
    async fn a_collector_that_is_gone_refuses_connections_until_it_is_back() {
        let collector = collector();
        let sending = send_for_ever(&collector).await;
        assert!(collector.has("r1", SOON).await);
        let (_, evidence) = collector.leave().await.unwrap();
        assert!(evidence.contains("its 1 connections are closed"), "{evidence}");
        // A client that keeps sending notices it.
        tokio::time::timeout(SOON, sending).await.unwrap().unwrap();
        collector.come_back().unwrap();
        let mut stream = dial(&collector).await;
        stream.write_all(entry(1_000_000).as_bytes()).await.unwrap();
        assert!(collector.has("r1000000", SOON).await);
        assert!(collector.come_back().is_ok(), "it is there already");
    }
}
