//! Lists the kernel's network interfaces.

use std::io;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// The kernel's list for the namespace of this process.
const LIST: &str = "/proc/self/net/dev";
const LOOPBACK: &str = "lo";

/// Returns the names of all interfaces if `lo` is the only one. Otherwise the error says what was found.
pub fn sealed_off() -> Result<Vec<String>, String> {
    let read = std::fs::read_to_string(LIST).and_then(|text| interfaces_of(&text));
    let found = read.map_err(|error| format!("the kernel does not list its network interfaces: {error}"))?;
    Ok(judge(found)?)
}

fn judge(found: Vec<String>) -> Result<Vec<String>> {
    if found == [LOOPBACK] {
        return Ok(found);
    }
    let others: Vec<_> = found.iter().filter(|name| *name != LOOPBACK).map(String::as_str).collect();
    if others.is_empty() {
        bail!("the network interface lo is missing");
    }
    bail!(
        "there are other network interfaces than lo: {}; if the kernel adds them to every new \
         namespace, prevent it with sysctl net.core.fb_tunnels_only_for_init_net=2",
        others.join(", ")
    )
}

/// Two lines of headings, then a line for each interface that begins with its name and a colon.
fn interfaces_of(text: &str) -> io::Result<Vec<String>> {
    let mut lines = text.lines();
    let is_known = lines.next().is_some_and(|line| line.starts_with("Inter-"))
        && lines.next().is_some_and(|line| line.trim_start().starts_with("face"));
    let names = lines.map(|line| line.split_once(':').map(|(name, _)| name.trim().to_owned()));
    let names: Option<Vec<_>> = names.collect();
    let unknown = || io::Error::new(io::ErrorKind::InvalidData, format!("{LIST} has an unknown form"));
    match names {
        Some(names) if is_known => Ok(names),
        _ => Err(unknown()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEADINGS: &str =
        "Inter-|   Receive                |  Transmit\n face |bytes    packets errs drop|bytes\n";

    fn judged(lines: &str) -> Result<Vec<String>> {
        judge(interfaces_of(&format!("{HEADINGS}{lines}"))?)
    }

    #[test]
    fn only_the_loopback_alone_is_no_way_out() {
        assert_eq!(judged("    lo:       0       0    0\n").unwrap(), ["lo"]);
        let reason = judged("    lo: 0 0\n  eth0:12345 7\n").unwrap_err().to_string();
        assert!(reason.contains("other network interfaces than lo: eth0;"), "{reason}");
        assert!(judged("tunl0: 0 0\n    lo: 0 0\n").unwrap_err().to_string().contains("tunl0"));
        assert!(judged("").unwrap_err().to_string().contains("lo is missing"));
    }

    #[test]
    fn a_list_that_is_not_understood_proves_nothing() {
        assert!(interfaces_of("").is_err() && interfaces_of("    lo: 0 0\n").is_err());
        assert!(judged("    lo: 0 0\nsomething\n").is_err());
    }

    #[test]
    fn the_list_of_this_machine_is_understood() {
        let text = std::fs::read_to_string(LIST).unwrap();
        assert!(interfaces_of(&text).unwrap().contains(&"lo".to_owned()), "{text}");
    }
}
