//! Reads how a deployment is run from its units, schedules and scripts.
//!
//! It starts from what triggers a command, such as a timer or a container, and follows that through the
//! scripts that are among the files. A name gives a guess at most.

mod access;
mod aging;
mod api_commands;
mod api_objects;
mod autopilot;
mod backup;
mod backup_file;
mod backup_run;
mod calendar;
mod certbot;
mod cloud_stores;
mod crontab;
mod details;
mod documents;
mod facts;
mod logrotate;
mod node_pools;
mod options;
mod orders;
mod postgres;
mod reader;
mod resources;
mod safeguards;
mod seal_token;
mod server_unit;
mod setting;
mod setup_commands;
mod startable;
mod systemd;
#[cfg(test)]
mod tests;
mod texts;
mod unit;
mod unseal;

pub(crate) use calendar::{TURNED_OFF, cron_schedule, duration};
pub(crate) use details::add_details;
pub(crate) use documents::read_document;
pub(crate) use facts::{facts, facts_of};
pub(crate) use reader::{Trigger, read_container};
pub(crate) use resources::read_resources;
pub(crate) use safeguards::add_safeguards;
pub(crate) use setting::ClusterSetting;
pub(crate) use texts::read_all;
pub(crate) use unit::{Mode, commands_of_units, mode};

/// Adds what rotation and renewal mean, now that the servers and their units are known.
pub(crate) fn add_upkeep(
    deployment: &mut crate::intake::Deployment,
    nodes: &[crate::intake::server::Node],
    tree: &crate::intake::Tree,
) {
    logrotate::complete(deployment, &nodes[0]);
    let locations = certbot::without_reload(deployment, &nodes[0], tree).into_iter().flatten();
    deployment.operations.details.saw(crate::rules::details::Property::RenewalWithoutReload, locations);
    seal_token::complete(deployment, nodes, tree);
}
