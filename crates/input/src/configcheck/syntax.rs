//! The syntax of addresses and lists, as the libraries of the servers read it.

use crate::Hcl;
use crate::configcheck::stanza::Setting;
use core::net::IpAddr;
use serde_json::{Map, Value};

/// The host and the port of `HOST:PORT`, as they are written. An IPv6 address keeps its brackets.
pub fn host_and_port(text: &str) -> Option<(&str, &str)> {
    let (host, port) = text.rsplit_once(':')?;
    let is_bracketed = host.starts_with('[') && host.ends_with(']');
    if is_bracketed || !host.contains([':', '[', ']']) { Some((host, port)) } else { None }
}

pub fn ip(host: &str) -> Option<IpAddr> {
    host.trim_matches(['[', ']']).parse().ok()
}

/// Whether it is an IP address, or could be a name in DNS.
pub fn is_host(host: &str) -> bool {
    let is_name = host.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
    ip(host).is_some() || is_name && host.contains(|c: char| c.is_ascii_alphabetic())
}

/// Whether no machine can listen on it. A port may be empty, or the name of a service.
pub fn is_bad_socket_address(text: &str) -> bool {
    host_and_port(text).is_none_or(|(host, port)| {
        let is_numeric =
            |text: &str| !text.is_empty() && text.chars().all(|c| c.is_ascii_digit() || c == '.');
        text.contains(char::is_whitespace)
            || is_numeric(port) && port.parse::<u16>().is_err()
            || is_numeric(host) && host.matches('.').count() == 3 && ip(host).is_none()
    })
}

/// The host of a URL with a scheme, and what follows it up to the path.
pub fn url_host(text: &str) -> Option<(&str, &str)> {
    let authority = text.split_once("://")?.1.split(['/', '?', '#']).next()?.rsplit('@').next()?;
    match authority.rsplit_once(':') {
        Some(parts) if !authority.ends_with(']') => Some(parts),
        _ => Some((authority, "")),
    }
}

/// Whether the parser of Go refuses it.
pub fn is_bad_url(text: &str) -> bool {
    match url_host(text) {
        Some((host, port)) => {
            !text.starts_with(|c: char| c.is_ascii_alphabetic())
                || host.contains(char::is_whitespace)
                || !port.chars().all(|c| c.is_ascii_digit())
        }
        None => host_and_port(text).is_some_and(|(host, _)| ip(host).is_some()),
    }
}

pub fn is_plain_url(text: &str) -> bool {
    let is_plain = |(host, port): (&str, &str)| {
        let rest = text.strip_prefix("https://").or(text.strip_prefix("http://"));
        let is_all = rest.is_some_and(|rest| rest.trim_end_matches('/') == format!("{host}:{port}"));
        is_all
            && is_host(host)
            && port.starts_with(|c: char| c.is_ascii_digit())
            && port.parse::<u16>().is_ok()
    };
    url_host(text).is_some_and(is_plain)
}

/// The items of a list, or of a string with commas.
pub fn items(setting: Setting) -> Vec<String> {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    match setting.value {
        Hcl::Scalar(value) => text(value).split(',').map(|item| item.trim().to_owned()).collect(),
        list => list.scalars().into_iter().map(text).collect(),
    }
}

pub fn is_network(text: &str) -> bool {
    let (address, bits) = text.split_once('/').unwrap_or((text, "0"));
    let (Ok(address), Ok(bits)) = (address.parse::<IpAddr>(), bits.parse::<u8>()) else { return false };
    bits <= if address.is_ipv4() { 32 } else { 128 }
}

/// Servers also take an address with a port, and the path of a socket.
pub fn is_bad_network(text: &str) -> bool {
    !text.is_empty() && !is_network(text) && !text.contains(['/', ':']) && !text.starts_with('.')
}

/// The blocks of a `retry_join` that is written as JSON in a string.
pub fn joins_in_string(setting: Setting) -> Option<Vec<Map<String, Value>>> {
    let Hcl::Scalar(Value::String(text)) = setting.value else { return None };
    serde_json::from_str(text).ok().filter(|joins: &Vec<_>| !joins.is_empty())
}
