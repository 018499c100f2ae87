//! A Redis instance that we start: on its own loopback port, protected by a password, in a folder that is
//! removed with it.

use super::{RedisAddress, RedisError, RedisSession};
use rand::RngExt;
use rustix::process::Signal;
use std::fs::{self, DirBuilder, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};
use vaultquake_cluster::machine::ports::ReservedPort;
use vaultquake_cluster::machine::{ChildProcess, describe, poll_until, ports};

const READY_WITHIN: Duration = Duration::from_secs(10);
const ENDED_WITHIN: Duration = Duration::from_secs(10);
const EVERY: Duration = Duration::from_millis(20);

/// Dropping this ends Redis and removes its folder.
pub struct Redis {
    program: PathBuf,
    process: Option<ChildProcess>,
    folder: PathBuf,
    password_file: PathBuf,
    port: ReservedPort,
    address: RedisAddress,
}

impl Redis {
    /// Creates an instance below `private` and waits until it responds.
    pub async fn start(program: &Path, private: &Path) -> Result<Self, RedisError> {
        tracing::info!("starting Redis");
        let folder = private.join("redis");
        let failed = |error: io::Error| RedisError::failed("make its folder", error);
        DirBuilder::new().mode(0o700).create(&folder).map_err(failed)?;
        let reserved = ports::reserve(1).map_err(|error| RedisError::failed("reserve a port", error))?;
        let port = reserved.into_iter().next().ok_or_else(|| RedisError::failed("reserve a port", "none"))?;
        let random: u128 = rand::rng().random();
        let password = format!("{random:032x}");
        let password_file = folder.join("password");
        let url = format!("redis://{}/", port.addr());
        let mut redis = Self {
            program: program.to_owned(),
            process: None,
            address: RedisAddress::new(&url, Some(&password))?,
            password_file,
            folder,
            port,
        };
        redis.write_files(&password).map_err(failed)?;
        redis.bring_back().await?;
        Ok(redis)
    }

    /// The address of the instance, including the password.
    pub fn address(&self) -> &RedisAddress {
        &self.address
    }

    /// The URL without the password, for programs that read the password from a file.
    pub fn url(&self) -> String {
        format!("redis://{}/", self.port.addr())
    }

    /// The file with the password. Only its owner can read it.
    pub fn password_file(&self) -> &Path {
        &self.password_file
    }

    /// Kills the instance. Everything in it is lost.
    pub async fn kill(&mut self) -> Result<(), RedisError> {
        let Some(process) = self.process.as_mut() else {
            return Err(RedisError::failed("end it", "it is down already"));
        };
        process.signal(Signal::KILL).map_err(|error| RedisError::failed("signal it", error))?;
        if !poll_until(ENDED_WITHIN, || process.ended().is_some()).await {
            return Err(RedisError::failed("end it", "it is still running"));
        }
        self.process = None;
        Ok(())
    }

    /// Starts the instance again, without any data, and waits until it responds.
    pub async fn bring_back(&mut self) -> Result<(), RedisError> {
        let mut command = Command::new(&self.program);
        command.arg(self.folder.join("redis.conf")).env_clear().current_dir(&self.folder);
        command.stdout(std::process::Stdio::null()).stderr(std::process::Stdio::null());
        let failed = |error: io::Error| RedisError::failed("start it", error);
        let process = self.process.insert(ChildProcess::spawn(command, Signal::KILL).map_err(failed)?);
        let began = Instant::now();
        loop {
            let reason = match RedisSession::open(&self.address).await {
                Ok(_) => return Ok(()),
                Err(reason) => reason,
            };
            if let Some(status) = process.ended() {
                let tail = log_tail(&self.folder.join("redis.log"));
                return Err(RedisError::failed("start it", format!("{}: {tail}", describe(status))));
            }
            if began.elapsed() >= READY_WITHIN {
                return Err(RedisError::failed("reach it", reason));
            }
            tokio::time::sleep(EVERY).await;
        }
    }

    fn write_files(&self, password: &str) -> io::Result<()> {
        let write = |name: &Path, text: &str| {
            let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(name)?;
            file.write_all(text.as_bytes())
        };
        write(&self.password_file, password)?;
        let port = self.port.port();
        let folder = self.folder.display();
        // Redis is only a cache here: its data is not needed after a crash, and no value may reach the disk.
        let settings = format!(
            "bind 127.0.0.1\nport {port}\nrequirepass {password}\nsave \"\"\nappendonly no\ndir \
             \"{folder}\"\nlogfile \"{folder}/redis.log\"\ndaemonize no\n"
        );
        write(&self.folder.join("redis.conf"), &settings)
    }
}

/// The last line of the log.
fn log_tail(log: &Path) -> String {
    let text = fs::read_to_string(log).unwrap_or_default();
    let line = text.lines().rev().map(str::trim).find(|line| !line.is_empty());
    line.unwrap_or("its log is empty").chars().take(300).collect()
}

impl Drop for Redis {
    fn drop(&mut self) {
        // The process must end before its folder is removed.
        drop(self.process.take());
        let _ = fs::remove_dir_all(&self.folder);
    }
}
