//! One HTTP/1.1 connection, which carries one request at a time.

use super::reading::Reading;
use super::{Failure, RawAnswer};
use bytes::{Bytes, BytesMut};
use futures_util::FutureExt;
use http_body_util::{BodyExt, Full};
use hyper::header::{CONTENT_LENGTH, HOST, HeaderValue, TRANSFER_ENCODING};
use hyper::{Method, Request};
use std::pin::Pin;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::task::unconstrained;
use tokio::time::{Instant, Sleep, sleep};

/// Most answers fit, so that one call reads them.
const READ_BYTES: usize = 4 << 10;

pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

pub struct Connection {
    stream: Box<dyn Stream>,
    request: Vec<u8>,
    received: BytesMut,
    reading: Reading,
    /// Only moved from one deadline to the next, which costs far less than a new timer.
    timer: Pin<Box<Sleep>>,
}

impl Connection {
    pub fn over(stream: impl Stream + 'static) -> Box<Self> {
        Box::new(Self {
            stream: Box::new(stream),
            request: Vec::new(),
            received: BytesMut::new(),
            reading: Reading::new(true),
            timer: Box::pin(sleep(Duration::ZERO)),
        })
    }

    /// Whether the server has neither closed it nor sent anything unasked. The runtime knows that without a system call.
    pub fn is_open(&mut self) -> bool {
        unconstrained(self.stream.read(&mut [0])).now_or_never().is_none()
    }

    /// Whether another request may follow the last answer.
    pub fn is_reusable(&self) -> bool {
        self.reading.keeps_connection && self.received.is_empty()
    }

    /// Takes the request for the next exchange.
    pub fn prepare(&mut self, request: &mut Request<Full<Bytes>>, host: &HeaderValue) {
        let frame = request.body_mut().frame().now_or_never().flatten();
        let body = frame.and_then(|Ok(frame)| frame.into_data().ok()).unwrap_or_default();
        let method = request.method();
        let target = request.uri().path_and_query().map_or("/", |target| target.as_str());
        self.reading = Reading::new(method != Method::HEAD);
        self.request.clear();
        let mut add = |parts: &[&[u8]]| parts.iter().for_each(|part| self.request.extend_from_slice(part));
        add(&[method.as_str().as_bytes(), b" ", target.as_bytes(), b" HTTP/1.1\r\n"]);
        if !request.headers().contains_key(HOST) {
            add(&[b"host: ", host.as_bytes(), b"\r\n"]);
        }
        for (name, value) in request.headers() {
            if name != CONTENT_LENGTH && name != TRANSFER_ENCODING {
                add(&[name.as_ref(), b": ", value.as_bytes(), b"\r\n"]);
            }
        }
        if !body.is_empty() || matches!(*method, Method::POST | Method::PUT | Method::PATCH) {
            add(&[b"content-length: ", body.len().to_string().as_bytes(), b"\r\n"]);
        }
        add(&[b"\r\n", &body]);
    }

    /// After a failure the connection must be dropped, because the answer may still come.
    pub async fn exchange(&mut self, deadline: Instant) -> Result<RawAnswer, Failure> {
        self.timer.as_mut().reset(deadline);
        let answered = async {
            self.stream.write_all(&self.request).await.ok()?;
            self.stream.flush().await.ok()?;
            loop {
                self.received.reserve(READ_BYTES);
                let has_ended = self.stream.read_buf(&mut self.received).await.ok()? == 0;
                if let Some(answer) = self.reading.take(&mut self.received, has_ended).ok()? {
                    return Some(answer);
                }
            }
        };
        tokio::select! {
            biased;
            answer = answered => answer.ok_or(Failure::Reset),
            () = &mut self.timer => Err(Failure::Timeout),
        }
    }
}
