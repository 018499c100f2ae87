//! Reads and writes entries of the copy's store that are JSON, through `sys/raw`.

use crate::replay::Server;
use serde_json::{Value, json};

/// Null if there is no such entry, and `None` after an error.
pub async fn read(server: &Server, key: &str) -> Option<Value> {
    match server.read(&format!("sys/raw/{key}")).await? {
        Value::Null => Some(Value::Null),
        data => serde_json::from_str(data["value"].as_str()?).ok(),
    }
}

pub async fn write(server: &Server, key: &str, entry: &Value) -> Option<()> {
    server.write(&format!("sys/raw/{key}"), json!({ "value": entry.to_string() })).await.map(drop)
}

/// All keys in a folder and below it.
pub async fn keys_below(server: &Server, folder: String) -> Option<Vec<String>> {
    let mut keys = Vec::new();
    let mut folders = vec![folder];
    while let Some(folder) = folders.pop() {
        for name in server.list(&format!("sys/raw/{folder}")).await? {
            if name.ends_with('/') { &mut folders } else { &mut keys }.push(format!("{folder}{name}"));
        }
    }
    Some(keys)
}
