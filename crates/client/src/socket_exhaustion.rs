//! Recognises that this machine has no socket left, which says nothing about a server.

use rustix::io::Errno;
use std::io;

/// Whether a connection failed because no file descriptor or local port was left.
pub fn is_exhaustion(error: &io::Error) -> bool {
    let of_ours = [Errno::MFILE, Errno::NFILE, Errno::ADDRNOTAVAIL];
    of_ours.iter().any(|errno| error.raw_os_error() == Some(errno.raw_os_error()))
}
