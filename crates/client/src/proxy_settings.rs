//! Which HTTP proxy leads to an address, by the variables and rules of `vault` and `bao`. Messages never
//! quote a value, because it may contain a password.

use crate::EndpointError;
use crate::http_proxy::Proxy;
use ipnet::IpNet;
use std::net::IpAddr;

/// These apply to every address, loopback included, and `NO_PROXY` does not limit them. The first one that is
/// set counts.
const FOR_ALL: [&str; 4] = ["BAO_PROXY_ADDR", "VAULT_PROXY_ADDR", "BAO_HTTP_PROXY", "VAULT_HTTP_PROXY"];
const FOR_HTTP: [&str; 2] = ["HTTP_PROXY", "http_proxy"];
const FOR_HTTPS: [&str; 2] = ["HTTPS_PROXY", "https_proxy"];
const EXCEPTIONS: [&str; 2] = ["NO_PROXY", "no_proxy"];

/// The default has no proxy. Has no `Debug`, because it holds credentials.
#[derive(Clone, Default)]
pub struct ProxySettings(Vec<(&'static str, String)>);

impl ProxySettings {
    /// `variable` reads an environment variable.
    pub fn read(variable: &dyn Fn(&str) -> Option<String>) -> Self {
        let names = FOR_ALL.into_iter().chain(FOR_HTTP).chain(FOR_HTTPS).chain(EXCEPTIONS);
        let set = names.filter_map(|name| Some((name, variable(name)?)));
        Self(set.filter(|(_, value)| !value.trim().is_empty()).collect())
    }

    pub fn of_this_process() -> Self {
        Self::read(&|name| std::env::var(name).ok())
    }

    /// The variables that are set, for programs that have to take the same way.
    pub fn variables(&self) -> &[(&'static str, String)] {
        &self.0
    }

    fn first(&self, names: &[&str]) -> Option<&(&'static str, String)> {
        self.0.iter().find(|(name, _)| names.contains(name))
    }

    /// The variable that names the proxy for this address, and its value.
    pub fn chosen(&self, https: bool, host: &str, port: u16) -> Option<&(&'static str, String)> {
        self.first(&FOR_ALL).or_else(|| {
            let is_local = host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
            let mut exceptions = self.first(&EXCEPTIONS).into_iter().flat_map(|(_, list)| list.split(','));
            let is_excepted = exceptions.any(|entry| covers(&entry.trim().to_lowercase(), host, port));
            if !is_local && !is_excepted {
                self.first(if https { &FOR_HTTPS } else { &FOR_HTTP })
            } else {
                None
            }
        })
    }

    pub(super) fn proxy_to(
        &self,
        https: bool,
        host: &str,
        port: u16,
    ) -> Result<Option<Proxy>, EndpointError> {
        let proxy = |(variable, value): &(&'static str, String)| {
            let way_around = if FOR_ALL.contains(variable) {
                format!("unset {variable}")
            } else {
                format!("add {host} to NO_PROXY")
            };
            Proxy::new(variable, value, way_around)
                .map_err(|error| EndpointError::Unresolved((*variable).to_owned(), error.into()))
        };
        self.chosen(https, host, port).map(proxy).transpose()
    }
}

/// Whether an entry of `NO_PROXY` means this host. Names are never resolved for it.
fn covers(entry: &str, host: &str, port: u16) -> bool {
    let ip = host.parse::<IpAddr>().ok();
    if let Ok(network) = entry.parse::<IpNet>() {
        return ip.is_some_and(|ip| network.contains(&ip));
    }
    let (name, its_port) = match entry.rsplit_once(':') {
        Some((name, port)) if entry.parse::<IpAddr>().is_err() => (name.trim_matches(['[', ']']), port),
        _ => (entry, ""),
    };
    let is_host = match (name.parse::<IpAddr>(), name.strip_prefix("*.").or(name.strip_prefix('.'))) {
        (Ok(named), _) => ip == Some(named),
        _ if ip.is_some() || name.is_empty() => false,
        (_, Some(domain)) => host.ends_with(&format!(".{domain}")),
        (_, None) => host == name || host.ends_with(&format!(".{name}")),
    };
    entry == "*" || is_host && (its_port.is_empty() || its_port == port.to_string())
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub fn settings(set: &[(&str, &str)]) -> ProxySettings {
        ProxySettings::read(&|name| set.iter().find(|(known, _)| *known == name).map(|set| set.1.to_owned()))
    }

    #[test]
    fn no_proxy_is_read_as_go_reads_it() {
        for (list, host, is_direct) in [
            ("", "vault.example.com", false),
            ("", "localhost", true),
            ("", "127.0.0.41", true),
            ("", "::1", true),
            ("a, *", "10.0.0.1", true),
            ("Example.com", "vault.example.com", true),
            ("example.com", "example.com", true),
            ("example.com", "badexample.com", false),
            (".example.com", "example.com", false),
            ("*.example.com", "vault.example.com", true),
            ("example.com:8200", "example.com", true),
            ("example.com:443", "example.com", false),
            ("a.test example.com", "example.com", false),
            ("10.0.0.0/8", "10.1.2.3", true),
            ("10.0.0.0/8", "11.1.2.3", false),
            ("10.*", "10.1.2.3", false),
            ("10.1.2.3:8200", "10.1.2.3", true),
            ("fd00::2", "fd00::2", true),
            ("[fd00::2]:443", "fd00::2", false),
            (":8200,,", "example.com", false),
        ] {
            let settings = settings(&[("https_proxy", "p:3128"), ("no_proxy", list)]);
            assert_eq!(settings.chosen(true, host, 8200).is_none(), is_direct, "{list} for {host}");
        }
    }

    #[test]
    fn the_variables_of_vault_come_first_and_know_no_exception() {
        let chosen =
            |set: &[(&str, &str)], https| settings(set).chosen(https, "a.test", 8200).map(|set| set.0);
        assert_eq!(chosen(&[("HTTP_PROXY", "p")], true), None);
        assert_eq!(chosen(&[("HTTPS_PROXY", "p")], false), None);
        assert_eq!(chosen(&[("http_proxy", "p"), ("HTTP_PROXY", "q")], false), Some("HTTP_PROXY"));
        let all =
            [("HTTPS_PROXY", "p"), ("VAULT_HTTP_PROXY", "p"), ("VAULT_PROXY_ADDR", "p"), ("NO_PROXY", "*")];
        assert_eq!(chosen(&all, true), Some("VAULT_PROXY_ADDR"));
    }

    #[test]
    fn an_unusable_proxy_is_named_without_its_password_and_only_where_it_applies() {
        for (value, reason) in [
            ("socks5://me:hunter2@127.0.0.1:1080", "SOCKS"),
            ("https://me:hunter2@127.0.0.1", "TLS to the proxy"),
            ("http://me:hunter2/@127.0.0.1:3128", "percent"),
            ("http://hunter2:1/x@127.0.0.1:3128", "percent"),
        ] {
            let settings = settings(&[("HTTPS_PROXY", value)]);
            let error = settings.proxy_to(true, "a.test", 8200).err().unwrap().to_string();
            assert!(
                error.contains("HTTPS_PROXY") && error.contains(reason) && !error.contains("hunter2"),
                "{error}"
            );
            assert!(settings.proxy_to(true, "localhost", 8200).is_ok_and(|proxy| proxy.is_none()));
        }
    }
}
