//! The address of a node or a balancer as files write it, and the names by which they mean the cluster.

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Address {
    /// The host name in lower case.
    pub host: String,
    pub port: Option<u16>,
}

impl Address {
    pub const API_PORT: u16 = 8200;

    /// From a URL or from `host:port`.
    pub fn of(text: &str) -> Self {
        let text = text.trim_matches(['"', '\'']);
        let (scheme, rest) = text.split_once("://").unwrap_or(("", text));
        let rest = rest.split('/').next().unwrap_or_default().rsplit('@').next().unwrap_or_default();
        let (host, port) = match (rest.rsplit_once(':').filter(|(_, port)| !port.contains(']')), scheme) {
            (Some((host, port)), _) => (host, port.parse().ok()),
            (None, "https") => (rest, Some(443)),
            (None, "http") => (rest, Some(80)),
            (None, _) => (rest, None),
        };
        Self { host: host.to_lowercase(), port }
    }

    pub fn is_loopback(&self) -> bool {
        self.host.starts_with("127.") || ["localhost", "[::1]"].contains(&self.host.as_str())
    }

    pub fn is_local(&self) -> bool {
        self.is_loopback() || ["0.0.0.0", "unix"].contains(&self.host.as_str())
    }

    /// Such as `vault-0.vault-internal`.
    pub fn is_a_pod(&self) -> bool {
        let mut labels = self.host.split('.');
        let number = labels.next().and_then(|name| name.rsplit_once('-')?.1.parse::<u8>().ok());
        number.is_some() && labels.next().is_some_and(|service| service.ends_with("-internal"))
    }

    /// Whether Consul or Kubernetes decides for which nodes the name stands.
    pub fn is_a_service(&self) -> bool {
        let has = |label: &str| self.host.split('.').skip(1).any(|part| part == label);
        !self.is_a_pod() && (has("svc") || has("service") && has("consul") || self.host.ends_with("-active"))
    }

    /// `vault-1` and `vault-1.example.com` are the same machine.
    pub fn is_same_as(&self, other: &Self) -> bool {
        let is_short_for = |short: &str, long: &str| {
            short.contains(|c: char| c.is_ascii_digit()) && long.split('.').next() == Some(short)
        };
        let host = &self.host;
        let others = &other.host;
        self.port == other.port
            && (host == others || is_short_for(host, others) || is_short_for(others, host))
    }
}

/// Whether a word of the text begins with the name of Vault or OpenBao.
pub(crate) fn names_the_server(text: &str) -> bool {
    let text = text.to_lowercase();
    let mut words = text.split(|c: char| !c.is_ascii_alphabetic());
    words.any(|word| {
        word != "vaultwarden" && (word == "bao" || word.starts_with("vault") || word.starts_with("openbao"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_compared_by_machine_and_port() {
        let same = |one, other| Address::of(one).is_same_as(&Address::of(other));
        assert!(
            same("https://Vault-1.example.com:8200/", "vault-1:8200") && same("https://[::2]", "[::2]:443")
        );
        assert!(!same("https://vault-1", "vault-1:8200") && !same("vault.example.com:1", "vault:1"));
        assert!(Address::of("active.vault.service.consul:8200").is_a_service());
        assert!(!Address::of("vault-0.vault-internal.vault.svc:8200").is_a_service());
        assert!(names_the_server("be_Vault1") && !names_the_server("keyvault vaultwarden baobab"));
    }
}
