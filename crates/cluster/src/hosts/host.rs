//! One host: its names, its sockets and the programs that run on it.

use super::confine::Confinement;
use super::files::{HostFiles, WORKING_FOLDER};
use super::interfaces::Interfaces;
use super::keeper::Keeper;
use crate::netns::{AgentLauncher, Pipe, start_agent};
use crate::server::NO_CALLS_OUT;
use async_trait::async_trait;
use rustix::net::{AddressFamily, SocketType};
use rustix::thread::move_into_link_name_space;
use std::ffi::CString;
use std::fs::File;
use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener, UdpSocket};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Mutex};
use tokio::net::{TcpSocket, TcpStream};

const BACKLOG: i32 = 1_024;

pub struct Host {
    /// The first of its names, or else its address.
    pub name: String,
    /// Its names resolve to this address, and it connects from it.
    pub address: IpAddr,
    pub files: HostFiles,
    /// With its addresses.
    pub(super) names: Mutex<Vec<String>>,
    pub(super) keeper: Arc<Keeper>,
    pub(super) network: Arc<OwnedFd>,
}

impl Host {
    /// Its names and its addresses.
    pub fn names(&self) -> Vec<String> {
        self.names.lock().unwrap().clone()
    }

    /// A command that runs a program of this machine on the host, and appends its output to `log`.
    pub fn command(&self, program: &Path, log: &Path) -> io::Result<Command> {
        let output = File::options().create(true).append(true).open(log)?;
        self.files.bind(log, "/dev/stdout");
        self.files.bind(log, "/dev/stderr");
        let mut command = Command::new(self.files.install(program)?);
        command.stdout(output.try_clone()?).stderr(output).env_clear().envs(NO_CALLS_OUT);
        command.envs([("HOME", "/root"), ("TZ", "UTC"), ("PATH", "/bin"), ("LD_LIBRARY_PATH", "/lib")]);
        let (root, mounts) = self.files.mounts()?;
        let confinement = Confinement {
            keeper: self.keeper.clone(),
            network: self.network.clone(),
            host_name: self.name.clone(),
            working_folder: CString::new(WORKING_FOLDER)?,
            root,
            mounts,
        };
        // SAFETY: after the fork there is one thread.
        unsafe { command.pre_exec(move || confinement.enter()) };
        Ok(command)
    }

    /// Connects as a program on this host would.
    pub async fn connect(&self, to: SocketAddr) -> io::Result<TcpStream> {
        let socket = TcpSocket::from_std_stream(self.socket(to, SocketType::STREAM)?.into());
        socket.set_nodelay(true)?;
        socket.connect(to).await
    }

    pub fn listen(&self, at: SocketAddr) -> io::Result<TcpListener> {
        let socket = self.socket(at, SocketType::STREAM)?;
        rustix::net::sockopt::set_socket_reuseaddr(&socket, true)?;
        rustix::net::bind(&socket, &at)?;
        rustix::net::listen(&socket, BACKLOG)?;
        Ok(socket.into())
    }

    pub fn bind_udp(&self, at: SocketAddr) -> io::Result<UdpSocket> {
        let socket = self.socket(at, SocketType::DGRAM)?;
        rustix::net::bind(&socket, &at)?;
        Ok(socket.into())
    }

    /// It does not block.
    fn socket(&self, address: SocketAddr, kind: SocketType) -> io::Result<OwnedFd> {
        let family = if address.is_ipv4() { AddressFamily::INET } else { AddressFamily::INET6 };
        let socket = self.keeper.socket(self.network.as_fd(), family, kind)?;
        rustix::io::ioctl_fionbio(&socket, true)?;
        Ok(socket)
    }

    pub(super) fn interfaces(&self) -> io::Result<Interfaces> {
        self.keeper.socket(self.network.as_fd(), AddressFamily::NETLINK, SocketType::RAW).map(Interfaces::new)
    }
}

#[async_trait]
impl AgentLauncher for Host {
    async fn open(&self) -> Result<Pipe, String> {
        let exe = crate::machine::own_program().map_err(|error| error.to_string())?;
        let keeper = self.keeper.clone();
        let network = self.network.clone();
        Ok(start_agent(&exe, move || {
            let enter = |namespace: &OwnedFd| move_into_link_name_space(namespace.as_fd(), None);
            enter(&network).or_else(|_| enter(&keeper.users).and_then(|()| enter(&network)))
        })?)
    }
}
