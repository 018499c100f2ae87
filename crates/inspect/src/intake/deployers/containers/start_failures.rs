//! Why the server of a container does not start, although its configuration is sound. Both causes lie in what
//! the entrypoints and Dockerfiles of the makers' images do.

use super::server::ContainerServer;
use crate::intake::deployers::hosts::dockerfile::ENTRYPOINT;
use crate::intake::{Code, Finding, Harm};
use std::path::Path;

pub fn read_twice(server: &ContainerServer) -> Option<Finding> {
    let container = server.container;
    let mut finding = server.started.read_twice(container.command_location.as_ref())?;
    let has_entrypoint = container.image.entrypoint == [ENTRYPOINT];
    if has_entrypoint && container.image.command.first().is_some_and(|word| word == "server") {
        finding.what += " The image's entrypoint already names the folder `config`.";
        if !server.image().is_official() {
            finding.guesses.push("this image has the entrypoint of the official one".to_owned());
        }
    }
    if container.uncertainty.is_some() {
        finding.guesses.push("the container runs as these files show".to_owned());
    }
    Some(finding)
}

/// A new named volume gets the owner of the image's folder at its path, or else root. Raft opens its files at
/// the start, as the image's user.
pub fn volume_of_root(server: &ContainerServer) -> Option<Finding> {
    let container = server.container;
    let image = server.image();
    let node = server.node.as_ref().filter(|node| node.is_raft() && !node.is_uncertain())?;
    let may_stay_root = server.run.variables.values.keys().any(|name| name.ends_with("SKIP_DROP_ROOT"));
    if !image.is_official() || image.is_built || image.has_own_start || may_stay_root {
        return None;
    }
    let store = server.run.files.absolute(&server.store_path()?);
    let holding = container.mounts.iter().filter(|mount| store.starts_with(&mount.target));
    let target = holding.map(|mount| &mount.target).max()?;
    let volume = container.new_volumes.iter().find(|volume| volume.value == *target)?;
    let home = Path::new("/").join(image.product()?.name());
    let of_user = [
        home.join("file"),
        home.join("logs"),
        home.join("config"),
        "/home".into(),
        "/tmp".into(),
        "/var/tmp".into(),
    ];
    if *target == home || of_user.iter().any(|folder| target.starts_with(folder)) {
        return None;
    }
    let what = format!(
        "A new volume at {} belongs to root, and the image runs the server as another user, so the server cannot \
         open Raft's store and does not start.",
        target.display()
    );
    // The volume has data if its owner was changed by hand, and the server must find that data again.
    let subfolder = store.strip_prefix(target).ok().filter(|folder| !folder.as_os_str().is_empty());
    let with_data = subfolder.map(|folder| {
        format!(" If the volume already has data, set it to {} instead.", of_user[0].join(folder).display())
    });
    let advice = format!(
        "Mount the volume at {}, which the image gives to that user, and set the storage's `path` to that.{}",
        of_user[0].display(),
        with_data.unwrap_or_default()
    );
    let finding = Finding::of_harm(Code::VolumeNotWritable, Harm::DoesNotStart, what).advising(advice);
    Some(finding.at([volume.location.clone(), node.storage.location.clone()]))
}
