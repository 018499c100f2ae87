//! Follows a boot script to the release that it installs, and to the files that it leaves on the machine.

use super::started::Started;
use super::{cloud_init, installation};
use crate::intake::deployed::Deployed;
use crate::intake::operation_notes::{Destination, fingerprint};
use crate::intake::operations::{self, Mode, Trigger, mode};
use crate::intake::shell::{Certainty, Shell, Text, stem};
use crate::intake::{Facts, Located, Source};
use std::mem::take;
use vaultquake_model::Product;

/// Adds the product and the version that the rendered script installs, and the configuration, units and
/// variables that it writes. It finds the files of earlier scripts. A value that the caller could not
/// evaluate is written as `${unknown}`.
pub(crate) fn follow(script: &Source, deployed: &mut Deployed) {
    let mut machine = Shell::default();
    let earlier = take(&mut deployed.operations.notes.destinations);
    for source in take(&mut deployed.installed) {
        let hash = fingerprint(&source);
        let paths: Vec<_> = earlier.iter().filter(|destination| destination.fingerprint == hash).collect();
        for Destination { path, uncertainty, .. } in &paths {
            let is_doubtful = uncertainty.is_some() && !stem(path).ends_with(".timer");
            let certainty = if is_doubtful { Certainty::Doubtful } else { Certainty::Sure };
            machine.files.placed.insert(path.clone(), Text { source: source.clone(), certainty });
        }
        if paths.is_empty() {
            deployed.installed.push(source);
        }
    }
    if cloud_init::is_one(script) {
        cloud_init::run(script, &mut machine)
    } else {
        machine.run(script)
    }
    if machine.is_cut_short {
        let reason =
            "the boot script could not be followed to its end; name the files that it writes on a server";
        deployed.leave(&script.file, reason);
    }
    if let Some(package) = installation::package(&machine.commands) {
        add_packaged_unit(&package, &mut machine);
    }
    let commands = [operations::commands_of_units(&machine), machine.commands.clone()].concat();
    deployed.facts = Facts::or(installation::release(&commands), take(&mut deployed.facts));
    let server = commands.iter().find(|command| mode(command) == Some(Mode::Server));
    if machine.commands.iter().any(|command| command.is_remote() && mode(command) == Some(Mode::Server)) {
        let name = "a container that a boot script starts".to_owned();
        deployed.platform = Some(vaultquake_model::rehearsal::platform::Platform::Other(name));
    }
    let started = Started::of(server, &machine);
    if !started.texts.is_empty() {
        deployed.configurations.clear();
        started.add_to(deployed);
        deployed.findings.extend(started.read_twice(None));
    }
    let trigger = Located { value: Trigger::Once, location: script.location(1) };
    operations::read_container(&machine, "", trigger, None, &mut deployed.operations);
    install(&machine, deployed);
    // An earlier script has enabled its timers.
    for destination in &mut deployed.operations.notes.destinations {
        if stem(&destination.path).ends_with(".timer")
            && earlier.contains(&Destination { uncertainty: None, ..destination.clone() })
        {
            destination.uncertainty = None;
        }
    }
}

/// Hands the files of a machine to the readers of units, crontabs, balancers and clients.
pub(crate) fn install(machine: &Shell, deployed: &mut Deployed) {
    for (path, text) in &machine.files.placed {
        let destination = Destination {
            fingerprint: fingerprint(&text.source),
            path: path.clone(),
            uncertainty: machine.uncertainty_about(path, text),
        };
        let destinations = &mut deployed.operations.notes.destinations;
        if destinations.iter().all(|known| known.fingerprint != destination.fingerprint) {
            deployed.installed.push(text.source.clone());
        }
        destinations.push(destination);
    }
}

/// What matters of the unit in the makers' packages, if the script uses that one.
fn add_packaged_unit(package: &Located<Product>, machine: &mut Shell) {
    let name = package.value.name();
    let unit = format!("{name}.service");
    let is_used = machine.commands.iter().any(|command| {
        command.has_any(&["systemctl", "service"])
            && command.has_any(&["enable", "start", "restart"])
            && command.has_any(&[name, &unit])
    });
    if !is_used || machine.files.placed.keys().any(|path| path.ends_with(&unit)) {
        return;
    }
    let program = package.value.binary();
    let files = if package.value == Product::Vault { "/etc/vault.d/vault" } else { "/etc/openbao/openbao" };
    let text = format!(
        "[Unit]\nStartLimitIntervalSec=60\nStartLimitBurst=3\n[Service]\nEnvironmentFile={files}.env\n\
         ExecStart=/usr/bin/{program} server -config={files}.hcl\nRestart=on-failure\nRestartSec=5\n\
         ExecReload=/bin/kill --signal HUP $MAINPID\n"
    );
    machine.files.put(
        &format!("/usr/lib/systemd/system/{unit}"),
        Text::sure(Source::implied(&package.location, text)),
    );
}
