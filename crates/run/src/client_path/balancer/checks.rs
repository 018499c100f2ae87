//! Asks HAProxy for the results of its health checks.

use std::collections::BTreeMap;
use std::io;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// The fields of each server in `show stat`.
#[derive(Default)]
pub struct Checks(Vec<BTreeMap<String, String>>);

impl Checks {
    /// Without a backend, those of all.
    pub async fn ask(mut stream: TcpStream, backend: Option<&str>) -> io::Result<Self> {
        let mut table = String::new();
        stream.write_all(b"show stat -1 4 -1 typed\n").await?;
        stream.read_to_string(&mut table).await?;
        Ok(Self::parse(&table, backend))
    }

    /// A line is `S.2.1.17.status.1:SGP:str:UP`.
    fn parse(table: &str, backend: Option<&str>) -> Self {
        let mut servers = BTreeMap::<_, BTreeMap<String, String>>::new();
        for line in table.lines() {
            if let [key, _, _, value] = Vec::from_iter(line.splitn(4, ':'))[..]
                && let [_, proxy, server, _, name, ..] = Vec::from_iter(key.split('.'))[..]
            {
                servers.entry((proxy, server)).or_default().insert(name.into(), value.into());
            }
        }
        servers.retain(|_, fields| backend.is_none() || fields.get("pxname").map(String::as_str) == backend);
        Self(servers.into_values().collect())
    }

    fn column(&self, name: &'static str) -> impl Iterator<Item = &str> {
        self.0.iter().map(move |fields| fields.get(name).map_or("", |value| value.trim_start_matches("* ")))
    }

    /// Until its first check, HAProxy sends requests to every node, and clients would keep those connections.
    pub fn are_complete(&self) -> bool {
        self.column("check_status").all(|status| status != "INI")
    }

    /// A check timed out, as it may on a busy machine, or a server is on its way up or down.
    pub fn may_change(&self) -> bool {
        self.column("check_status").any(|status| status.ends_with("TOUT"))
            || self.column("status").any(|status| status.starts_with("DOWN") && status.contains('/'))
    }

    /// Such as `a, b: DOWN, Layer7 wrong status 400 (Bad Request)`.
    pub fn describe(&self) -> String {
        let mut by_state = BTreeMap::<_, Vec<_>>::new();
        for fields in &self.0 {
            let [name, status, result, code, detail] =
                ["svname", "status", "check_desc", "check_code", "last_chk"]
                    .map(|name| fields.get(name).map_or("", String::as_str));
            let state =
                format!("{} ({detail})", format!("{status}, {result} {code}").trim_end_matches([',', ' ']));
            by_state.entry(state.replace(" ()", "")).or_default().push(name);
        }
        Vec::from_iter(by_state.iter().map(|(state, names)| format!("{}: {state}", names.join(", "))))
            .join("; ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_backend_of_the_cluster_counts() {
        let table = "S.2.1.0.pxname.1:K:str:v\nS.2.1.1.svname.1:K:str:a\nS.2.1.17.status.1:S:str:DOWN\n\
                     S.2.1.56.last_chk.1:M:str:a: b\nS.3.1.36.check_status.1:M:str:* INI\n";
        assert!(!Checks::parse(table, None).are_complete());
        let own = Checks::parse(table, Some("v"));
        assert_eq!((own.are_complete(), &*own.describe()), (true, "a: DOWN (a: b)"));
    }
}
