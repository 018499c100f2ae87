//! Finds the cluster's upstream in an nginx.conf.

use super::behaviour::{Behaviour, CheckKind, Read, duration};
use crate::intake::address::{Address, names_the_server};
use vaultquake_input::client_path::{ConfigError, Directive, NginxRoute};
use vaultquake_model::Span;

const CLUSTER_PORT: u16 = 8201;

pub(super) fn read(text: &str) -> Result<Option<Read>, ConfigError> {
    let file = match Directive::parse(text) {
        Err(_) if !text.contains(":8200") => return Ok(None),
        parsed => parsed?,
    };
    let Some(upstream) = Upstream::find(&file)? else { return Ok(None) };
    let route = &upstream.route;
    let target = upstream.route.target();
    let has_upstreams = file.descendants().iter().any(|directive| directive.name() == "upstream");
    if !target.contains([':', '.']) && (target.starts_with('$') || !has_upstreams) {
        let reason = "the file does not show where this leads";
        let help = "use a copy that names and has its `upstream`";
        return Err(ConfigError { line: route.pass.line, reason: reason.to_owned(), help: help.to_owned() });
    }
    // A target with `@` has a password.
    Ok(Some((upstream.behaviour(), (!target.contains('@')).then(|| target.to_owned()))))
}

/// The way to the API.
pub(crate) struct Upstream<'d> {
    pub route: NginxRoute<'d>,
}

impl<'d> Upstream<'d> {
    pub fn find(file: &'d Directive) -> Result<Option<Self>, ConfigError> {
        let all = NginxRoute::all(file)?.into_iter().rev().map(|route| Self { route });
        let fit = |upstream: &Self| (upstream.likeness(), upstream.route.rank(), upstream.route.ends_tls());
        Ok(all.filter(|upstream| upstream.likeness() > 0).max_by_key(fit))
    }

    /// Empty if `proxy_pass` has an address itself.
    pub fn servers(&self) -> impl Iterator<Item = &'d Directive> + use<'d> {
        self.route.upstream().into_iter().flat_map(|upstream| upstream.all("server"))
    }

    pub fn connect_timeout(&self) -> Span {
        let given = self.route.setting("proxy_connect_timeout").and_then(|line| duration(line.word(1), "s"));
        given.unwrap_or(Span::from_secs(60))
    }

    /// Whether a request that a sealed node refuses goes to the next one.
    pub fn leaves_sealed(&self) -> bool {
        let next = self.route.setting("proxy_next_upstream");
        next.is_some_and(|next| next.has("http_503") && !next.has("off"))
    }

    pub fn behaviour(&self) -> Behaviour {
        let avoided = |server| server_option(server, "fail_timeout").and_then(|time| duration(time, "s"));
        let counting = self.servers().filter(|server| server_option(server, "max_fails") != Some("0"));
        let returns_after =
            counting.map(|server| avoided(server).unwrap_or(Span::from_secs(10))).max().unwrap_or_default();
        let line = self.servers().next().unwrap_or(self.route.pass).line;
        Behaviour {
            servers: self.addresses(),
            finds_servers: self.servers().any(|server| server.has("resolve")),
            check: if self.leaves_sealed() { CheckKind::DropsSealed } else { CheckKind::None },
            probe: None,
            forwards_with_tls: if self.route.is_stream() {
                None
            } else {
                Some(self.route.has_tls_to_nodes())
            },
            drops_after: Span::default(),
            returns_after,
            check_timeout: None,
            switch_time: Span(returns_after.0 + self.connect_timeout().0),
            line,
            first_server_line: line,
        }
    }

    fn addresses(&self) -> Vec<Address> {
        let listed: Vec<_> = self.servers().map(|server| Address::of(server.word(1))).collect();
        if listed.is_empty() { vec![Address::of(self.route.target())] } else { listed }
    }

    /// How much shows that it leads to the API.
    fn likeness(&self) -> usize {
        let has = |port| self.addresses().iter().any(|address| address.port == Some(port));
        let is_named = names_the_server(self.route.target()) && !has(CLUSTER_PORT);
        2 * usize::from(has(Address::API_PORT)) + usize::from(is_named)
    }
}

/// The value of an option such as `max_fails=3`.
pub(crate) fn server_option<'d>(server: &'d Directive, name: &str) -> Option<&'d str> {
    server.words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='))
}
