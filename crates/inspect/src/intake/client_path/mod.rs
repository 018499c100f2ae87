//! Relates the balancer, the clients and the alerts to the rest of a deployment, and describes them for the
//! rules.

mod alerts;
mod balancers;
mod client_files;
mod clients;
mod server_files;
mod telemetry;
#[cfg(test)]
pub(crate) mod tests;

pub(crate) use client_files::find_templates;
pub(crate) use clients::ended_agent;
pub(crate) use server_files::ServerFiles;

use crate::intake::{Deployment, FactName, Route, balancer, guess_about};
use crate::rules::Uncertain;
use crate::rules::details::ServerOptions;

/// Called last, when everything else has been read.
pub(crate) fn complete(deployment: &mut Deployment, options: &mut ServerOptions) {
    let server = ServerFiles::known(&deployment.server, &deployment.facts);
    let mut addresses = ServerFiles::of(&deployment.server).node_addresses();
    let route = deployment.facts.route.value();
    if let Some(unused) =
        deployment.balancer.take_if(|file| route.is_some_and(|route| *route != Route::Program(file.program)))
    {
        let file = unused.source.file.display();
        deployment.assumptions.push(format!("{file} is not tested, because clients take another route."));
    }
    let mut described = balancers::of_route(&deployment.facts.route, &server);
    if let Some(balancer) = &deployment.balancer
        && let Some(behaviour) = balancer::behaviour(balancer)
    {
        described = Some(balancers::of_file(balancer, &behaviour, &server));
        if !behaviour.finds_servers {
            addresses.extend(behaviour.servers);
        }
    }
    let sheet = deployment.facts.sheet();
    let details = &mut deployment.operations.details;
    details.balancer =
        described.map(|balancer| Uncertain::new(balancer, guess_about(FactName::Route, &sheet).as_deref()));
    if let Some(rules) = &mut deployment.rules {
        details.alerts =
            Uncertain::new(alerts::describe(rules), guess_about(FactName::Monitoring, &sheet).as_deref());
        options.metrics = alerts::metrics(rules, &server);
        alerts::miss_renamed_gauges(rules, &server);
    }
    clients::complete(deployment, &addresses);
}
