//! Sends and receives files, such as snapshots of many GB, without holding them in memory.

use crate::external_http::reason;
use crate::quota::QuotaRefusals;
use crate::{Client, ClientError, Response};
use bytes::Bytes;
use hyper::body::{Body, Frame, SizeHint};
use reqwest::Method;
use std::fs::File;
use std::io::{self, Read, Write};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::sync::mpsc;

/// A piece is read while the one before it is sent.
const PIECE_BYTES: usize = 256 << 10;
const PIECES_AHEAD: usize = 4;

/// Receives the number of bytes so far.
pub type ProgressCallback = Box<dyn Fn(u64) + Send + Sync>;

impl Client {
    /// Uploads a file. `within` is for the whole request, the server's work included.
    pub async fn post_file(
        &self,
        path: &str,
        file: File,
        within: Duration,
        moved: ProgressCallback,
    ) -> Result<Response, ClientError> {
        let what = format!("POST {path}");
        let unread = |error: io::Error| ClientError::NoAnswer {
            what: what.clone(),
            why: format!("the file cannot be read: {error}"),
        };
        let bytes = file.metadata().map_err(unread)?.len();
        let body = FileBody { pieces: pieces_of(file), sent: 0, bytes, moved };
        let request = self.request(Method::POST, path).timeout(within).body(reqwest::Body::wrap(body));
        self.receive(request, &what).await?.0.expect_success(&what)
    }

    /// Downloads into a file, and returns the number of bytes.
    pub async fn get_file(&self, path: &str, file: &mut File, within: Duration) -> Result<u64, ClientError> {
        let what = format!("GET {path}");
        let no_answer =
            |error: reqwest::Error| ClientError::NoAnswer { what: what.clone(), why: reason(&error) };
        let mut backoff = self.quota.as_deref().map(QuotaRefusals::backoff);
        let mut response = loop {
            let request = self.request(Method::GET, path).timeout(within);
            let response = crate::request_log::send(request).await.map_err(no_answer)?;
            let Some(backoff) = &mut backoff else { break response };
            if !backoff.repeats(path, response.status().as_u16(), &[]).await {
                break response;
            }
        };
        let status = response.status().as_u16();
        if !response.status().is_success() {
            let headers = response.headers().clone();
            let bytes = response.bytes().await.map_err(no_answer)?;
            let body = serde_json::from_slice(&bytes).unwrap_or_default();
            let refusal = Response { status, headers, body };
            return Err(ClientError::Refused { what, status, errors: refusal.errors() });
        }
        let mut written = 0;
        while let Some(piece) = response.chunk().await.map_err(no_answer)? {
            file.write_all(&piece).map_err(|error| ClientError::NoAnswer {
                what: what.clone(),
                why: format!("the file cannot be written: {error}"),
            })?;
            written += piece.len() as u64;
        }
        Ok(written)
    }
}

struct FileBody {
    pieces: mpsc::Receiver<io::Result<Bytes>>,
    sent: u64,
    bytes: u64,
    moved: ProgressCallback,
}

impl Body for FileBody {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, io::Error>>> {
        let this = self.get_mut();
        let piece = ready!(this.pieces.poll_recv(context));
        if let Some(Ok(piece)) = &piece {
            this.sent += piece.len() as u64;
            (this.moved)(this.sent);
        }
        Poll::Ready(piece.map(|piece| piece.map(Frame::data)))
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.bytes.saturating_sub(self.sent))
    }
}

/// Reads the file on a thread that may block. It ends when the receiver is dropped.
fn pieces_of(mut file: File) -> mpsc::Receiver<io::Result<Bytes>> {
    let (sender, pieces) = mpsc::channel(PIECES_AHEAD);
    tokio::task::spawn_blocking(move || {
        loop {
            let mut piece = vec![0; PIECE_BYTES];
            let read = match file.read(&mut piece) {
                Ok(0) => return,
                Ok(count) => {
                    piece.truncate(count);
                    Ok(Bytes::from(piece))
                }
                Err(error) => Err(error),
            };
            let is_broken = read.is_err();
            if sender.blocking_send(read).is_err() || is_broken {
                return;
            }
        }
    });
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Endpoint;
    use std::io::{Seek, SeekFrom};
    use std::net::TcpListener;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU64, Ordering};

    /// Responds to each request with its body.
    fn echo(requests: usize) -> Endpoint {
        let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            for _ in 0..requests {
                let (mut stream, _) = listener.accept().unwrap();
                let mut head = Vec::new();
                let mut byte = [0];
                while !head.ends_with(b"\r\n\r\n") {
                    stream.read_exact(&mut byte).unwrap();
                    head.push(byte[0]);
                }
                let head = String::from_utf8(head).unwrap().to_ascii_lowercase();
                let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
                let mut body = vec![7; length.map_or(600_000, |length| length.parse().unwrap())];
                if length.is_some() {
                    stream.read_exact(&mut body).unwrap();
                }
                let head =
                    format!("HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {}\r\n\r\n", body.len());
                stream.write_all(head.as_bytes()).unwrap();
                stream.write_all(&body).unwrap();
            }
        });
        Endpoint::new(&url, None).unwrap()
    }

    #[tokio::test]
    async fn a_file_of_many_pieces_is_sent_and_received_whole() {
        let client = Client::new(&echo(2)).unwrap();
        let mut file = tempfile::tempfile().unwrap();
        let text = format!("\"{}\"", "x".repeat(PIECE_BYTES * 3));
        file.write_all(text.as_bytes()).unwrap();
        file.seek(SeekFrom::Start(0)).unwrap();
        let seen = Arc::new(AtomicU64::new(0));
        let moved = seen.clone();
        let moved: ProgressCallback = Box::new(move |bytes| moved.store(bytes, Ordering::Relaxed));
        let response = client.post_file("x", file, Duration::from_secs(9), moved).await.unwrap();
        assert_eq!(response.body.as_str().map(str::len), Some(PIECE_BYTES * 3));
        assert_eq!(seen.load(Ordering::Relaxed), text.len() as u64);

        let mut file = tempfile::tempfile().unwrap();
        assert_eq!(client.get_file("x", &mut file, Duration::from_secs(9)).await.unwrap(), 600_000);
        assert_eq!(file.metadata().unwrap().len(), 600_000);
    }
}
