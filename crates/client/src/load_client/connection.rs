//! One HTTP/1.1 connection, which carries one request at a time.

use super::request_encoder::RequestParts;
use super::response_parser::ResponseParser;
use super::{Failure, RawResponse};
use bytes::BytesMut;
use futures_util::FutureExt;
use hyper::header::{HeaderMap, HeaderValue};
use std::pin::Pin;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::task::unconstrained;
use tokio::time::{Instant, Sleep, sleep};

/// Most responses fit, so that one call reads them.
const READ_BYTES: usize = 4 << 10;

pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

pub struct Connection {
    stream: Box<dyn Stream>,
    request: Vec<u8>,
    received: BytesMut,
    reading: ResponseParser,
    /// Only moved from one deadline to the next, which costs far less than a new timer.
    timer: Pin<Box<Sleep>>,
}

impl Connection {
    pub fn over(stream: impl Stream + 'static) -> Box<Self> {
        Box::new(Self {
            stream: Box::new(stream),
            request: Vec::new(),
            received: BytesMut::new(),
            reading: ResponseParser::new(true),
            timer: Box::pin(sleep(Duration::ZERO)),
        })
    }

    /// Whether the server has neither closed it nor sent anything unasked. The runtime knows that without a
    /// system call.
    pub fn is_open(&mut self) -> bool {
        unconstrained(self.stream.read(&mut [0])).now_or_never().is_none()
    }

    /// Whether another request may follow the last response.
    pub fn is_reusable(&self) -> bool {
        self.reading.keeps_connection && self.received.is_empty()
    }

    /// Takes the request for the next exchange.
    pub fn prepare(&mut self, request: &RequestParts, host: &HeaderValue, carried: &HeaderMap) {
        self.reading = ResponseParser::new(request.method != "HEAD");
        self.reading.keeps_all_headers = request.headers.is_some();
        self.request.clear();
        request.write(host, carried, &mut self.request);
    }

    /// After a failure the connection must be dropped, because the response may still come.
    pub async fn exchange(&mut self, deadline: Instant) -> Result<RawResponse, Failure> {
        self.timer.as_mut().reset(deadline);
        let answered = async {
            self.stream.write_all(&self.request).await.ok()?;
            self.stream.flush().await.ok()?;
            loop {
                self.received.reserve(READ_BYTES);
                let has_ended = self.stream.read_buf(&mut self.received).await.ok()? == 0;
                if let Some(response) = self.reading.take(&mut self.received, has_ended).ok()? {
                    return Some(response);
                }
            }
        };
        tokio::select! {
            biased;
            response = answered => response.ok_or(Failure::Reset),
            () = &mut self.timer => Err(Failure::Timeout),
        }
    }
}
