//! The audit trail: it contains every request and every response, and no secrets.

use super::audit_log::is_hash;
use crate::{CaseError, Cases, Source, SpareConfig, Storage};
use serde_json::{Value, json};
use std::os::unix::net::UnixDatagram;
use std::sync::Mutex;
use std::time::Duration;

/// Part of the secrets that the audit file must not contain.
const CANARY: &str = "sk-proj-5e1f0c77d2ab";

pub fn register(cases: &mut Cases) {
    trail(cases);
    secrecy(cases);
    devices(cases);
}

fn trail(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "each request is logged as a request entry and a response entry with the same id";
    cases.add("sys/audit/request-and-response", source, meaning, |ctx| async move {
        let (audited, kv) = ctx.audited_kv2().await?;
        kv.quiet_put("a", json!({ "api_key": CANARY })).await?;
        audited.root.quietly().get(&kv.data("a")).await?.is(200)?;
        let (request, response) = audited.pair("read", &kv.data("a")).await?;
        let id = request.text("/request/id")?;
        request.has("/type", "request")?;
        response.has("/type", "response")?.has("/request/id", id)?;
        Ok(())
    });
    for (id, meaning, operation) in [
        ("sys/audit/creation-logged", "creating a secret is logged", "create"),
        ("sys/audit/update-logged", "updating a secret is logged", "update"),
        ("sys/audit/read-logged", "reading a secret is logged", "read"),
        ("sys/audit/deletion-logged", "deleting a secret is logged", "delete"),
    ] {
        cases.add(id, Source::AlphaPulse, meaning, move |ctx| async move {
            let (audited, kv) = ctx.audited_kv2().await?;
            let quiet = audited.root.quietly();
            let path = kv.data("a");
            kv.quiet_put("a", json!({ "color": "red" })).await?;
            kv.quiet_put("a", json!({ "color": "blue" })).await?;
            quiet.get(&path).await?.is(200)?;
            quiet.delete(&path).await?.is(204)?;
            let (request, response) = audited.pair(operation, &path).await?;
            request.has("/request/operation", operation)?.has("/request/path", path.as_str())?;
            response.has("/request/operation", operation)?.lacks("/error")?;
            Ok(())
        });
    }
    let meaning = "listing secrets is logged";
    cases.add("sys/audit/listing-logged", Source::AlphaPulse, meaning, |ctx| async move {
        let (audited, kv) = ctx.audited_kv2().await?;
        kv.quiet_put("a", json!({ "color": "red" })).await?;
        let path = format!("{}/metadata/", kv.path);
        audited.root.quietly().list(&path).await?.is(200)?;
        let (request, response) = audited.pair("list", &path).await?;
        request.has("/request/operation", "list")?;
        response.has("/request/path", path.as_str())?;
        Ok(())
    });
    let meaning = "a denied request is logged with its client and the permission error";
    cases.add("sys/audit/denied-logged", source, meaning, |ctx| async move {
        let (audited, kv) = ctx.audited_kv2().await?;
        let token = audited.root.powerless_token().await?;
        audited.root.as_token(&token).quietly().get(&kv.data("a")).await?.is(403)?;
        let (request, response) = audited.pair("read", &kv.data("a")).await?;
        request.that("/error", "says that permission was denied", denied)?;
        response.that("/error", "says that permission was denied", denied)?;
        response.that("/auth/accessor", "is hashed", is_hash)?;
        Ok(())
    });
    let meaning = "denied requests are found with grep '\"error\":\"permission denied\"'";
    cases.add("sys/audit/denied-found-by-grep", source, meaning, |ctx| async move {
        let (audited, kv) = ctx.audited_kv2().await?;
        let token = audited.root.powerless_token().await?;
        audited.root.as_token(&token).quietly().get(&kv.data("a")).await?.is(403)?;
        let (request, _) = audited.raw_pair("read", &kv.data("a")).await?;
        let entry: Value = serde_json::from_str(&request).map_err(CaseError::broken)?;
        let error = Some(format!("\"error\":{}", entry["error"])).filter(|field| request.contains(field));
        let seen = audited.root.seen("audit entry's error", json!({ "text": error }));
        seen.has("/text", "\"error\":\"permission denied\"")?;
        Ok(())
    });
    let meaning = "accesses to a path are found with grep '\"path\":\"secret/data/openai\"'";
    cases.add("sys/audit/path-found-by-grep", source, meaning, |ctx| async move {
        let (audited, kv) = ctx.audited_kv2().await?;
        kv.quiet_put("openai", json!({ "api_key": CANARY })).await?;
        audited.root.quietly().get(&kv.data("openai")).await?.is(200)?;
        let (request, response) = audited.raw_pair("read", &kv.data("openai")).await?;
        let word = format!("\"path\":\"{}\"", kv.data("openai"));
        let found = json!({ "request": request.contains(&word), "response": response.contains(&word) });
        audited.root.seen("grep", found).has("/request", true)?.has("/response", true)?;
        Ok(())
    });
    let meaning = "a request without a token is logged";
    cases.add("sys/audit/without-token-logged", source, meaning, |ctx| async move {
        let (audited, kv) = ctx.audited_kv2().await?;
        audited.root.anonymous().quietly().get(&kv.data("a")).await?.is(403)?;
        let (request, response) = audited.pair("read", &kv.data("a")).await?;
        request.lacks("/auth/client_token")?;
        response.that("/error", "says that permission was denied", denied)?;
        Ok(())
    });
    cases.add("sys/audit/failed-login-logged", source, "a failed login is logged", |ctx| async move {
        let audited = ctx.audited().await?;
        let mount = audited.root.auth("approle", "approle", json!({})).await?;
        let path = format!("auth/{mount}/login");
        let body = json!({ "role_id": "nobody", "secret_id": CANARY });
        audited.root.anonymous().quietly().post(&path, body).await?.is(400)?;
        let (request, response) = audited.pair("update", &path).await?;
        request.has("/request/path", path.as_str())?;
        response.that("/response/data/error", "is hashed", is_hash)?;
        response.lacks("/response/auth")?;
        Ok(())
    });
    let meaning = "the log contains one JSON object per line";
    cases.add("sys/audit/every-line-is-json", Source::AlphaPulse, meaning, |ctx| async move {
        let audited = ctx.audited().await?;
        audited.root.quietly().get("sys/mounts").await?.is(200)?;
        audited.raw_pair("read", "sys/mounts").await?;
        let text = audited.text()?;
        // The last line may be incomplete.
        let whole = text.rsplit_once('\n').map_or("", |(whole, _)| whole);
        let parsed = |line: &&str| serde_json::from_str::<Value>(line).is_ok_and(|entry| entry.is_object());
        let lines = whole.lines().count();
        let objects = whole.lines().filter(parsed).count();
        let seen =
            audited.root.seen("audit file", json!({ "not_json": lines - objects, "any": objects > 1 }));
        seen.has("/not_json", 0)?.has("/any", true)?;
        Ok(())
    });
}

fn secrecy(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "the log never contains the value of a secret, whether it is written or read";
    cases.add("sys/audit/no-plaintext", source, meaning, |ctx| async move {
        let (audited, kv) = ctx.audited_kv2().await?;
        let secret = format!("{CANARY}-{}", kv.path);
        kv.quiet_put("a", json!({ "api_key": secret })).await?;
        audited
            .root
            .quietly()
            .get(&kv.data("a"))
            .await?
            .is(200)?
            .has("/data/data/api_key", secret.as_str())?;
        audited.raw_pair("read", &kv.data("a")).await?;
        let text = audited.text()?;
        let found = json!({ "secret": text.contains(&secret), "path": text.contains(&kv.data("a")) });
        // The path must be found, which shows that the search works.
        audited.root.seen("audit file", found).has("/secret", false)?.has("/path", true)?;
        Ok(())
    });
    let meaning = "the log never contains a token in plaintext, whether it is created or used";
    cases.add("sys/audit/no-token", source, meaning, |ctx| async move {
        let (audited, kv) = ctx.audited_kv2().await?;
        let token = audited.root.powerless_token().await?;
        audited.root.as_token(&token).quietly().get(&kv.data("a")).await?.is(403)?;
        audited.raw_pair("read", &kv.data("a")).await?;
        let text = audited.text()?;
        let found = json!({ "token": text.contains(&token), "path": text.contains(&kv.data("a")) });
        audited.root.seen("audit file", found).has("/token", false)?.has("/path", true)?;
        Ok(())
    });
    let meaning = "the hash of a known value can be computed and found in the log";
    cases.add("sys/audit/hash-can-be-computed", source, meaning, |ctx| async move {
        let (audited, kv) = ctx.audited_kv2().await?;
        kv.quiet_put("a", json!({ "api_key": CANARY })).await?;
        audited.root.quietly().get(&kv.data("a")).await?.is(200)?;
        let (_, response) = audited.pair("read", &kv.data("a")).await?;
        let hash = audited.root.post("sys/audit-hash/main", json!({ "input": CANARY })).await?;
        let hash = hash.is(200)?.text("/data/hash")?;
        response.has("/response/data/data/api_key", hash)?;
        Ok(())
    });
}

fn devices(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "`vault audit enable file file_path=…` enables a file audit device";
    cases.add("sys/audit/enabled-by-command", source, meaning, |ctx| async move {
        let audited = ctx.audited().await?;
        let path = audited.root.name("file");
        let body = json!({ "type": "file", "options": { "file_path": format!("{path}.log") } });
        audited.root.put(&format!("sys/audit/{path}"), body).await?.is(204)?;
        Ok(())
    });
    let meaning = "`vault audit enable syslog` enables a syslog audit device";
    cases.add("sys/audit/syslog-enabled-by-command", source, meaning, |ctx| async move {
        // The machine's own syslog may be missing, and must not get these entries.
        let server = ctx.prepare_spare(SpareConfig::new(Storage::Memory))?;
        let _syslog = server.syslog()?;
        server.start().await.map_err(CaseError::Broken)?;
        let body = json!({ "type": "syslog", "options": { "tag": "vault", "facility": "AUTH" } });
        ctx.opened(&server).await?.put("sys/audit/syslog", body).await?.is(204)?;
        Ok(())
    });
    let meaning = "a file audit device that the configuration declares is enabled";
    cases.add("sys/audit/declared", source, meaning, |ctx| async move {
        let device = "audit \"file\" \"declared\" {\n  options {\n    file_path = \"audit.log\"\n  }\n}";
        let server = ctx.spare(SpareConfig::new(Storage::Memory).with(device)).await?;
        let devices = ctx.opened(&server).await?.get("sys/audit").await?;
        devices.is(200)?.has("/data/declared~1/type", "file")?;
        devices.has("/data/declared~1/options/file_path", "audit.log")?;
        Ok(())
    });
    let meaning = "a token without permission cannot list the audit devices";
    cases.add("sys/audit/devices-need-a-right", source, meaning, |ctx| async move {
        let audited = ctx.audited().await?;
        let token = audited.root.powerless_token().await?;
        audited.root.as_token(&token).get("sys/audit").await?.is(403)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "a syslog audit device with a tag and a facility is enabled, and logs requests";
    cases.add("sys/audit/syslog-declared", Source::AlphaPulse, meaning, |ctx| async move {
        let device =
            "audit \"syslog\" \"s\" {\n  options {\n    tag = \"vault\"\n    facility = \"AUTH\"\n  }\n}";
        let server = ctx.prepare_spare(SpareConfig::new(Storage::Memory).with(device))?;
        let syslog = server.syslog()?;
        server.start().await.map_err(CaseError::Broken)?;
        let root = ctx.opened(&server).await?;
        let devices = root.get("sys/audit").await?;
        devices.is(200)?.has("/data/s~1/type", "syslog")?.has("/data/s~1/options/facility", "AUTH")?;
        let logged = Mutex::new(Logged::default());
        ctx.eventually(Duration::from_secs(5), || async {
            let mut logged = logged.lock().unwrap();
            logged.take_from(&syslog);
            let seen = json!({ "tag": logged.tag, "request": logged.request, "response": logged.response });
            let seen = ctx.seen("syslog", seen);
            seen.has("/tag", "vault")?.has("/request", true)?.has("/response", true).map(drop)
        })
        .await?;
        Ok(())
    });
    let meaning = "a server that cannot write its audit log cannot be initialised and serves nothing";
    cases.add("sys/audit/unwritable-not-served", source, meaning, |ctx| async move {
        let device =
            "audit \"file\" \"main\" {\n  options {\n    file_path = \"nowhere/at/all/audit.log\"\n  }\n}";
        let server = ctx.spare(SpareConfig::new(Storage::Memory).with(device)).await?;
        // The server would create a missing folder, so a file takes its place.
        std::fs::write(server.folder.join("nowhere"), "").map_err(CaseError::broken)?;
        let on_server = ctx.of(&server);
        let init = on_server.put("sys/init", json!({ "secret_shares": 1, "secret_threshold": 1 })).await?;
        init.is_one_of(&[400, 500])?.error_has("audit")?;
        on_server.get("sys/health").await?.is_one_of(&[501, 503])?;
        Ok(())
    });
}

fn denied(error: &Value) -> bool {
    error.as_str().is_some_and(|error| error.trim_end().ends_with("permission denied"))
}

/// The syslog entries about `sys/audit`.
#[derive(Default)]
struct Logged {
    tag: String,
    request: bool,
    response: bool,
}

impl Logged {
    /// Reads entries of the form `<priority>time tag[pid]: entry`.
    fn take_from(&mut self, socket: &UnixDatagram) {
        let mut buffer = vec![0; 64 * 1024];
        while let Ok(length) = socket.recv(&mut buffer) {
            let text = String::from_utf8_lossy(&buffer[..length]);
            let Some((head, entry)) = text.split_once("]: ") else { continue };
            if !entry.contains("\"path\":\"sys/audit\"") {
                continue;
            }
            let tag = head.rsplit([' ', '[']).nth(1).unwrap_or_default();
            self.tag = tag.to_owned();
            self.request |= entry.contains("\"type\":\"request\"");
            self.response |= entry.contains("\"type\":\"response\"");
        }
    }
}
