//! The cluster that most mutants share, with its database. `up` runs it in a thread of this process.

use std::fs::OpenOptions;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, mpsc};
use std::thread::JoinHandle;
use tempfile::TempDir;
use vaultquake_cluster::bootstrap::Quiet;
use vaultquake_cluster::services::{Database, Installation};
use vaultquake_machine::up::{UpFolder, UpRequest};
use vaultquake_model::error::Result;
use vaultquake_model::{AttachFile, AttachPostgres, ServerTuning};
use vaultquake_run::runner::{Stop, StopReason};

pub struct Testbed {
    pub file: AttachFile,
    folder: TempDir,
    stop: Stop,
    owner: Option<JoinHandle<Result<()>>>,
    // Dropped last, because the servers remove expired credentials from it.
    _database: Database,
}

pub fn runtime() -> std::io::Result<tokio::runtime::Runtime> {
    tokio::runtime::Builder::new_multi_thread().enable_all().build()
}

impl Testbed {
    pub fn up(binary: &Path, postgres: &Installation) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let (database, access) = database(postgres, folder.path())?;
        let up = UpFolder::at(folder.path(), "testbed")?;
        let blueprint = crate::live::scenario("contended")?.blueprint;
        // The server's default timing: no bug is planted in elections, and a stall of this machine must not
        // cause one.
        let request = UpRequest {
            blueprint,
            tuning: ServerTuning::default(),
            deployment: Default::default(),
            binary: binary.to_owned(),
        };
        let stop = Stop::default();
        let (sender, receiver) = mpsc::channel();
        let owner = std::thread::spawn({
            let stop = stop.clone();
            move || {
                let sender = Mutex::new(sender);
                let ready = |_: &_| {
                    let _ = sender.lock().unwrap().send(());
                };
                let up = vaultquake_machine::up::run(&request, &up, &Quiet, &ready, &stop);
                Ok(runtime()?.block_on(up)?)
            }
        });
        if receiver.recv().is_err() {
            let ended = owner.join().unwrap_or_else(|_| Err("starting the cluster panicked".into()));
            return Err(ended.err().unwrap_or_else(|| "the cluster ended by itself".into()));
        }
        let text = std::fs::read_to_string(folder.path().join("testbed/attach.yaml"));
        let file = AttachFile { postgres: Some(access), ..serde_saphyr::from_str(&text?)? };
        Ok(Self { file, folder, stop, owner: Some(owner), _database: database })
    }

    /// Folder for the run folders.
    pub fn runs(&self) -> PathBuf {
        self.folder.path().join("runs")
    }

    pub fn down(&mut self) {
        self.stop.ask(StopReason::Interrupted("the tests are over".into()));
        if let Some(Ok(Err(error))) = self.owner.take().map(JoinHandle::join) {
            eprintln!("cannot stop the cluster: {error}");
        }
    }
}

/// A database, and its entry in an attach file. The user in it is the server's, who sees all roles and may
/// create some.
fn database(installation: &Installation, folder: &Path) -> Result<(Database, AttachPostgres)> {
    let runtime = runtime()?;
    let database = runtime.block_on(Database::start(installation, folder, None))?;
    let access = database.server_access();
    let password_file = folder.join("database-password");
    let mut options = OpenOptions::new();
    let file = options.write(true).create_new(true).mode(0o600).open(&password_file);
    file.and_then(|mut file| file.write_all(access.password.as_bytes()))?;
    let url = access.connection_url.replace("{{username}}:{{password}}", &access.username);
    let access = AttachPostgres { url: url.clone(), server_url: url, password_file };
    Ok((database, access))
}
