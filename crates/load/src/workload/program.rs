//! `program`: an external client program that runs once for each operation, with the address of the chosen
//! node and a tenant's token.
//!
//! The token is only in the program's environment, because everybody on the machine can read arguments. The
//! data to write is on its standard input. Its output may contain secrets, so a limited part of it is saved
//! in the private folder.

use super::driver_trait::{DEADLINE, WorkloadDriver};
use crate::classify_response::{OperationResult, concluded};
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use serde_json::json;
use std::collections::{BTreeMap, HashMap};
use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use vaultquake_client::{LoadClient, ProxySettings};
use vaultquake_cluster::machine::{ProgramEnd, run_program};
use vaultquake_cluster::server::NO_CALLS_OUT;
use vaultquake_model::record::Journal;
use vaultquake_model::{ErrorKind, Event, ForeignContent, Outcome, Program};

/// The number of secrets that programs share. The history has none of their values.
const SECRETS: u32 = 16;
/// The maximum output of one run of a program.
const KEPT_BYTES: usize = 2 << 10;
/// The maximum output of all of them together.
const KEPT_BYTES_TOTAL: usize = 1 << 20;

/// What the programs of a run need to know about the cluster.
#[derive(Clone)]
pub struct ProgramPlan {
    /// The API address for each socket address.
    urls: BTreeMap<SocketAddr, String>,
    /// The trusted CA.
    ca: Option<PathBuf>,
    /// The certificate and key of a client, where the nodes require them.
    identity: Option<(PathBuf, PathBuf)>,
    /// Further variables for clients, by the last part of their names.
    more: Vec<(&'static str, String)>,
    proxies: ProxySettings,
    log: Arc<Mutex<ProgramOutput>>,
    home: PathBuf,
    /// Set once it is reported that a program could not be started.
    unstartable: Arc<AtomicBool>,
    /// The number of the secret for which each value was made.
    values: Arc<Mutex<HashMap<String, u32>>>,
}

struct ProgramOutput {
    file: File,
    left: usize,
}

impl ProgramPlan {
    /// `private` is the run's own folder for files that may contain secrets.
    pub fn new(private: &Path, urls: BTreeMap<SocketAddr, String>) -> io::Result<Self> {
        let home = private.join("home-of-programs");
        std::fs::create_dir_all(&home)?;
        let path = private.join("programs.log");
        let file = OpenOptions::new().create(true).append(true).mode(0o600).open(path)?;
        let log = Arc::new(Mutex::new(ProgramOutput { file, left: KEPT_BYTES_TOTAL }));
        Ok(Self {
            urls,
            ca: None,
            identity: None,
            more: Default::default(),
            proxies: Default::default(),
            log,
            home,
            unstartable: Default::default(),
            values: Arc::default(),
        })
    }

    pub fn trusting(self, ca: Option<PathBuf>, identity: Option<(PathBuf, PathBuf)>) -> Self {
        Self { ca, identity, ..self }
    }

    /// Sets a further variable, such as `NAMESPACE`.
    pub fn telling(self, more: Vec<(&'static str, String)>) -> Self {
        Self { more, ..self }
    }

    /// Sets the proxies that lead to the nodes.
    pub fn through(self, proxies: ProxySettings) -> Self {
        Self { proxies, ..self }
    }

    /// Gives a program the address of a node, a token, the certificates and the proxies. It gets no other
    /// variable of the user, because a token there would change its behaviour.
    pub fn set_client_env(&self, command: &mut Command, url: &str, token: &str) {
        command.env_clear().env("PATH", std::env::var_os("PATH").unwrap_or_default());
        command.env("HOME", &self.home).env("LANG", "C.UTF-8").env("TZ", "UTC").envs(NO_CALLS_OUT);
        command.envs(self.proxies.variables().iter().cloned());
        let files = |prefix: &str| {
            let identity = self.identity.as_ref();
            [
                (format!("{prefix}_CACERT"), self.ca.clone()),
                (format!("{prefix}_CLIENT_CERT"), identity.map(|(certificate, _)| certificate.clone())),
                (format!("{prefix}_CLIENT_KEY"), identity.map(|(_, key)| key.clone())),
            ]
        };
        for prefix in ["VAULT", "BAO"] {
            command.env(format!("{prefix}_ADDR"), url).env(format!("{prefix}_TOKEN"), token);
            command.envs(files(prefix).into_iter().filter_map(|(name, file)| Some((name, file?))));
            command.envs(self.more.iter().map(|(name, value)| (format!("{prefix}_{name}"), value)));
        }
    }

    /// New content for one of the programs' secrets.
    fn secret(&self, keys: &Keyspace, number: u32) -> serde_json::Value {
        let value = keys.fresh_value();
        self.values.lock().unwrap().insert(value.clone(), number);
        json!({ "api_key": name_of(number), "api_secret": value })
    }

    /// Saves the output of a program, below a line that says how it ended.
    pub fn keep(&self, at_ms: f64, what: &str, how: &str, output: &[u8]) {
        let mut log = self.log.lock().unwrap();
        let mut text = format!("--- {at_ms:.0} ms, {what}: {how}\n").into_bytes();
        text.extend_from_slice(output);
        if text.last() != Some(&b'\n') {
            text.push(b'\n');
        }
        if text.len() <= log.left {
            log.left -= text.len();
            // The output is only for people. Nothing is judged by it.
            let _ = log.file.write_all(&text);
        }
    }
}

pub struct ProgramWork {
    pub keys: Arc<Keyspace>,
    pub program: Program,
    pub plan: ProgramPlan,
    pub journal: Journal,
}

fn name_of(number: u32) -> String {
    format!("client-{number}")
}

/// Writes the secrets that programs read. Returns the number of those that could not be written.
pub async fn seed(keys: &Keyspace, plan: &ProgramPlan, client: &LoadClient, deadline: Duration) -> usize {
    let mut unwritten = 0;
    for number in 0..SECRETS {
        let path = keys.path_beside("data", number, &name_of(number));
        let secret = plan.secret(keys, number);
        let body = if keys.keeps_versions() { json!({ "data": secret }) } else { secret };
        let response = client.post(&path, Some(keys.writer_token(number)), &body.to_string(), deadline).await;
        unwritten += usize::from(concluded(response).outcome != Outcome::Ok);
    }
    unwritten
}

impl ProgramWork {
    /// Only a command with `{path}` is known to use the secret that it is given.
    fn printed_foreign_value(&self, output: &[u8], number: u32) -> bool {
        let values = self.plan.values.lock().unwrap();
        let is_own = |value: &str| values.get(value) == Some(&number);
        self.program.command.iter().any(|word| word.contains("{path}"))
            && self.keys.shows_only_foreign_values(&String::from_utf8_lossy(output), is_own)
    }

    fn command(&self, url: &str, number: u32) -> Command {
        let path = self.keys.below_mount(number, &name_of(number));
        let program = self.program.found.as_deref().unwrap_or(Path::new(""));
        let mut command = Command::new(program);
        command
            .args(self.program.arguments(self.keys.mount(), &path))
            .current_dir(self.program.working_folder());
        self.plan.set_client_env(&mut command, url, &self.keys.tenant(number).token);
        command.env("VQ_MOUNT", self.keys.mount()).env("VQ_PATH", &path);
        command
    }
}

#[async_trait]
impl WorkloadDriver for ProgramWork {
    fn deadline(&self) -> Duration {
        DEADLINE.max(self.program.timeout.0)
    }

    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let number = (draw % u64::from(SECRETS)) as u32;
        let subject = Some(name_of(number).into());
        let url = self.plan.urls.get(&client.address()).map_or("", String::as_str);
        let input = self.plan.secret(&self.keys, number).to_string().into_bytes();
        let within = deadline.min(self.program.timeout.0);
        let (done, how, output) = match run_program(self.command(url, number), input, within, KEPT_BYTES)
            .await
        {
            Ok(end) => {
                let (done, how) = conclude(&end, &self.program.failed);
                (done, how, end.output)
            }
            Err(error) => {
                if !self.plan.unstartable.swap(true, Ordering::Relaxed) {
                    let reason =
                        format!("the program `{}` could not be started: {error}", self.program.command[0]);
                    self.journal.write(Event::HarnessError { reason });
                }
                (OperationResult::new(Outcome::Failed, Some(ErrorKind::Spawn)), error.to_string(), Vec::new())
            }
        };
        self.plan.keep(
            self.journal.now_ms(),
            &format!("{} at {url}", self.program.command[0]),
            &how,
            &output,
        );
        let foreign =
            if self.printed_foreign_value(&output, number) { Some(ForeignContent::Secret) } else { None };
        Some(OperationResult { subject, foreign, ..done })
    }
}

/// An exit code other than 0 says that the program gave up, not whether its requests took effect.
fn conclude(end: &ProgramEnd, failed: &[u8]) -> (OperationResult, String) {
    let Some(status) = end.status else {
        return (
            OperationResult::new(Outcome::Unknown, Some(ErrorKind::Timeout)),
            "killed at its deadline".to_owned(),
        );
    };
    let result = |outcome, error, status| OperationResult {
        status: Some(status),
        ..OperationResult::new(outcome, Some(error))
    };
    let done = match (status.code(), status.signal()) {
        (Some(0), _) => OperationResult::new(Outcome::Ok, None),
        (Some(code), _) if failed.iter().any(|known| i32::from(*known) == code) => {
            result(Outcome::Failed, ErrorKind::Exit, code as u16)
        }
        (Some(code), _) => result(Outcome::Unknown, ErrorKind::Exit, code as u16),
        (None, signal) => result(Outcome::Unknown, ErrorKind::Signal, signal.unwrap_or_default() as u16),
    };
    (done, vaultquake_cluster::machine::describe(status))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::KeyspacePlan;
    use std::time::Instant;
    use vaultquake_client::testing::Scripted;
    use vaultquake_cluster::backend::TenantAccess;
    use vaultquake_model::Span;

    async fn ran(script: &str, failed: Vec<u8>) -> (OperationResult, String) {
        let folder = tempfile::tempdir().unwrap();
        let server = Scripted::start(|_, _| None).await;
        let tenant =
            TenantAccess { tenant_id: "t1".into(), token: "s.secret".into(), ..TenantAccess::default() };
        let plan = KeyspacePlan { shared: 1, cas: 0 };
        let keys = Arc::new(Keyspace::new(plan, "secret".into(), vec![tenant], "canary".into()));
        let client = LoadClient::new(&server.endpoint).unwrap();
        let urls = BTreeMap::from([(client.address(), server.endpoint.url.clone())]);
        let command = ["sh", "-c", script, "{mount}", "{path}"].map(str::to_owned).to_vec();
        let timeout = Span::from_ms(1_000);
        let found = Some("/bin/sh".into());
        let program =
            Program { command, folder: String::new(), timeout, failed, requires: None, found, server: None };
        let journal = Journal::create(&folder.path().join("journal.jsonl"), Instant::now()).unwrap();
        let plan = ProgramPlan::new(folder.path(), urls).unwrap();
        let work = ProgramWork { keys, program, plan, journal };
        let done = work.run(&client, 3, Duration::from_secs(10)).await.unwrap();
        (done, std::fs::read_to_string(folder.path().join("programs.log")).unwrap())
    }

    #[tokio::test]
    async fn a_program_finds_its_node_its_token_and_its_secret() {
        let check = r#"
            [ "$VAULT_TOKEN" = s.secret ] && [ "$BAO_TOKEN" = s.secret ] && [ -z "$CARGO" ] || exit 1
            case "$VAULT_ADDR" in http://127.0.0.1:*) ;; *) exit 2;; esac
            [ "$0" = secret ] && [ "$1" = tenants/t1/exchanges/client-3 ] && [ "$VQ_PATH" = "$1" ] || exit 3
            grep -q '"api_secret":"canary-' || exit 4
            echo read"#;
        let (done, log) = ran(check, vec![]).await;
        assert_eq!((done.outcome, done.subject.as_deref()), (Outcome::Ok, Some("client-3")), "{log}");
        assert!(log.contains("exit code 0") && log.ends_with("read\n"), "{log}");
        assert!(!log.contains("s.secret"));
    }

    #[tokio::test]
    async fn a_printed_value_must_be_one_of_the_programs_secret() {
        assert_eq!(ran("cat", vec![]).await.0.foreign, None);
        let other = format!("echo canary-{:032x}", 1);
        assert_eq!(ran(&other, vec![]).await.0.foreign, Some(ForeignContent::Secret));
    }

    #[tokio::test]
    async fn the_way_it_ends_decides_the_outcome() {
        for (script, failed, outcome, error, status) in [
            ("exit 2", vec![], Outcome::Unknown, ErrorKind::Exit, Some(2)),
            ("exit 2", vec![2], Outcome::Failed, ErrorKind::Exit, Some(2)),
            ("kill -9 $$", vec![2], Outcome::Unknown, ErrorKind::Signal, Some(9)),
            ("sleep 60", vec![2], Outcome::Unknown, ErrorKind::Timeout, None),
        ] {
            let (done, log) = ran(script, failed).await;
            assert_eq!((done.outcome, done.error, done.status), (outcome, Some(error), status), "{log}");
        }
    }
}
