//! Clusters for unit tests, whose hooks are one shell line each. The only node of the first is a thread of
//! this process and responds unless the file `down` exists. The second has three nodes that can be cut off,
//! and clocks.

use serde_json::json;
use std::io::{Read, Write};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::time::Instant;
use vaultquake_client::testing::Scripted;
use vaultquake_model::{AttachFile, AttachNode, HookName, NodeId};

pub const CLUSTER_ID: &str = "cl-1";

pub struct FakeCluster {
    pub folder: tempfile::TempDir,
    pub file: AttachFile,
}

impl FakeCluster {
    /// Starts the node, unsealed. The token file that its attach file names does not exist.
    pub fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let down = folder.path().join("down");
        let hooks = [
            (HookName::Kill, format!("touch '{}'", down.display())),
            (HookName::Start, format!("rm '{}'", down.display())),
        ];
        let node = AttachNode {
            id: NodeId::new("n1"),
            api_addr: format!("http://127.0.0.1:{port}"),
            tls_server_name: None,
            hooks: hooks.into(),
            audit_file: None,
            log_file: None,
            data_dir: None,
        };
        let file = AttachFile {
            nodes: vec![node],
            token_file: folder.path().join("no-token"),
            disposable: Some(CLUSTER_ID.into()),
            ..AttachFile::default()
        };
        // The thread ends with the process of the tests.
        std::thread::spawn(move || listener.incoming().flatten().for_each(|stream| answer(stream, &down)));
        Self { folder, file }
    }

    /// Starts three nodes, of which `n1` leads. Somebody writes all the time. The file `ID-cut` cuts a node
    /// off, and `ID-clock` contains how many seconds its clock is ahead.
    pub async fn of_three() -> Self {
        let mut fake = Self::start();
        let first = fake.file.nodes.remove(0);
        let began = Instant::now();
        for id in ["n1", "n2", "n3"] {
            let server = one_of_three(fake.folder.path(), id, began).await;
            let hooks = [
                (HookName::Isolate, "echo $VQ_UNDO_AFTER_S > $VQ_NODE-cut"),
                (HookName::HealIsolate, "rm $VQ_NODE-cut"),
                (HookName::ShiftClock, "echo $VQ_SHIFT_S > $VQ_NODE-clock"),
                (HookName::HealClock, "rm $VQ_NODE-clock"),
            ];
            fake.file.nodes.push(AttachNode {
                id: NodeId::new(id),
                api_addr: server.endpoint.url,
                hooks: hooks.map(|(hook, command)| (hook, command.to_owned())).into(),
                ..first.clone()
            });
        }
        fake
    }

    pub fn down(&self) -> PathBuf {
        self.folder.path().join("down")
    }

    pub fn n1(&self) -> NodeId {
        self.file.nodes[0].id.clone()
    }
}

async fn one_of_three(folder: &Path, id: &str, began: Instant) -> Scripted {
    let cut = folder.join(format!("{id}-cut"));
    let clock = folder.join(format!("{id}-clock"));
    let leads = id == "n1";
    let mut index = 0;
    Scripted::start(move |_, _| {
        let is_cut = cut.exists();
        if !is_cut {
            index = began.elapsed().as_millis() as u64 + 1;
        }
        let ahead_s = std::fs::read_to_string(&clock).ok().and_then(|text| text.trim().parse::<i64>().ok());
        let now_s = jiff::Timestamp::now().as_second() + ahead_s.unwrap_or(0);
        let body = json!({
            "cluster_id": CLUSTER_ID, "version": "2.7.2", "sealed": false, "type": "shamir", "t": 1,
            "is_self": leads && !is_cut, "raft_applied_index": index, "server_time_utc": now_s,
            "data": healthy_autopilot(),
        });
        Some((200, body))
    })
    .await
}

fn healthy_autopilot() -> serde_json::Value {
    json!({ "voters": ["n1", "n2", "n3"], "healthy": true, "failure_tolerance": 1 })
}

/// Sends the same response to every request, which is enough for these tests, and closes the connection.
fn answer(mut stream: std::net::TcpStream, down: &Path) {
    let mut head = Vec::new();
    let mut byte = [0];
    while !head.ends_with(b"\r\n\r\n") {
        match stream.read(&mut byte) {
            Ok(1) => head.push(byte[0]),
            _ => return,
        }
    }
    if down.exists() {
        return;
    }
    let body = json!({
        "cluster_id": CLUSTER_ID, "version": "2.7.2", "sealed": false, "type": "shamir", "t": 1,
        "data": healthy_autopilot(),
    });
    let body = body.to_string();
    let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\nconnection: close\r\n\r\n", body.len());
    let _ = stream.write_all((head + &body).as_bytes());
}
