//! The system's log in the sandbox. It accepts every message and keeps none: an audit device of production
//! that writes there would otherwise keep the copy from being unsealed.

use std::io;
use std::os::unix::net::UnixDatagram;
use std::path::Path;

pub(super) fn discard_syslog(at: &Path) -> io::Result<()> {
    let socket = UnixDatagram::bind(at)?;
    std::thread::Builder::new().name("system log".into()).spawn(move || {
        let mut message = [0; 1];
        while socket.recv(&mut message).is_ok() {}
    })?;
    Ok(())
}
