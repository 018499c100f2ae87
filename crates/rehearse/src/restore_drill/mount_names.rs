//! Asks the restored server which mount or namespace each folder of its store belongs to.

use crate::replay::Server;
use std::collections::BTreeMap;

/// The path by the folder. What cannot be read keeps the name of its folder.
pub(super) async fn read(server: &Server) -> BTreeMap<String, String> {
    let mut names = BTreeMap::new();
    let mut namespaces = vec![(String::new(), String::new())];
    while let Some((namespace, prefix)) = namespaces.pop() {
        for (table, folder, parent) in [("mounts", "logical", ""), ("auth", "auth", "auth/")] {
            let mounts = server.read(&format!("{namespace}sys/{table}")).await.unwrap_or_default();
            for (path, mount) in mounts.as_object().into_iter().flatten() {
                let uuid = mount["uuid"].as_str().unwrap_or_default();
                names.insert(format!("{prefix}{folder}/{uuid}/"), format!("{namespace}{parent}{path}"));
            }
        }
        for name in server.list(&format!("{namespace}sys/namespaces")).await.unwrap_or_default() {
            let name = name.trim_end_matches('/');
            let read = server.read(&format!("{namespace}sys/namespaces/{name}")).await.unwrap_or_default();
            if let Some(id) = read["uuid"].as_str().or(read["id"].as_str()) {
                let path = format!("{namespace}{name}/");
                let folder = format!("namespaces/{id}/");
                names.insert(folder.clone(), path.clone());
                namespaces.push((path, folder));
            }
        }
    }
    names
}

/// Such as `secret/`, `tokens in team/`, or the folder itself.
pub(super) fn name_of(folder: &str, names: &BTreeMap<String, String>) -> String {
    if let Some(name) = names.get(folder) {
        return name.clone();
    }
    let (namespace, relative) = split_namespace(folder);
    let what = match relative {
        "core/" => "the server's own data",
        "sys/token/" => "tokens",
        "sys/expire/" => "leases",
        "sys/policy/" => "policies",
        _ => relative,
    };
    match names.get(namespace).map_or(namespace, String::as_str) {
        "" => what.to_owned(),
        namespace => format!("{what} in {namespace}"),
    }
}

/// The folder of the namespace, which is empty for the root, and the rest.
pub(super) fn split_namespace(key: &str) -> (&str, &str) {
    let rest = key.strip_prefix("namespaces/").and_then(|rest| rest.split_once('/'));
    key.split_at(rest.map_or(0, |(_, rest)| key.len() - rest.len()))
}
