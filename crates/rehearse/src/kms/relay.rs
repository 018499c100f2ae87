//! The end of the KMS tunnel outside the sandbox. It alone knows the credentials and can reach the KMS.

use super::access_log::{Ledger, Order};
use super::kms_connection::BODY_BYTES_MAX;
use super::kms_requests::{Api, Kms, KmsFailure, Operation};
use super::parse_seal_stanza::{KeySource, OperatorSeal};
use super::request_allowlist::{Refusal, admit};
use super::sandbox_end::{Reach, SealPlan, socket_in};
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::header::CONTENT_TYPE;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use serde_json::{Map, json};
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::runtime::Runtime;
use vaultquake_cluster::sandbox::leftovers::KMS_SOCKET;
use vaultquake_model::rehearsal::KmsOutcome;

/// Dropping this ends the tunnel. Not for use inside a runtime, because it has its own.
pub struct KmsRelay {
    runtime: Option<Runtime>,
    /// `None` for a seal without a KMS, which gets no tunnel.
    shared: Option<Arc<Shared>>,
    plan: SealPlan,
    socket: Option<PathBuf>,
}

struct Shared {
    kms: Kms,
    password: String,
    key_of_snapshot: OnceLock<String>,
    ledger: Mutex<Ledger>,
}

impl KmsRelay {
    /// Connects to nothing yet.
    pub fn new(seal: OperatorSeal) -> io::Result<Self> {
        let kms = match seal.0 {
            KeySource::Kms(kms) => *kms,
            KeySource::Static(keys) => {
                return Ok(Self {
                    runtime: None,
                    shared: None,
                    plan: SealPlan(Reach::Static(keys)),
                    socket: None,
                });
            }
        };
        let password = format!("{:032x}", rand::random::<u128>());
        let seal = kms.seal().to_owned();
        let address = kms.remote.address.clone();
        let (address_option, options) = options_inside(&kms.api, &password);
        let plan =
            SealPlan(Reach::Relay { seal, address, address_option: address_option.to_owned(), options });
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let shared =
            Arc::new(Shared { kms, password, key_of_snapshot: OnceLock::new(), ledger: Mutex::default() });
        Ok(Self { runtime: Some(runtime), shared: Some(shared), plan, socket: None })
    }

    /// Also allows to decrypt with the key of AWS that has wrapped the snapshot's root key.
    pub fn allow_key_of_snapshot(&self, key: &str) {
        self.shared.iter().for_each(|shared| drop(shared.key_of_snapshot.set(key.to_owned())));
    }

    /// What the sandbox needs to know.
    pub fn plan(&self) -> SealPlan {
        self.plan.clone()
    }

    /// Checks with the KMS whether the credentials may use the key.
    pub fn check(&self) -> Result<(), KmsFailure> {
        match (&self.runtime, &self.shared) {
            (Some(runtime), Some(shared)) => runtime.block_on(shared.check()),
            _ => Ok(()),
        }
    }

    /// Waits for the sandbox at a socket in this folder. The tunnel is closed at first.
    pub fn listen(&mut self, folder: &Path) -> io::Result<()> {
        let (Some(runtime), Some(shared)) = (&self.runtime, self.shared.clone()) else { return Ok(()) };
        let _inside = runtime.enter();
        let listener = UnixListener::bind(socket_in(&File::open(folder)?))?;
        self.socket = Some(folder.join(KMS_SOCKET));
        runtime.spawn(async move {
            let Ok((control, _)) = listener.accept().await else { return };
            tokio::spawn(shared.clone().obey(control));
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(shared.clone().serve(stream));
            }
        });
        Ok(())
    }
}

impl Drop for KmsRelay {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            // The look-up of a name cannot be cancelled.
            runtime.shutdown_background();
        }
        if let Some(socket) = &self.socket {
            let _ = std::fs::remove_file(socket);
        }
    }
}

/// The option for the address of the KMS, and the others of a node's stanza.
fn options_inside(api: &Api, password: &str) -> (&'static str, Vec<(String, String)>) {
    let (address, options) = match api {
        Api::Transit(transit) => {
            let mut options = vec![("token", password), ("disable_renewal", "true")];
            options.extend([("mount_path", &*transit.mount), ("key_name", &*transit.key)]);
            options.extend(transit.key_id_prefix.as_deref().map(|prefix| ("key_id_prefix", prefix)));
            ("address", options)
        }
        Api::Aws { key, region, .. } => {
            let credentials = [("access_key", password), ("secret_key", "unused")];
            ("endpoint", [credentials, [("region", region), ("kms_key_id", key)]].concat())
        }
    };
    (address, options.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
}

impl Shared {
    fn record(&self, what: &str, outcome: KmsOutcome) {
        self.ledger.lock().unwrap().record(what, outcome);
    }

    async fn check(&self) -> Result<(), KmsFailure> {
        const DATA: &str = "dmF1bHRxdWFrZQ==";
        let field = |name: &str, value: &str| Map::from_iter([(name.to_owned(), value.into())]);
        let requests = match self.kms.api {
            // To encrypt first would create a key whose name is misspelt, if the token may do that.
            Api::Transit(_) => [
                (Operation::Decrypt, field("ciphertext", DATA)),
                (Operation::Encrypt, field("plaintext", DATA)),
            ],
            Api::Aws { .. } => {
                [(Operation::DescribeKey, Map::new()), (Operation::Encrypt, field("Plaintext", DATA))]
            }
        };
        for (operation, fields) in requests {
            match self.kms.send(operation, fields, None).await {
                // The token may decrypt, and the key exists.
                Err(failure) if failure.why.contains("invalid ciphertext") => {}
                sent => {
                    sent?;
                }
            }
            self.record(&format!("{}, as a check before the restore", operation.words()), KmsOutcome::Passed);
        }
        Ok(())
    }

    async fn obey(self: Arc<Self>, control: UnixStream) {
        let (orders, mut reports) = control.into_split();
        let mut orders = BufReader::new(orders).lines();
        while let Ok(Some(line)) = orders.next_line().await
            && let Ok(order) = serde_json::from_str(&line)
        {
            let report = json!(self.ledger.lock().unwrap().obey(order));
            if reports.write_all(format!("{report}\n").as_bytes()).await.is_err() {
                break;
            }
        }
        self.ledger.lock().unwrap().obey(Order::CloseForGood);
    }

    async fn serve(self: Arc<Self>, stream: UnixStream) {
        let has_request = AtomicBool::new(false);
        let service = service_fn(|request| {
            has_request.store(true, Ordering::Relaxed);
            // A task of its own, so that a request is recorded even if the node hangs up.
            tokio::spawn(self.clone().respond(request))
        });
        let mut http = hyper::server::conn::http1::Builder::new();
        let _ = http.keep_alive(false).serve_connection(TokioIo::new(stream), service).await;
        if !has_request.load(Ordering::Relaxed) {
            self.record(Refusal::Unreadable.description(), KmsOutcome::Refused);
        }
    }

    async fn respond(self: Arc<Self>, request: Request<Incoming>) -> Response<Full<Bytes>> {
        let (status, body) = match self.pass_on(request).await {
            Ok(body) => (200, body),
            // In the forms of both APIs.
            Err((status, reason)) => (
                status,
                json!({ "errors": [reason], "__type": "Relay", "message": reason }).to_string().into(),
            ),
        };
        let response = Response::builder().status(status).header(CONTENT_TYPE, self.kms.content_type());
        response.body(Full::new(body)).expect("status and header are valid")
    }

    /// The error has the status and the message for the node.
    async fn pass_on(&self, request: Request<Incoming>) -> Result<Bytes, (u16, String)> {
        let (head, body) = request.into_parts();
        let body = Limited::new(body, BODY_BYTES_MAX).collect().await.map_err(|_| Refusal::Unreadable);
        let admitted = body.and_then(|body| {
            admit(&self.kms.api, &self.password, &Request::from_parts(head, body.to_bytes()))
        });
        let (operation, fields) = admitted.map_err(|refusal| {
            self.record(refusal.description(), KmsOutcome::Refused);
            (403, format!("the sandbox refuses {}", refusal.description()))
        })?;
        if !self.ledger.lock().unwrap().is_open() {
            self.record(operation.words(), KmsOutcome::Closed);
            return Err((403, "the opening of the sandbox is closed".to_owned()));
        }
        let sent = self.kms.send(operation, fields, self.key_of_snapshot.get().map(String::as_str)).await;
        self.ledger.lock().unwrap().record_sent(operation, sent.as_ref().err());
        // Servers repeat a request after a status of 500 or more.
        sent.map_err(|failure| (if failure.is_refusal() { 400 } else { 502 }, failure.why))
    }
}

#[cfg(test)]
mod tests {
    use super::super::CopySeal;
    use super::super::access_log::CLOSES_AFTER;
    use super::*;
    use vaultquake_client::testing::{Scripted, ScriptedResponse};
    use vaultquake_client::{Client, Endpoint};
    use vaultquake_input::Hcl;

    fn relay_to(runtime: &Runtime, script: fn(&str) -> ScriptedResponse) -> (Scripted, KmsRelay) {
        let kms = runtime.block_on(Scripted::start(move |what, _| script(what)));
        let text = format!(
            "seal \"transit\" {{ address = \"{}\", token = \"hunter2\", mount_path = \"t\", key_name = \
             \"k\" }}",
            kms.endpoint.url
        );
        let seal = OperatorSeal::from_config(&Hcl::parse(&text).unwrap(), "transit", &|_| None).unwrap();
        (kms, KmsRelay::new(seal).unwrap())
    }

    #[test]
    fn requests_pass_only_while_it_is_open_and_all_are_recorded() {
        let runtime = Runtime::new().unwrap();
        let (kms, mut relay) = relay_to(&runtime, |what| match what {
            "POST t/encrypt/k" => Some((200, json!({}))),
            _ => Some((500, json!({ "errors": ["hunter2 is busy"] }))),
        });
        let directory = tempfile::tempdir().unwrap();
        let folder = directory.path().join("long".repeat(40));
        std::fs::create_dir(&folder).unwrap();
        relay.listen(&folder).unwrap();
        let seal = CopySeal::set_up(relay.plan(), &folder).unwrap();
        assert!(!seal.stanza().contains("hunter2"));
        let stanza = Hcl::parse(seal.stanza()).unwrap();
        let option =
            |name| stanza.all("seal")[0].all("transit")[0].all(name)[0].scalars()[0].as_str().unwrap();
        let node = Client::new(&Endpoint::new(option("address"), None).unwrap())
            .unwrap()
            .with_token(option("token"));
        let post = |path| runtime.block_on(node.post(path, json!({}))).map_err(|error| error.to_string());

        assert!(post("t/encrypt/k").unwrap_err().contains("is closed"));
        let first = seal.open();
        let second = seal.open();
        drop(first);
        post("t/encrypt/k").unwrap();
        assert!(post("t/encrypt/other").unwrap_err().contains("refuses another key"));
        assert_eq!(seal.failure(), None);
        assert!(post("t/decrypt/k").unwrap_err().ends_with("status 500: … is busy"));
        post("t/encrypt/k").unwrap();
        assert_eq!(seal.failure().unwrap().status, Some(500));
        drop(second);
        assert!(seal.is_closed());
        std::thread::sleep(CLOSES_AFTER);
        assert!(post("t/encrypt/k").is_err());
        seal.close_for_good();
        let _late = seal.open();
        assert!(post("t/encrypt/k").is_err() && seal.is_closed());

        assert_eq!((kms.count("POST t/encrypt/k"), kms.count("POST t/encrypt/other")), (2, 0));
        let rows = seal.opening().unwrap().requests;
        let rows: Vec<_> =
            rows.iter().map(|row| format!("{} {:?} {}", row.what, row.outcome, row.count)).collect();
        assert_eq!(
            rows,
            ["encrypt Closed 3", "encrypt Passed 2", "another key Refused 1", "decrypt Failed 1"]
        );
        drop(relay);
        assert!(!folder.join(KMS_SOCKET).exists());
    }

    #[test]
    fn the_check_names_the_cause_and_creates_no_key() {
        let runtime = Runtime::new().unwrap();
        let checked = |script| {
            let (kms, relay) = relay_to(&runtime, script);
            let failure = relay.check().unwrap_err();
            assert_eq!(kms.count("POST t/encrypt/k"), 0);
            (failure.is_refusal(), failure.to_string())
        };
        let (is_refusal, reason) =
            checked(|_| Some((400, json!({ "errors": ["encryption key not found"] }))));
        assert!(is_refusal && reason.contains("key not found; `mount_path`, `key_name`"), "{reason}");
        let (is_refusal, reason) = checked(|_| Some((403, json!({ "errors": ["permission denied"] }))));
        assert!(is_refusal && reason.contains("the token from `token` must be valid"), "{reason}");
        let (is_refusal, reason) = checked(|_| None);
        assert!(!is_refusal && reason.contains("cannot be reached"), "{reason}");
    }
}
