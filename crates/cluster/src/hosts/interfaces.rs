//! Creates the bridge, the hosts' interfaces and their addresses, with the requests of rtnetlink(7).

use crate::netns::netlink::{ACK, CREATE, Messages, REQUEST, Socket, attribute, nest, text};
use libc::{IFLA_IFNAME, IFLA_INFO_DATA, IFLA_INFO_KIND, IFLA_LINKINFO, IFLA_MASTER, IFLA_NET_NS_FD};
use std::io;
use std::net::IpAddr;
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd};

/// The index of the bridge in its namespace, and of the interface of each host in its own.
const INDEX: u32 = 1_000;
const VETH_INFO_PEER: u16 = 1;
const UP: u32 = libc::IFF_UP as u32;

/// The interfaces of one namespace.
pub(super) struct Interfaces(Socket);

impl Interfaces {
    pub fn new(socket: OwnedFd) -> Self {
        Self(socket.into())
    }

    pub fn add_bridge(&self) -> io::Result<()> {
        let kind = nest(IFLA_LINKINFO, &[text(IFLA_INFO_KIND, "bridge")]);
        self.request(libc::RTM_NEWLINK, &[link(INDEX, UP), kind])
    }

    /// Connects a port of the bridge with a new interface of a host.
    pub fn add_port(&self, number: u32, host: BorrowedFd, interface: &str) -> io::Result<()> {
        let namespace = attribute(IFLA_NET_NS_FD, &host.as_raw_fd().to_ne_bytes());
        let peer =
            attribute(VETH_INFO_PEER, &[link(INDEX, 0), text(IFLA_IFNAME, interface), namespace].concat());
        let kind = nest(IFLA_LINKINFO, &[text(IFLA_INFO_KIND, "veth"), nest(IFLA_INFO_DATA, &[peer])]);
        let bridge = attribute(IFLA_MASTER, &INDEX.to_ne_bytes());
        self.request(libc::RTM_NEWLINK, &[link(INDEX + 1 + number, UP), bridge, kind])
    }

    /// Also switches the interface on, and routes every address of this family to it.
    pub fn add_address(&self, address: IpAddr) -> io::Result<()> {
        let (family, bytes) = match address {
            IpAddr::V4(address) => (libc::AF_INET as u8, address.octets().to_vec()),
            IpAddr::V6(address) => (libc::AF_INET6 as u8, address.octets().to_vec()),
        };
        self.request(libc::RTM_SETLINK, &[link(INDEX, UP)])?;
        let header =
            [[family, 8 * bytes.len() as u8, libc::IFA_F_NODAD as u8, 0], INDEX.to_ne_bytes()].concat();
        self.request(libc::RTM_NEWADDR, &[header, attribute(libc::IFA_LOCAL, &bytes)])?;
        let kind = [libc::RT_TABLE_MAIN, libc::RTPROT_STATIC, libc::RT_SCOPE_LINK, libc::RTN_UNICAST];
        let header = [[family, 0, 0, 0], kind, [0; 4]].concat();
        match self.request(libc::RTM_NEWROUTE, &[header, attribute(libc::RTA_OIF, &INDEX.to_ne_bytes())]) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
            routed => routed,
        }
    }

    fn request(&self, kind: u16, parts: &[Vec<u8>]) -> io::Result<()> {
        self.0.request(&Messages::default().add_body(kind, REQUEST | ACK | CREATE, &parts.concat()))
    }
}

/// A `struct ifinfomsg`.
fn link(index: u32, flags: u32) -> Vec<u8> {
    [0, index, flags, UP].map(u32::to_ne_bytes).concat()
}
