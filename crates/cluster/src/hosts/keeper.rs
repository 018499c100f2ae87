//! The child process that creates namespaces and opens sockets in them.
//!
//! A process with threads cannot enter a user namespace, so this one does it and passes file descriptors
//! back. It is forked and executes no program, so it only makes system calls and allocates nothing. It ends
//! when its channel closes.

use crate::machine::mount_small_disk;
use crate::sandbox::loopback;
use rustix::fs::{Mode, OFlags, open};
use rustix::net::{
    AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, SocketFlags, SocketType, recvmsg, sendmsg, socket_with, socketpair,
};
use rustix::process::{
    DumpableBehavior, Pid, Resource, Signal, WaitOptions, getegid, geteuid, getrlimit, kill_process,
    set_dumpable_behavior, waitpid,
};
use rustix::thread::{UnshareFlags, move_into_link_name_space, unshare_unsafe};
use std::ffi::CStr;
use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, OnceLock};

/// The first byte of each request.
const NEW_USERS: u8 = 0;
const NEW_NETWORK: u8 = 1;
const NEW_MOUNTS: u8 = 2;
const SOCKET: u8 = 3;
const SMALL_DISK: u8 = 4;

pub(super) struct Keeper {
    child: Child,
    pub users: OwnedFd,
    /// The mount namespace with its disks, if it has any.
    pub mounts: OnceLock<OwnedFd>,
}

struct Child {
    pid: Pid,
    channel: Mutex<OwnedFd>,
}

impl Keeper {
    pub fn start() -> io::Result<Self> {
        let (ours, theirs) =
            socketpair(AddressFamily::UNIX, SocketType::SEQPACKET, SocketFlags::CLOEXEC, None)?;
        // Root inside is this user outside. The kernel demands that groups are given up first.
        let maps = [
            (c"/proc/self/setgroups", "deny".to_owned()),
            (c"/proc/self/uid_map", format!("0 {} 1", geteuid().as_raw())),
            (c"/proc/self/gid_map", format!("0 {} 1", getegid().as_raw())),
        ];
        // SAFETY: the child makes only system calls, and never returns.
        let forked = unsafe { libc::fork() };
        if forked < 0 {
            return Err(io::Error::last_os_error());
        }
        let Some(pid) = Pid::from_raw(forked) else { serve(theirs.as_fd(), &maps) };
        drop(theirs);
        let child = Child { pid, channel: ours.into() };
        Ok(Self { users: child.request(&[NEW_USERS], None)?, child, mounts: OnceLock::new() })
    }

    pub fn new_network(&self) -> io::Result<OwnedFd> {
        self.child.request(&[NEW_NETWORK], None)
    }

    pub fn socket(
        &self,
        network: BorrowedFd,
        family: AddressFamily,
        kind: SocketType,
    ) -> io::Result<OwnedFd> {
        self.child.request(&[SOCKET, family.as_raw() as u8, kind.as_raw() as u8], Some(network))
    }

    /// Mounts a disk that only the hosts see at this path. Returns the path by which we reach it.
    pub fn mount_small_disk(&self, at: &Path) -> io::Result<PathBuf> {
        if self.mounts.get().is_none() {
            let _ = self.mounts.set(self.child.request(&[NEW_MOUNTS], None)?);
        }
        self.child.request(&[&[SMALL_DISK], at.as_os_str().as_bytes(), &[0]].concat(), None)?;
        let root = PathBuf::from(format!("/proc/{}/root", self.child.pid.as_raw_nonzero()));
        Ok(root.join(at.strip_prefix("/").unwrap_or(at)))
    }
}

impl Child {
    fn request(&self, request: &[u8], with: Option<BorrowedFd>) -> io::Result<OwnedFd> {
        let channel = self.channel.lock().unwrap();
        let mut code = [0; 4];
        send(channel.as_fd(), request, with)?;
        match receive(channel.as_fd(), &mut code)? {
            (_, Some(opened)) => Ok(opened),
            (0, None) => Err(io::Error::other("the process that keeps the sandbox has ended")),
            (_, None) => Err(io::Error::from_raw_os_error(i32::from_ne_bytes(code))),
        }
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        let _ = kill_process(self.pid, Signal::KILL);
        let _ = waitpid(Some(self.pid), WaitOptions::empty());
    }
}

fn serve(channel: BorrowedFd, maps: &[(&CStr, String)]) -> ! {
    // SAFETY: nothing else runs in this process, so nothing uses the parent's descriptors or signal handlers
    // again.
    let channel = unsafe {
        let mut all = MaybeUninit::uninit();
        libc::sigfillset(all.as_mut_ptr());
        libc::sigprocmask(libc::SIG_BLOCK, all.as_ptr(), std::ptr::null_mut());
        libc::dup2(channel.as_raw_fd(), 0);
        if libc::syscall(libc::SYS_close_range, 1, u32::MAX, 0) != 0 {
            for descriptor in 1..getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX).min(1 << 20) {
                libc::close(descriptor as i32);
            }
        }
        BorrowedFd::borrow_raw(0)
    };
    let mut request = [0; libc::PATH_MAX as usize + 1];
    while let Ok((length @ 1.., with)) = receive(channel, &mut request) {
        let _ = match carry_out(&request[..length], with, maps) {
            // The parent reads this code only if it has no room for the descriptor.
            Ok(opened) => send(channel, &libc::EMFILE.to_ne_bytes(), Some(opened.as_fd())),
            Err(error) => send(channel, &error.raw_os_error().unwrap_or(libc::EINVAL).to_ne_bytes(), None),
        };
    }
    // SAFETY: unlike `exit`, this runs none of the parent's handlers.
    unsafe { libc::_exit(0) }
}

fn carry_out(request: &[u8], with: Option<OwnedFd>, maps: &[(&CStr, String)]) -> io::Result<OwnedFd> {
    let new_namespace = |kind, path: &CStr| {
        // SAFETY: this process has one thread, and shares no descriptor table.
        unsafe { unshare_unsafe(kind) }?;
        io::Result::Ok(open(path, OFlags::RDONLY, Mode::empty())?)
    };
    match (request, with) {
        ([NEW_USERS], _) => {
            // Otherwise its files in /proc belong to root.
            set_dumpable_behavior(DumpableBehavior::Dumpable)?;
            let users = new_namespace(UnshareFlags::NEWUSER, c"/proc/self/ns/user")?;
            for (path, text) in maps {
                rustix::io::write(open(*path, OFlags::WRONLY, Mode::empty())?, text.as_bytes())?;
            }
            Ok(users)
        }
        ([NEW_NETWORK], _) => {
            let network = new_namespace(UnshareFlags::NEWNET, c"/proc/self/ns/net")?;
            loopback::switch_on().map(|()| network)
        }
        ([NEW_MOUNTS], _) => new_namespace(UnshareFlags::NEWNS, c"/proc/self/ns/mnt"),
        (&[SOCKET, family, kind], Some(network)) => {
            move_into_link_name_space(network.as_fd(), None)?;
            let family = AddressFamily::from_raw(family.into());
            let kind = SocketType::from_raw(kind.into());
            Ok(socket_with(family, kind, SocketFlags::empty(), None)?)
        }
        ([SMALL_DISK, path @ ..], _) => {
            let path = CStr::from_bytes_with_nul(path).map_err(|_| io::ErrorKind::InvalidInput)?;
            mount_small_disk(path)?;
            Ok(open(path, OFlags::RDONLY, Mode::empty())?)
        }
        _ => Err(io::ErrorKind::InvalidInput.into()),
    }
}

fn send(channel: BorrowedFd, bytes: &[u8], with: Option<BorrowedFd>) -> io::Result<()> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut control = SendAncillaryBuffer::new(&mut space);
    if with.is_some() {
        control.push(SendAncillaryMessage::ScmRights(with.as_slice()));
    }
    sendmsg(channel, &[IoSlice::new(bytes)], &mut control, SendFlags::NOSIGNAL)?;
    Ok(())
}

fn receive(channel: BorrowedFd, bytes: &mut [u8]) -> io::Result<(usize, Option<OwnedFd>)> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    let received = rustix::io::retry_on_intr(|| {
        recvmsg(channel, &mut [IoSliceMut::new(bytes)], &mut control, RecvFlags::CMSG_CLOEXEC)
    })?;
    let with = control.drain().find_map(|message| match message {
        RecvAncillaryMessage::ScmRights(mut descriptors) => descriptors.next(),
        _ => None,
    });
    Ok((received.bytes, with))
}
