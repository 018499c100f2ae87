//! A server on 127.0.0.1 that offers the files of releases. It can fail in several ways.

use rustls::ServerConfig;
use std::collections::HashMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::time::Duration;

#[derive(Clone)]
pub enum Reply {
    Whole(Vec<u8>),
    /// Sends a piece every 100 ms.
    Slow(Vec<u8>),
    /// Sends half of the file and closes the connection.
    CutOff(Vec<u8>),
    /// Sends half of the file and then nothing more.
    Stuck(Vec<u8>),
    /// Redirects to this address.
    Moved(String),
}

pub struct Host {
    /// The part of the address before `/VERSION/`.
    pub address: String,
    files: Arc<Mutex<HashMap<String, Reply>>>,
    asked: Arc<Mutex<Vec<String>>>,
}

impl Host {
    pub fn start() -> Self {
        Self::listen("http", |stream| Some(Box::new(stream)))
    }

    pub fn with_tls(config: Arc<ServerConfig>) -> Self {
        Self::listen("https", move |stream| {
            let connection = rustls::ServerConnection::new(config.clone()).ok()?;
            Some(Box::new(rustls::StreamOwned::new(connection, stream)))
        })
    }

    fn listen(
        scheme: &str,
        wrap: impl Fn(TcpStream) -> Option<Box<dyn Stream>> + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("{scheme}://{}/vault", listener.local_addr().unwrap());
        let host = Self { address, files: Arc::default(), asked: Arc::default() };
        let files = host.files.clone();
        let asked = host.asked.clone();
        let wrap = Arc::new(wrap);
        // The thread ends with the process of the tests.
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let files = files.clone();
                let asked = asked.clone();
                let wrap = wrap.clone();
                std::thread::spawn(move || wrap(stream).and_then(|stream| serve(stream, &files, &asked)));
            }
        });
        host
    }

    /// `name` is `VERSION/FILE`.
    pub fn put(&self, name: &str, reply: Reply) {
        self.files.lock().unwrap().insert(format!("/vault/{name}"), reply);
    }

    pub fn remove(&self, name: &str) {
        self.files.lock().unwrap().remove(&format!("/vault/{name}"));
    }

    /// The files that were requested since the last call.
    pub fn asked(&self) -> Vec<String> {
        std::mem::take(&mut self.asked.lock().unwrap())
    }
}

trait Stream: Read + Write + Send {}
impl<T: Read + Write + Send> Stream for T {}

fn serve(
    stream: Box<dyn Stream>,
    files: &Mutex<HashMap<String, Reply>>,
    asked: &Mutex<Vec<String>>,
) -> Option<()> {
    let mut stream = BufReader::new(stream);
    let mut request = String::new();
    stream.read_line(&mut request).ok()?;
    let mut header = String::from("-");
    while !header.trim().is_empty() {
        header.clear();
        stream.read_line(&mut header).ok()?;
    }
    let path = request.split_whitespace().nth(1)?.to_owned();
    asked.lock().unwrap().push(path.rsplit('/').next()?.to_owned());
    let reply = files.lock().unwrap().get(&path).cloned();
    let stream = stream.get_mut();
    let head = |status: &str, len: usize, more: &str| {
        format!("HTTP/1.1 {status}\r\nContent-Length: {len}\r\nConnection: close\r\n{more}\r\n").into_bytes()
    };
    let found = |content: &[u8]| head("200 OK", content.len(), "");
    match &reply {
        None => stream.write_all(&head("404 Not Found", 0, "")).ok()?,
        Some(Reply::Moved(to)) => {
            stream.write_all(&head("302 Found", 0, &format!("Location: {to}\r\n"))).ok()?;
        }
        Some(Reply::Whole(content)) => stream.write_all(&[found(content), content.clone()].concat()).ok()?,
        Some(Reply::Slow(content)) => {
            stream.write_all(&found(content)).ok()?;
            for piece in content.chunks(content.len().div_ceil(8)) {
                std::thread::sleep(Duration::from_millis(100));
                stream.write_all(piece).and_then(|()| stream.flush()).ok()?;
            }
        }
        Some(Reply::CutOff(content) | Reply::Stuck(content)) => {
            stream.write_all(&found(content)).ok()?;
            stream.write_all(&content[..content.len() / 2]).ok()?;
        }
    }
    stream.flush().ok()?;
    if let Some(Reply::Stuck(_)) = reply {
        // Waits until the client gives up.
        let _ = stream.read(&mut [0]);
    }
    Some(())
}
