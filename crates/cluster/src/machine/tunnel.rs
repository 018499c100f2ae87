//! Carries many connections over one pair of pipes. One end opens them, and the other accepts them.

use crate::tasks::spawn;
use std::collections::HashMap;
use std::io::{self, ErrorKind};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream};
use tokio::sync::mpsc;
use tokio::time::timeout;

const HEARTBEAT_EVERY: Duration = Duration::from_secs(2);
/// A connection that is cut without a word ends nothing by itself.
const SILENT_FOR_MAX: Duration = Duration::from_secs(30);
const PAYLOAD_MAX: usize = u16::MAX as usize;

pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

#[derive(Clone, Copy)]
enum FrameKind {
    Heartbeat,
    Open,
    Data,
    Close,
}

struct Frame {
    kind: FrameKind,
    connection: u32,
    payload: Vec<u8>,
}

impl Frame {
    fn empty(kind: FrameKind, connection: u32) -> Self {
        Self { kind, connection, payload: Vec::new() }
    }

    fn bytes(&self) -> Vec<u8> {
        let len = self.payload.len() as u16;
        [&[self.kind as u8][..], &self.connection.to_be_bytes(), &len.to_be_bytes(), &self.payload].concat()
    }

    async fn read(from: &mut (impl AsyncRead + Unpin)) -> io::Result<Self> {
        let kinds = [FrameKind::Heartbeat, FrameKind::Open, FrameKind::Data, FrameKind::Close];
        let kind = *kinds.get(usize::from(from.read_u8().await?)).ok_or(ErrorKind::InvalidData)?;
        let connection = from.read_u32().await?;
        let mut payload = vec![0; from.read_u16().await?.into()];
        from.read_exact(&mut payload).await?;
        Ok(Self { kind, connection, payload })
    }
}

#[derive(Clone)]
struct Connections {
    outgoing: mpsc::Sender<Frame>,
    /// Unbounded, so that a connection that is not read blocks no other.
    incoming: Arc<Mutex<HashMap<u32, mpsc::UnboundedSender<Vec<u8>>>>>,
}

impl Connections {
    fn add(&self, connection: u32) -> DuplexStream {
        let (near, far) = tokio::io::duplex(PAYLOAD_MAX);
        let (mut reader, mut writer) = tokio::io::split(far);
        let outgoing = self.outgoing.clone();
        let (sender, mut received) = mpsc::unbounded_channel();
        self.incoming.lock().unwrap().insert(connection, sender);
        spawn(async move {
            while let Some(payload) = received.recv().await {
                writer.write_all(&payload).await?;
            }
            writer.shutdown().await
        });
        spawn(async move {
            let mut buffer = vec![0; PAYLOAD_MAX];
            while let Ok(len @ 1..) = reader.read(&mut buffer).await {
                outgoing
                    .send(Frame { kind: FrameKind::Data, connection, payload: buffer[..len].to_vec() })
                    .await?;
            }
            outgoing.send(Frame::empty(FrameKind::Close, connection)).await
        });
        near
    }

    async fn receive(
        &self,
        mut input: impl AsyncRead + Unpin,
        accepted: mpsc::UnboundedSender<DuplexStream>,
    ) -> io::Result<()> {
        loop {
            let Frame { kind, connection, payload } =
                timeout(SILENT_FOR_MAX, Frame::read(&mut input)).await??;
            match kind {
                FrameKind::Heartbeat => {}
                FrameKind::Open => {
                    let _ = accepted.send(self.add(connection));
                }
                FrameKind::Data => {
                    drop(self.incoming.lock().unwrap().get(&connection).map(|it| it.send(payload)))
                }
                FrameKind::Close => {
                    self.incoming.lock().unwrap().remove(&connection);
                }
            }
        }
    }
}

async fn send(mut frames: mpsc::Receiver<Frame>, mut output: impl AsyncWrite + Unpin) -> io::Result<()> {
    while let Some(frame) =
        timeout(HEARTBEAT_EVERY, frames.recv()).await.unwrap_or(Some(Frame::empty(FrameKind::Heartbeat, 0)))
    {
        output.write_all(&frame.bytes()).await?;
        output.flush().await?;
    }
    Ok(())
}

pub struct Tunnel {
    connections: Connections,
    accepted: mpsc::UnboundedReceiver<DuplexStream>,
    opened: u32,
}

impl Tunnel {
    /// All connections end when a pipe does, or when the other end falls silent.
    pub fn over(
        input: impl AsyncRead + Send + Unpin + 'static,
        output: impl AsyncWrite + Send + Unpin + 'static,
    ) -> Self {
        let (outgoing, frames) = mpsc::channel(16);
        let (acceptor, accepted) = mpsc::unbounded_channel();
        let connections = Connections { outgoing, incoming: Arc::default() };
        let served = connections.clone();
        spawn(async move {
            let ended = tokio::try_join!(served.receive(input, acceptor), send(frames, output));
            tracing::debug!("the tunnel ended: {ended:?}");
            served.incoming.lock().unwrap().clear();
        });
        Self { connections, accepted, opened: 0 }
    }

    /// Relays `stream` to what the other end accepts next.
    pub async fn open(&mut self, stream: impl Stream + 'static) {
        self.opened += 1;
        let connection = self.connections.add(self.opened);
        if self.connections.outgoing.send(Frame::empty(FrameKind::Open, self.opened)).await.is_ok() {
            spawn(relay(connection, stream));
        }
    }

    /// `None` once the tunnel has ended.
    pub async fn accept(&mut self) -> Option<DuplexStream> {
        self.accepted.recv().await
    }
}

/// The ends of the two streams report any error themselves.
pub async fn relay(mut one: impl Stream, mut other: impl Stream) {
    let _ = tokio::io::copy_bidirectional_with_sizes(&mut one, &mut other, PAYLOAD_MAX, PAYLOAD_MAX).await;
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{duplex, split};

    fn tunnel(stream: DuplexStream) -> Tunnel {
        let (input, output) = split(stream);
        Tunnel::over(input, output)
    }

    #[tokio::test]
    async fn a_connection_that_is_not_read_blocks_no_other() {
        let (one, other) = duplex(1001);
        let mut opening = tunnel(one);
        let mut accepting = tunnel(other);
        let mut all = Vec::new();
        for len in [5 * PAYLOAD_MAX + 1, 0, 7] {
            let (mut near, far) = duplex(4096);
            let sent: Vec<_> = (0..len).map(|index| (index % 251) as u8).collect();
            opening.open(far).await;
            near.write_all(&sent).await.unwrap();
            all.push((sent, accepting.accept().await.unwrap()));
        }
        for (sent, mut accepted) in all.into_iter().rev() {
            let mut received = Vec::new();
            accepted.read_to_end(&mut received).await.unwrap();
            assert!(received == sent);
        }
    }

    #[tokio::test]
    async fn text_in_place_of_a_frame_ends_all_connections() {
        let (one, mut other) = duplex(64);
        let mut accepting = tunnel(one);
        other
            .write_all(&[Frame::empty(FrameKind::Open, 1).bytes(), b"exec format error".into()].concat())
            .await
            .unwrap();
        assert!(accepting.accept().await.unwrap().read_u8().await.is_err());
        assert!(accepting.accept().await.is_none());
    }
}
