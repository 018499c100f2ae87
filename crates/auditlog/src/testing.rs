//! Small entries in the shapes that the servers write, and the forms in which logs are kept.

use crate::reader::{check, read};
use crate::traffic_summary::Traffic;
use serde_json::{Value, json};
use std::collections::HashMap;
use std::io::Write;

/// A response to a read by a client, with the fields at some JSON pointers replaced.
pub fn entry(changes: &[(&str, Value)]) -> String {
    let mut entry = json!({
        "auth": {
            "client_token": "hmac-sha256:01", "display_name": "approle", "entity_id": "e1", "token_type": "service",
            "metadata": {"role_name": "web"}, "policy_results": {"allowed": true}, "token_policies": ["web", "default"],
        },
        "error": null,
        "request": {
            "data": null, "namespace": {"id": "root"}, "operation": "read", "path": "kv/a", "remote_address": "192.0.2.1",
            "request_uri": null, "wrap_ttl": null,
        },
        "time": "2026-01-02T03:04:05.5Z",
        "type": "response",
    });
    for (pointer, value) in changes {
        if *pointer == "/response" {
            entry["response"] = value.clone();
        } else {
            *entry.pointer_mut(pointer).unwrap() = value.clone();
        }
    }
    format!("{entry}\n")
}

pub fn at(path: &str) -> String {
    entry(&[("/request/path", json!(path))])
}

pub fn with_data(data: Value) -> String {
    entry(&[("/request/data", data)])
}

pub fn traffic(log: impl AsRef<[u8]>) -> Traffic {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(log.as_ref()).unwrap();
    let known = HashMap::from([("hmac-sha256:aa".to_owned(), "admin".to_owned())]);
    read(&[file.path().to_owned()], &known, &mut |_, _| ()).unwrap()
}

/// The message of `check`, or nothing.
pub fn refusal(log: impl AsRef<[u8]>) -> String {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(log.as_ref()).unwrap();
    check(&[file.path().to_owned()]).err().map(|error| error.to_string()).unwrap_or_default()
}

pub fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

fn pieces(mut line: &str, size: usize) -> Vec<&str> {
    let mut pieces = Vec::new();
    while !line.is_empty() {
        let end = (size.min(line.len())..).find(|end| line.is_char_boundary(*end)).unwrap();
        pieces.push(&line[..end]);
        line = &line[end..];
    }
    pieces
}

fn cri(line: &str) -> String {
    let partial =
        pieces(line, 100).into_iter().map(|piece| format!("2026-01-02T03:04:05Z stdout P {piece}\n"));
    let between = "2026-01-02T03:04:05Z stderr F \n";
    format!("{}2026-01-02T03:04:05Z stdout F\n", partial.collect::<Vec<_>>().join(between))
}

fn records(text: &str, record: impl Fn(&str) -> Value) -> String {
    pieces(text, 16 << 10).into_iter().map(|piece| format!("{}\n", record(piece))).collect()
}

/// Ways to save a line, which is given without its newline.
pub const WRAPPINGS: [fn(&str) -> String; 11] = [
    |line| format!("{line}\r\n"),
    |line| format!("\0\0\0{line}\n\n"),
    |line| format!("\u{feff}{line}\n"),
    |line| format!("Jan  2 03:04:05 host vault[7]: {line}\n"),
    |line| format!("[pod/vault-0/vault] 2026-01-02T03:04:05Z {{dc1}} {{\"zone\":\"a\"}} {line}\n"),
    |line| format!("{}\n", line.replace("\":", "\": ")),
    cri,
    |line| records(&format!("{line}\n"), |piece| json!({"log": piece, "stream": "stdout", "time": "2026"})),
    |line| records(line, |piece| json!({"MESSAGE": piece, "PRIORITY": "6"})),
    |line| records(line, |piece| json!({"log": {"offset": 1}, "message": piece, "type": "vault"})),
    |line| cri(line).lines().map(|line| format!("{}\n", json!({"message": line}))).collect(),
];

/// Ways to save a whole log.
pub const ENCODINGS: [fn(&str) -> Vec<u8>; 6] = [
    |log| log.into(),
    |log| log.as_bytes().chunks(5000).flat_map(gzip).collect(),
    |log| zstd::encode_all(log.as_bytes(), 1).unwrap(),
    |log| gzip(&zstd::encode_all(log.as_bytes(), 1).unwrap()),
    |log| format!("\u{feff}{log}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
    |log| gzip(&format!("\u{feff}{log}").encode_utf16().flat_map(u16::to_be_bytes).collect::<Vec<_>>()),
];
