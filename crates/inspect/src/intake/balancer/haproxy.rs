//! Finds the cluster's backend in a haproxy.cfg.

use super::behaviour::{Behaviour, CheckKind, Probe, Read, duration};
use super::haproxy_check::{HttpCheck, value_of};
use super::responses::PLAIN_TO_TLS;
use crate::intake::address::{Address, names_the_server};
use std::collections::BTreeSet;
use vaultquake_input::client_path::{ConfigError, HaproxyLine, Section, Sections};
use vaultquake_model::Span;

/// Conditions on these may have secrets, or hold only in production.
const OF_PRODUCTION: [&str; 10] =
    ["hdr", "cook", "param", "urlp", "auth", "src", "dst", "ssl_", "var(", "map"];
/// The ports of Raft, KMIP and Consul.
const OTHER_PORTS: [u16; 4] = [8201, 5696, 8500, 8501];
/// It keeps the time linear: each section is compared with the others.
const SECTIONS_MAX: usize = 1000;

pub(super) fn read(text: &str) -> Result<Option<Read>, ConfigError> {
    let sections = match Sections::parse(text) {
        Err(_) if !text.contains(":8200") && !text.contains("sys/health") => return Ok(None),
        parsed => parsed?,
    };
    if sections.0.len() > SECTIONS_MAX {
        let reason = format!("it has more than {SECTIONS_MAX} sections");
        let help = "use a copy with those of the cluster";
        return Err(ConfigError { line: 0, reason, help: help.to_owned() });
    }
    let Some(backend) = Backend::find(&sections) else { return Ok(None) };
    let ingress = backend.ingress();
    let section = Some(sections.0[ingress].name().to_owned());
    Ok(Some((backend.behaviour(), section)))
}

/// The `backend` or `listen` that serves the API.
pub(crate) struct Backend<'s> {
    pub sections: &'s Sections<'s>,
    pub index: usize,
}

impl<'s> Backend<'s> {
    pub fn find(sections: &'s Sections<'s>) -> Option<Self> {
        let all = (0..sections.0.len()).rev().map(|index| Self { sections, index });
        let defaults: BTreeSet<_> = sections
            .0
            .iter()
            .flat_map(|section| section.with("default_backend"))
            .map(|line| line.word(1))
            .collect();
        all.filter(|backend| backend.likeness() > 0).max_by_key(|backend| {
            let section = backend.section();
            let is_special = ["standby", "read", "ui"]
                .iter()
                .any(|word| section.name().split(['_', '-']).any(|part| part == *word));
            (backend.likeness(), !is_special, section.kind() == "listen" || defaults.contains(section.name()))
        })
    }

    pub fn section(&self) -> &'s Section<'s> {
        &self.sections.0[self.index]
    }

    /// The line that gives a server this option: its own, or a `default-server`.
    pub fn line_with(&self, server: &'s HaproxyLine<'s>, option: &str) -> Option<&'s HaproxyLine<'s>> {
        let defaults = self.sections.applying(self.index, "default-server");
        std::iter::once(server).chain(defaults).find(|line| options(line).any(|word| word == option))
    }

    pub fn value(&self, server: &'s HaproxyLine<'s>, option: &str) -> Option<&'s str> {
        options(self.line_with(server, option)?).skip_while(|word| *word != option).nth(1)
    }

    pub fn is_checked(&self, server: &'s HaproxyLine<'s>) -> bool {
        self.line_with(server, "check").is_some() && !server.has("no-check")
    }

    pub fn has_option(&self, option: &str) -> bool {
        self.sections.applying(self.index, "option").any(|line| line.word(1) == option)
    }

    pub fn http_check(&self) -> Option<HttpCheck<'s>> {
        HttpCheck::of(self.sections, self.index)
    }

    pub fn inter(&self, server: &'s HaproxyLine<'s>) -> Span {
        self.value(server, "inter").and_then(|time| duration(time, "ms")).unwrap_or(Span::from_secs(2))
    }

    /// The port to which the server's check goes.
    pub fn checked_port(&self, server: &'s HaproxyLine<'s>) -> Option<u16> {
        self.value(server, "port").map_or(address(server).port, |port| port.parse().ok())
    }

    /// A check inherits `ssl` only if it has no address or port of its own.
    pub fn checks_with_tls(&self, server: &'s HaproxyLine<'s>) -> bool {
        let has =
            |option: &str| self.line_with(server, option).is_some() && !server.has(&format!("no-{option}"));
        has("check-ssl") || has("ssl") && !has("port") && !has("addr") && !has("no-check-ssl")
    }

    fn forwards_with_tls(&self) -> Option<bool> {
        let server = self.section().servers().next()?;
        let has_tls = self.line_with(server, "ssl").is_some() && !server.has("no-ssl");
        let is_http = self.sections.applying(self.index, "mode").next().is_some_and(|line| line.has("http"));
        if has_tls || is_http { Some(has_tls) } else { None }
    }

    fn probe(&self) -> Option<Probe> {
        let check = self.http_check().filter(|check| check.rules("send").count() <= 1)?;
        let connect = check.rules("connect").last();
        let of = |server| {
            let inherits = connect.is_none_or(|line| line.has("default"));
            let own_port = connect.and_then(|line| value_of(line, "port")?.parse().ok());
            Probe {
                has_tls: connect.is_some_and(|line| line.has("ssl"))
                    || inherits && self.checks_with_tls(server),
                port: own_port.or(self.checked_port(server)),
                refused: check.request.of_active().filter(|active| check.refuses(active)),
                passes_plain_to_tls: check.passes(PLAIN_TO_TLS) == Some(true),
            }
        };
        let mut probes = self.section().servers().filter(|server| !server.has("disabled")).map(of);
        probes.next().filter(|first| probes.all(|other| other.has_tls == first.has_tls))
    }

    /// The time to drop the server and to take it again, with HAProxy's defaults.
    pub fn times(&self, server: &'s HaproxyLine<'s>) -> [Span; 2] {
        let time = |option| duration(self.value(server, option)?, "ms");
        let inter = self.inter(server);
        [("fall", 3, inter), ("rise", 2, time("downinter").unwrap_or(inter))].map(
            |(option, default, first)| {
                let checks =
                    self.value(server, option).and_then(|text| text.parse::<u16>().ok()).unwrap_or(default);
                Span(first.0 + time("fastinter").unwrap_or(inter).0 * u32::from(checks.saturating_sub(1)))
            },
        )
    }

    /// What the check does for the servers that have one.
    pub fn kind_of_check(&self) -> CheckKind {
        let mut steps = self.sections.applying(self.index, "tcp-check");
        match self.http_check() {
            Some(check) if check.passes_sealed() => CheckKind::PassesSealed,
            Some(_) => CheckKind::DropsSealed,
            None if self.has_option("tcp-check") && steps.any(|line| line.word(1) == "expect") => {
                CheckKind::DropsSealed
            }
            None => CheckKind::Tcp,
        }
    }

    pub fn behaviour(&self) -> Behaviour {
        let servers = || self.section().servers();
        let checked = || servers().filter(|server| self.is_checked(server));
        let [drops_after, returns_after] =
            [0, 1].map(|index| checked().map(|line| self.times(line)[index]).max().unwrap_or_default());
        let unchecked = servers().find(|server| !self.is_checked(server) && !server.has("disabled"));
        let first_server_line = servers().next().unwrap_or(&self.section().head).number;
        let mut timeouts = self.sections.applying(self.index, "timeout");
        let waits_for = if unchecked.is_some() { "connect" } else { "check" };
        let timeout =
            timeouts.find(|line| line.word(1) == waits_for).and_then(|line| duration(line.word(2), "ms"));
        // `inter` is the timeout of the handshake, and without `timeout check` that of the whole check.
        let check_timeout = checked().map(|server| self.inter(server)).chain(timeout).min();
        let timeout = timeout.max(checked().map(|server| self.inter(server)).max());
        let attempts =
            checked().filter_map(|server| self.value(server, "fall")?.parse::<u16>().ok()).max().unwrap_or(3);
        Behaviour {
            servers: servers().map(address).collect(),
            finds_servers: servers().any(|line| line.word(0) == "server-template"),
            check: if unchecked.is_some() { CheckKind::None } else { self.kind_of_check() },
            probe: if unchecked.is_none() { self.probe() } else { None },
            forwards_with_tls: self.forwards_with_tls(),
            drops_after,
            returns_after,
            check_timeout,
            switch_time: Span(
                returns_after.0.max(drops_after.0 + timeout.unwrap_or_default().0 * u32::from(attempts)),
            ),
            line: unchecked
                .or(self.http_check().map(|check| check.line))
                .map_or(first_server_line, |line| line.number),
            first_server_line,
        }
    }

    /// How much shows that it leads to the API.
    fn likeness(&self) -> usize {
        let section = self.section();
        let ports = || section.servers().map(|line| address(line).port);
        if ports().all(|port| port.is_some_and(|port| OTHER_PORTS.contains(&port))) {
            return 0;
        }
        let has_port = ports().any(|port| port == Some(Address::API_PORT));
        let asks = self.http_check().is_some_and(|check| check.request.is_health_check());
        2 * usize::from(has_port) + 2 * usize::from(asks) + usize::from(names_the_server(section.name()))
    }

    /// A frontend that leads only to the cluster, by conditions that hold in a rewritten file too; or else
    /// the backend itself.
    fn ingress(&self) -> usize {
        let sections = self.sections;
        let name = self.section().name();
        let is_cluster = |index: &usize| Self { sections, index: *index }.likeness() > 0;
        let fits = |index: &usize| {
            let it = &sections.0[*index];
            it.kind() == "frontend"
                && it.backends().any(|line| line.word(1) == name)
                && !chooses_as_in_production(it)
                && sections.in_use(Some(it.name())).is_ok_and(|used| used[1..].iter().all(is_cluster))
        };
        let ends_tls = |index: &usize| sections.0[*index].with("bind").any(|line| line.has("ssl"));
        (0..sections.0.len()).rev().filter(fits).max_by_key(ends_tls).unwrap_or(self.index)
    }
}

fn address(server: &HaproxyLine) -> Address {
    Address::of(server.word(if server.word(0) == "server-template" { 3 } else { 2 }))
}

fn options<'s>(line: &'s HaproxyLine<'s>) -> impl Iterator<Item = &'s str> {
    line.words.iter().copied().skip(if line.word(0) == "default-server" { 1 } else { 3 })
}

/// The lines that choose a backend: `use_backend`, and the ACLs that it names.
fn conditions<'s>(section: &'s Section<'s>) -> impl Iterator<Item = &'s HaproxyLine<'s>> {
    let words = section.with("use_backend").flat_map(|line| line.words.iter().skip(2));
    let names: BTreeSet<_> = words.map(|word| word.trim_start_matches('!')).collect();
    section.with("acl use_backend").filter(move |line| line.word(0) != "acl" || names.contains(line.word(1)))
}

fn chooses_as_in_production<'s>(section: &'s Section<'s>) -> bool {
    let mut words = conditions(section).flat_map(|line| line.words.iter().skip(2));
    words.any(|word| *word == "-f" || OF_PRODUCTION.iter().any(|part| word.contains(part)))
}
