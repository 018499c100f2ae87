//! The hosts of one sandbox, and the names by which they find each other.

use super::files::HostFiles;
use super::host::Host;
use super::interfaces::Interfaces;
use super::keeper::Keeper;
use crate::machine::MountedDisk;
use rustix::net::{AddressFamily, SocketType};
use std::fs::{self, File};
use std::io::{self, Write};
use std::net::{IpAddr, Ipv4Addr};
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};

const HOSTS_MAX: usize = 100;

pub struct Network {
    keeper: Arc<Keeper>,
    bridge: Interfaces,
    folder: PathBuf,
    hosts: Mutex<Vec<Arc<Host>>>,
}

impl Network {
    /// The hosts keep their files below `folder`.
    pub fn start(folder: &Path) -> io::Result<Self> {
        let keeper = Keeper::start()?;
        let socket = keeper.socket(keeper.new_network()?.as_fd(), AddressFamily::NETLINK, SocketType::RAW)?;
        let bridge = Interfaces::new(socket);
        bridge.add_bridge()?;
        fs::create_dir_all(folder)?;
        let network =
            Self { keeper: keeper.into(), bridge, folder: folder.canonicalize()?, hosts: Mutex::default() };
        fs::write(network.hosts_file(), "127.0.0.1 localhost\n")?;
        Ok(network)
    }

    fn hosts_file(&self) -> PathBuf {
        self.folder.join("hosts")
    }

    /// Adds a host with these names and addresses. It gets a private address if none is among them.
    pub fn add_host(&self, names: &[impl AsRef<str>]) -> io::Result<Arc<Host>> {
        self.add_host_with_interface(names, "eth0")
    }

    pub fn add_host_with_interface(
        &self,
        names: &[impl AsRef<str>],
        interface: &str,
    ) -> io::Result<Arc<Host>> {
        let names: Vec<_> = names.iter().map(AsRef::as_ref).collect();
        let mut hosts = self.hosts.lock().unwrap();
        let number = hosts.len() + 1;
        if number > HOSTS_MAX {
            return Err(io::Error::other(format!("the files name more than {HOSTS_MAX} hosts")));
        }
        let private = IpAddr::from(Ipv4Addr::new(10, 231, 87, number as u8));
        let address = names.iter().find_map(|name| name.parse().ok()).unwrap_or(private);
        let host = Arc::new(Host {
            name: names
                .iter()
                .find(|name| name.parse::<IpAddr>().is_err())
                .map_or_else(|| address.to_string(), ToString::to_string),
            address,
            files: HostFiles::create(self.folder.join(number.to_string()), &self.hosts_file())?,
            names: Mutex::default(),
            keeper: self.keeper.clone(),
            network: self.keeper.new_network()?.into(),
        });
        self.bridge.add_port(number as u32, host.network.as_fd(), interface)?;
        hosts.push(host.clone());
        drop(hosts);
        names.into_iter().chain([&*address.to_string()]).try_for_each(|name| self.add_name(&host, name))?;
        Ok(host)
    }

    /// Gives a host a further name or address.
    pub fn add_name(&self, host: &Host, name: &str) -> io::Result<()> {
        match self.find(name) {
            Some(owner) if owner.address == host.address && owner.name == host.name => return Ok(()),
            Some(owner) => {
                return Err(io::Error::other(format!("{name} is already a name of {}", owner.name)));
            }
            None => {}
        }
        match name.parse() {
            Ok(address) => host.interfaces()?.add_address(address)?,
            Err(_) => self.resolve_to(host, name)?,
        }
        host.names.lock().unwrap().push(normalised(name));
        Ok(())
    }

    /// Lets a name that several hosts share resolve to this one too.
    pub fn resolve_to(&self, host: &Host, name: &str) -> io::Result<()> {
        if name.is_empty() || !name.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c)) {
            return Err(io::Error::other("the name of a host has a placeholder"));
        }
        let line = format!("{} {name} {name}.\n", host.address, name = normalised(name));
        File::options().append(true).open(self.hosts_file())?.write_all(line.as_bytes())
    }

    pub fn find(&self, name: &str) -> Option<Arc<Host>> {
        let name = normalised(name);
        self.hosts.lock().unwrap().iter().find(|host| host.names().contains(&name)).cloned()
    }

    /// Replaces an empty folder by a disk that can be filled. It needs no privilege.
    pub fn mount_small_disk(&self, folder: &Path) -> io::Result<MountedDisk> {
        let mount_point = folder.canonicalize()?.with_extension("disk");
        fs::rename(folder, &mount_point)?;
        MountedDisk::linked(folder, &self.keeper.mount_small_disk(&mount_point)?)
    }
}

fn normalised(name: &str) -> String {
    name.parse::<IpAddr>()
        .map_or_else(|_| name.trim_end_matches('.').to_lowercase(), |address| address.to_string())
}

/// Why this user cannot have hosts on this machine, and what would allow them. It is tried once.
pub fn lacks_namespaces() -> Option<String> {
    static REASON: OnceLock<Option<String>> = OnceLock::new();
    let reason = |error| format!("this machine allows no sandbox of hosts ({error}); {}", way_out());
    REASON.get_or_init(|| try_host().err().map(reason)).clone()
}

fn try_host() -> io::Result<()> {
    let folder = tempfile::tempdir()?;
    let host = Network::start(folder.path())?.add_host(&["trial"])?;
    let status = host.command("/bin/sh".as_ref(), &folder.path().join("log"))?.args(["-c", ":"]).status()?;
    if status.success() { Ok(()) } else { Err(io::Error::other("a shell does not run in it")) }
}

fn way_out() -> String {
    let settings = [
        ("kernel.apparmor_restrict_unprivileged_userns", "1", "0"),
        ("kernel.unprivileged_userns_clone", "0", "1"),
        ("user.max_user_namespaces", "0", "10000"),
    ];
    let read =
        |name: &str| fs::read_to_string(format!("/proc/sys/{}", name.replace('.', "/"))).unwrap_or_default();
    let is_container = ["/.dockerenv", "/run/.containerenv"].iter().any(|mark| Path::new(mark).exists());
    match settings.into_iter().find(|(name, forbidding, _)| read(name).trim() == *forbidding) {
        Some((name, _, allowing)) => format!("run `sudo sysctl -w {name}={allowing}`"),
        None if is_container => "start the container with `--security-opt seccomp=unconfined --security-opt \
                                 apparmor=unconfined`"
            .into(),
        None => "it needs user namespaces, and the kernel modules `bridge` and `veth`".into(),
    }
}
