//! Recognises a haproxy.cfg or an nginx.conf that leads to the cluster.

mod behaviour;
mod haproxy;
mod haproxy_check;
mod nginx;
mod responses;
#[cfg(test)]
pub(crate) mod tests;

pub(crate) use behaviour::{Behaviour, CheckKind, Probe, duration};
pub(crate) use haproxy::Backend;
pub(crate) use haproxy_check::HttpCheck;
pub(crate) use nginx::{Upstream, server_option};
pub(crate) use responses::{HealthRequest, PLAIN_TO_TLS};

use crate::intake::address::Address;
use crate::intake::{Balancer, BalancerProgram, Source};
use vaultquake_input::client_path::{ConfigError, Directive, Sections};
use vaultquake_model::error::Result;

/// `None` if the text is no balancer's, or if the balancer leads elsewhere.
pub(crate) fn recognise(source: &Source) -> Option<Result<Balancer>> {
    let program = program_of(&source.text)?;
    let read = match program {
        BalancerProgram::Haproxy => haproxy::read(&source.text),
        BalancerProgram::Nginx => nginx::read(&source.text),
    };
    let balancer = read.transpose()?.and_then(|(behaviour, section)| {
        behaviour.check_that_it_chooses()?;
        Ok(Balancer {
            program,
            source: source.clone(),
            section,
            servers: behaviour.count().map(|count| u8::try_from(count).unwrap_or(u8::MAX)),
            check_timeout: behaviour.check_timeout,
            switch_time: behaviour.switch_time,
            location: source.location(behaviour.line),
        })
    });
    Some(balancer.map_err(|ConfigError { line, reason, help }| {
        format!("{}: {reason}; {help}", source.location(line)).into()
    }))
}

/// `None` also if the text is no balancer's. nginx's parser knows the syntax of Lua and Perl, and ours does
/// not.
pub(crate) fn syntax_error(text: &str) -> Option<ConfigError> {
    match program_of(text)? {
        BalancerProgram::Haproxy => Sections::parse(text).err(),
        BalancerProgram::Nginx if text.contains("_lua") || text.contains("perl") => None,
        BalancerProgram::Nginx => Directive::parse(text).err(),
    }
}

pub(crate) fn behaviour(balancer: &Balancer) -> Option<Behaviour> {
    let text = &balancer.source.text;
    match balancer.program {
        BalancerProgram::Haproxy => Some(Backend::find(&Sections::parse(text).ok()?)?.behaviour()),
        BalancerProgram::Nginx => Some(Upstream::find(&Directive::parse(text).ok()?).ok()??.behaviour()),
    }
}

/// Whether two files differ only in their comments and their layout.
pub(crate) fn are_twins(one: &Balancer, other: &Balancer) -> bool {
    let [one, other] = [one, other].map(|balancer| {
        balancer.source.text.lines().filter_map(|line| line.split('#').next()).flat_map(str::split_whitespace)
    });
    one.eq(other)
}

/// By the first line that counts, so that a script or a manual that quotes such a file is not taken for one.
fn program_of(text: &str) -> Option<BalancerProgram> {
    let lines = || text.lines().map(|line| line.split('#').next().unwrap_or_default().trim());
    let first = lines().find(|line| !line.is_empty())?;
    let begins =
        |line: &str, words: &[&str]| line.split_whitespace().next().is_some_and(|word| words.contains(&word));
    let is_haproxy =
        first.starts_with(".if ") || Sections::parse(first).is_ok_and(|sections| !sections.0.is_empty());
    if is_haproxy && lines().any(|line| begins(line, &["server", "server-template"])) {
        return Some(BalancerProgram::Haproxy);
    }
    let is_nginx = first.ends_with([';', '{', '}']) && first.starts_with(char::is_alphabetic);
    if is_nginx && text.contains("proxy_pass") { Some(BalancerProgram::Nginx) } else { None }
}

impl Behaviour {
    /// A drill would measure a balancer that sends requests to dead nodes, which the real one does not.
    fn check_that_it_chooses(&self) -> Result<(), ConfigError> {
        let reason = match &self.servers[..] {
            [only] if only.is_local() => "it leads only to the server on its own machine",
            servers if servers.iter().any(Address::is_a_service) && !self.finds_servers => {
                "DNS chooses its node"
            }
            _ if self.finds_servers && !matches!(self.check, CheckKind::DropsSealed) => {
                "DNS chooses its nodes"
            }
            _ => return Ok(()),
        };
        let help = "drills go to the nodes without it; to test it, use a copy that lists each node";
        Err(ConfigError { line: self.line, reason: reason.to_owned(), help: help.to_owned() })
    }
}
