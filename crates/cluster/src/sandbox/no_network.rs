//! One child process in a network namespace of its own, and the kernel's count of its attempts to connect.

use super::loopback;
use crate::machine::namespaces::leave;
use rustix::thread::UnshareFlags;
use std::fs::File;
use std::io::{self, Read, Seek};
use std::os::unix::process::CommandExt;
use std::process::Command;

/// Leaves the child nothing but its own `lo`. If the kernel does not allow that, the child does not start.
pub(crate) fn without_network(command: &mut Command) {
    // The C library could pass a name to a daemon of the machine, through a socket that namespaces do not
    // hide.
    command.env("GODEBUG", "netdns=go");
    // SAFETY: after the fork there is one thread. The closure makes only system calls and allocates nothing.
    unsafe {
        command.pre_exec(|| {
            leave(UnshareFlags::NEWNET)?;
            loopback::switch_on()
        });
    }
}

/// The counters of a network namespace. They can still be read after its last process has ended.
pub struct ConnectionAttempts(File);

/// Connections and datagrams that had no route, or that nothing received.
const COUNTERS: [(&str, &str); 3] = [("Ip:", "OutNoRoutes"), ("Tcp:", "AttemptFails"), ("Udp:", "NoPorts")];

impl ConnectionAttempts {
    /// Watches the namespace of a running process.
    pub fn watch(pid: u32) -> io::Result<Self> {
        File::open(format!("/proc/{pid}/net/snmp")).map(Self)
    }

    /// Whether anything in the namespace has tried in vain to connect or to look up a name.
    pub fn any(&mut self) -> io::Result<bool> {
        let mut text = String::new();
        self.0.rewind()?;
        self.0.read_to_string(&mut text)?;
        let counts: Option<Vec<u64>> =
            COUNTERS.iter().map(|(table, name)| counter(&text, table, name)).collect();
        let counts = counts.ok_or_else(|| io::Error::other("/proc/net/snmp has an unknown form"))?;
        Ok(counts.iter().any(|count| *count > 0))
    }
}

/// A table is a line of names and a line of values.
fn counter(text: &str, table: &str, name: &str) -> Option<u64> {
    let mut lines = text.lines().filter(|line| line.starts_with(table)).map(str::split_whitespace);
    lines.next()?.zip(lines.next()?).find(|(found, _)| *found == name)?.1.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_counter_is_found_by_its_table_and_name() {
        let text = "Udp: InDatagrams NoPorts\nUdp: 7 2\nUdpLite: InDatagrams NoPorts\nUdpLite: 0 9\n";
        assert_eq!(counter(text, "Udp:", "NoPorts"), Some(2));
        assert_eq!(counter(text, "Ip:", "OutNoRoutes"), None);
    }

    #[test]
    fn the_counters_of_this_machine_are_understood_each_time() {
        let mut attempts = ConnectionAttempts::watch(std::process::id()).unwrap();
        assert!(attempts.any().is_ok() && attempts.any().is_ok());
    }
}
