//! Gives a client's host the folders, certificates, users, commands and templates that its file expects.

use super::file::ClientFile;
use crate::site::{Site, certificate_paths, provide};
use std::collections::BTreeSet;
use vaultquake_client::certificates::Identity;
use vaultquake_cluster::hosts::{Host, inside};
use vaultquake_input::configcheck::agent::commands;
use vaultquake_model::error::Result;
use vaultquake_model::{FileDifference, bail};

pub fn furnish(site: &Site, host: &Host, identity: &Identity, file: &mut ClientFile) -> Result<()> {
    let certificates = certificate_paths(&file.hcl.descendants());
    provide(host, identity, &certificates)?;
    host.files.write("/etc/ssl/certs/run.pem", &identity.ca)?;

    let destinations = file.texts("destination");
    if destinations.iter().any(|path| certificates.contains_key(path)) {
        bail!("a template replaces the client's own certificate");
    }
    let is_shared = |path: &&String| destinations.iter().filter(|other| other == path).count() > 1;
    if let Some(path) = destinations.iter().filter(|path| !path.starts_with("/dev/")).find(is_shared) {
        let cause = format!("several of them render {path}");
        return Err(site.account.fail(&file.edited.given.path, "the templates overwrite each other", &cause));
    }
    let sinks = file.sinks().into_iter().map(|(path, _)| path);
    let mut seen = BTreeSet::new();
    for path in
        destinations.into_iter().chain(sinks).chain(file.texts("pid_file")).chain(file.texts("log_file"))
    {
        if path.ends_with('/') { host.files.create_folder(&path) } else { host.files.create_parent(&path) }?;
        if !seen.insert(inside(&path)) && path != "/dev/null" {
            let done = format!("{path} has several writers, and counted as rendered after the first.");
            file.differences.push(FileDifference::decisive(done, "which content the application gets"));
        }
    }
    let writing = file.templates.iter().filter(|template| template.uses.words.contains("writeToFile"));
    let owners = ["user", "group", "socket_user", "socket_group"].map(|key| file.texts(key)).concat();
    for name in writing.flat_map(|template| &template.uses.strings).chain(&owners) {
        if name.contains('/') { host.files.create_parent(name) } else { host.files.add_user(name) }?;
    }
    for program in commands(&file.hcl).iter().filter_map(|(_, words)| words.first()) {
        // A command in one string goes to `sh`.
        [*program, "sh"].into_iter().try_for_each(|name| host.files.count_command(name))?;
        file.differences
            .push(FileDifference::minor("Commands were counted, and not executed.", "whether they work"));
    }
    for (path, source) in file.templates.iter().filter_map(|template| template.source.as_ref()) {
        if let Some(source) = source {
            site.install(host, path.as_ref(), source)?;
        } else {
            host.files.write(path, "stand-in")?;
            let done =
                format!("A fixed text stood in for the template {path}, which is not among the files.");
            file.differences.push(FileDifference::decisive(done, "that template"));
        }
    }
    Ok(())
}
