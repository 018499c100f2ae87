//! Finds a response in the bytes of a connection (RFC 9112). `httparse` reads the lines, and this module
//! knows where the body ends.

use super::RawResponse;
use bytes::{Buf, BytesMut};
use httparse::{ParserConfig, Response, Status};
use hyper::HeaderMap;
use hyper::header::{HeaderName, HeaderValue};
use std::mem::{MaybeUninit, take};

const HEADERS_MAX: usize = 100;
/// For everything but the body. More than this is not from a server of secrets.
const LINES_BYTES_MAX: usize = 256 << 10;

/// It is no HTTP, or it ended too early.
#[derive(Debug, PartialEq)]
pub struct ParseError;

/// What comes next.
#[derive(Clone, Copy)]
enum Part {
    Head,
    Body(usize),
    BodyToTheEnd,
    ChunkSize,
    Chunk(usize),
    Trailers,
    Nothing,
}

pub struct ResponseParser {
    next: Part,
    may_have_body: bool,
    status: u16,
    headers: HeaderMap,
    body: BytesMut,
    /// Otherwise only those that begin with `X-Vault-`.
    pub keeps_all_headers: bool,
    pub keeps_connection: bool,
}

impl ResponseParser {
    /// The response to `HEAD` has no body, whatever its headers say.
    pub fn new(may_have_body: bool) -> Self {
        Self {
            next: Part::Head,
            may_have_body,
            status: 0,
            headers: Default::default(),
            body: Default::default(),
            keeps_all_headers: true,
            keeps_connection: false,
        }
    }

    /// Takes what it understands from `received`. Returns the response once it is complete.
    pub fn take(
        &mut self,
        received: &mut BytesMut,
        has_ended: bool,
    ) -> Result<Option<RawResponse>, ParseError> {
        while let Some(next) = self.take_part(received, has_ended)? {
            self.next = next;
        }
        match self.next {
            Part::Nothing => {
                let headers = take(&mut self.headers);
                let body = take(&mut self.body).freeze();
                Ok(Some(RawResponse { status: self.status, headers, body }))
            }
            Part::Head | Part::ChunkSize | Part::Trailers if received.len() > LINES_BYTES_MAX => {
                Err(ParseError)
            }
            _ if has_ended => Err(ParseError),
            _ => Ok(None),
        }
    }

    /// Returns the part that follows, or `None` while this one is incomplete.
    fn take_part(&mut self, received: &mut BytesMut, has_ended: bool) -> Result<Option<Part>, ParseError> {
        Ok(Some(match self.next {
            Part::Head => return self.take_head(received),
            Part::Body(length) if received.len() >= length => {
                self.body = received.split_to(length);
                Part::Nothing
            }
            Part::BodyToTheEnd if has_ended => {
                self.keeps_connection = false;
                Part::Body(received.len())
            }
            Part::ChunkSize => {
                let parsed = httparse::parse_chunk_size(received).map_err(|_| ParseError)?;
                let Status::Complete((length, size)) = parsed else { return Ok(None) };
                received.advance(length);
                if size == 0 { Part::Trailers } else { Part::Chunk(size.try_into().map_err(|_| ParseError)?) }
            }
            Part::Chunk(size) if received.len() >= size.saturating_add(2) => {
                self.body
                    .extend_from_slice(received.split_to(size + 2).strip_suffix(b"\r\n").ok_or(ParseError)?);
                Part::ChunkSize
            }
            Part::Trailers => {
                let Some(length) = received.windows(2).position(|two| two == b"\r\n") else {
                    return Ok(None);
                };
                received.advance(length + 2);
                if length == 0 { Part::Nothing } else { Part::Trailers }
            }
            _ => return Ok(None),
        }))
    }

    fn take_head(&mut self, received: &mut BytesMut) -> Result<Option<Part>, ParseError> {
        let mut lines = [const { MaybeUninit::uninit() }; HEADERS_MAX];
        let mut head = Response::new(&mut []);
        let parsed =
            ParserConfig::default().parse_response_with_uninit_headers(&mut head, received, &mut lines);
        let Status::Complete(head_length) = parsed.map_err(|_| ParseError)? else { return Ok(None) };
        self.status = head.code.ok_or(ParseError)?;
        self.keeps_connection = head.version == Some(1);
        self.headers.clear();
        let mut length = None;
        let mut is_chunked = None;
        for line in head.headers.iter() {
            let name = line.name;
            if name.eq_ignore_ascii_case("content-length") {
                let declared: usize =
                    str::from_utf8(line.value).ok().and_then(|text| text.parse().ok()).ok_or(ParseError)?;
                if *length.get_or_insert(declared) != declared {
                    return Err(ParseError);
                }
            } else if name.eq_ignore_ascii_case("transfer-encoding") {
                is_chunked = Some(lists(line.value, b"chunked"));
            } else if name.eq_ignore_ascii_case("connection") && lists(line.value, b"close") {
                self.keeps_connection = false;
            }
            if self.keeps_all_headers
                || name.get(..8).is_some_and(|start| start.eq_ignore_ascii_case("x-vault-"))
            {
                let name = HeaderName::from_bytes(name.as_bytes()).map_err(|_| ParseError)?;
                self.headers.append(name, HeaderValue::from_bytes(line.value).map_err(|_| ParseError)?);
            }
        }
        received.advance(head_length);
        Ok(Some(match (self.status, is_chunked, length) {
            (100..200, ..) => Part::Head,
            (204 | 304, ..) => Part::Nothing,
            _ if !self.may_have_body => Part::Nothing,
            (_, Some(true), _) => Part::ChunkSize,
            (_, None, Some(length)) => Part::Body(length),
            _ => Part::BodyToTheEnd,
        }))
    }
}

fn lists(value: &[u8], word: &[u8]) -> bool {
    value.split(|byte| *byte == b',').any(|listed| listed.trim_ascii().eq_ignore_ascii_case(word))
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::rngs::ChaCha12Rng;
    use rand::{RngExt, SeedableRng};

    /// Self-delimiting responses: with their status, their body, and whether the connection stays.
    const RESPONSES: [(&str, u16, &str, bool); 7] = [
        ("HTTP/1.1 200 OK\r\nContent-Length: 5\r\nX-A: b\r\n\r\nhello", 200, "hello", true),
        ("HTTP/1.1 200 OK\r\ncontent-length: 1\r\ncontent-length: 1\r\n\r\nx", 200, "x", true),
        ("HTTP/1.1 204 No Content\r\n\r\n", 204, "", true),
        ("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 503 No\r\ncontent-length: 0\r\n\r\n", 503, "", true),
        ("HTTP/1.0 400 Bad\r\ncontent-length: 1\r\n\r\nx", 400, "x", false),
        ("HTTP/1.1 200 OK\r\nConnection: x, Close\r\ncontent-length: 0\r\n\r\n", 200, "", false),
        (
            "HTTP/1.1 200 OK\r\ncontent-length: 1\r\nTransfer-Encoding: chunked\r\n\r\n\
             2;x=y\r\n\r\n\r\nA\r\n0123456789\r\n0\r\nlate: 1\r\n\r\n",
            200,
            "\r\n0123456789",
            true,
        ),
    ];

    /// Reads the text as it arrives in pieces of this size, and then ends.
    fn read(text: &[u8], size: usize) -> Result<(u16, Vec<u8>, bool), ParseError> {
        let mut reading = ResponseParser::new(true);
        let mut received = BytesMut::new();
        for piece in text.chunks(size).chain([&[][..]]) {
            received.extend_from_slice(piece);
            if let Some(response) = reading.take(&mut received, piece.is_empty())? {
                return Ok((response.status, response.body.to_vec(), reading.keeps_connection));
            }
        }
        panic!("it waits for more after the end");
    }

    #[test]
    fn an_answer_is_the_same_in_any_pieces_and_no_part_of_it_is_an_answer() {
        for (text, status, body, keeps) in RESPONSES {
            for size in 1..=text.len() {
                assert_eq!(read(text.as_bytes(), size), Ok((status, body.into(), keeps)), "{text}");
                assert_eq!(read(&text.as_bytes()[..size - 1], 7), Err(ParseError), "{text}");
            }
        }
    }

    #[test]
    fn a_body_without_a_length_ends_with_the_connection_and_head_has_none() {
        assert_eq!(read(b"HTTP/1.1 200 OK\r\n\r\nall", 2), Ok((200, "all".into(), false)));
        let mut received = BytesMut::from("HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\n");
        let response = ResponseParser::new(false).take(&mut received, false).unwrap().unwrap();
        assert_eq!((response.body.len(), response.headers["content-length"].as_bytes()), (0, &b"5"[..]));
    }

    #[test]
    fn lengths_that_cannot_be_right_are_refused() {
        for rest in [
            "content-length: 1\r\ncontent-length: 2\r\n\r\nxx",
            "content-length: -1\r\n\r\nx",
            "transfer-encoding: chunked\r\n\r\n1\r\nxx\r\n0\r\n\r\n",
            "transfer-encoding: chunked\r\n\r\nffffffffffffffff\r\nx\r\n0\r\n\r\n",
        ] {
            assert_eq!(read(format!("HTTP/1.1 200 OK\r\n{rest}").as_bytes(), 99), Err(ParseError), "{rest}");
        }
        let endless = format!("HTTP/1.1 200 OK\r\nx: {}", "y".repeat(LINES_BYTES_MAX));
        assert!(ResponseParser::new(true).take(&mut endless.as_str().into(), false).is_err());
    }

    #[test]
    fn damaged_answers_read_the_same_in_any_pieces() {
        let mut rng = ChaCha12Rng::seed_from_u64(1);
        for (text, ..) in RESPONSES.iter().cycle().take(20_000) {
            let mut text = text.as_bytes().to_vec();
            for _ in 0..rng.random_range(1..4) {
                let at = rng.random_range(0..text.len());
                text[at] = b"\r\n:;, 019fx\0\xff"[rng.random_range(0..13)];
            }
            assert_eq!(
                read(&text, rng.random_range(1..9)),
                read(&text, text.len()),
                "{}",
                text.escape_ascii()
            );
        }
    }
}
