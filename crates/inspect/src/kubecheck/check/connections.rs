//! Who connects to the servers: their probes, and the programs in their namespace.

use super::finding::{IntoSubject, Subject};
use super::process::environment::{Environment, is_hidden};
use super::process::shell::{commands, script_of};
use super::server::Server;
use crate::kubecheck::resources::{items, named};
use k8s_openapi::api::core::v1::{Container, Probe, Service};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use vaultquake_input::configcheck::Address;
use vaultquake_input::shell::file_name;

/// The last is that of the charts' injector.
const ADDRESSES: [&str; 3] = ["BAO_ADDR", "VAULT_ADDR", "AGENT_INJECT_VAULT_ADDR"];

/// A container whose variable names a service of the servers.
pub struct Client<'s> {
    pub object: Subject,
    pub container: &'s Container,
    pub variable: &'static str,
    pub address: Address,
    pub service: &'s Service,
}

impl<'s> Server<'s> {
    pub fn clients(&self) -> Vec<Client<'s>> {
        let deployments = self
            .near(&self.resources.deployments)
            .filter_map(|it| Some((it.into_subject(), &it.spec.as_ref()?.template)));
        let jobs = self.near(&self.resources.cron_jobs).filter_map(|it| {
            Some((it.into_subject(), &it.spec.as_ref()?.job_template.spec.as_ref()?.template))
        });
        let mut clients = Vec::new();
        let services = self.services();
        for (object, template) in deployments.chain(jobs) {
            let containers =
                template.spec.iter().flat_map(|pod| pod.containers.iter().chain(items(&pod.init_containers)));
            clients.extend(containers.filter_map(|container| {
                let environment = Environment::new(self, container, 0);
                let (variable, text) =
                    ADDRESSES.into_iter().find_map(|name| Some((name, environment.get(name)?)))?;
                let address = Address::parse(text)?;
                let mut parts = address.host.split('.');
                let service = named(services.iter().copied(), parts.next()?)?;
                let is_here = parts.next().is_none_or(|namespace| namespace == self.namespace());
                if is_here {
                    Some(Client { object: object.clone(), container, variable, address, service })
                } else {
                    None
                }
            }));
        }
        clients
    }

    pub fn probes(&self) -> impl Iterator<Item = (&'static str, &'s Probe)> + use<'s> {
        let Container { readiness_probe, liveness_probe, startup_probe, .. } = self.container;
        let all = [
            ("readinessProbe", readiness_probe),
            ("livenessProbe", liveness_probe),
            ("startupProbe", startup_probe),
        ];
        all.into_iter().filter_map(|(name, probe)| Some((name, probe.as_ref()?)))
    }

    /// The words of a probe that runs a single command.
    pub fn probe_command(&self, probe: &Probe) -> Option<Vec<String>> {
        let command = items(&probe.exec.as_ref()?.command);
        let Some(script) = script_of(command) else { return Some(command.to_vec()) };
        let [only] = &commands(script)?[..] else { return None };
        Some(self.process.environment.arguments(&only.words))
    }

    /// Where a probe connects to that runs `vault status` or `bao status`. What cannot be seen is left empty.
    pub fn status_address(&self, probe: &Probe) -> Option<Address> {
        let words = self.probe_command(probe)?;
        let [program, command, flags @ ..] = &words[..] else { return None };
        if !matches!(file_name(program), "vault" | "bao") || command != "status" {
            return None;
        }
        let by_flag = flags.iter().enumerate().find_map(|(at, flag)| match flag.trim_start_matches('-') {
            "address" => flags.get(at + 1).map(String::as_str),
            other => other.strip_prefix("address="),
        });
        let default = if self.lacks_variable("ADDR") { Some("https://127.0.0.1:8200") } else { None };
        let address = by_flag
            .or(self.process.variable("ADDR"))
            .or(default)
            .filter(|it| !is_hidden(it))
            .and_then(Address::parse);
        // Any other host may be a proxy.
        address.filter(Address::is_loopback).or_else(|| Address::parse(""))
    }

    /// The number of a port of the server's container.
    pub fn port_number(&self, port: &IntOrString) -> Option<u16> {
        match port {
            IntOrString::Int(number) => (*number).try_into().ok(),
            IntOrString::String(name) => {
                let named = items(&self.container.ports).iter().find(|port| port.name.as_ref() == Some(name));
                named.map_or_else(|| name.parse().ok(), |port| port.container_port.try_into().ok())
            }
        }
    }
}
