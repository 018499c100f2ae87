//! Finds everything on the engine that has Vaultquake's label, and removes it. Nothing without the label is
//! touched.

use super::owner_labels::{OUTER_RUN, OWNS_VOLUMES, RUN, standing};
use super::{DockerError, Engine, OwnerState};
use bollard::query_parameters::{
    ListImagesOptions, ListNetworksOptions, ListVolumesOptions, RemoveContainerOptions, RemoveImageOptions,
    RemoveVolumeOptions,
};
use serde::Deserialize;
use std::collections::HashMap;
use std::time::Duration;
use vaultquake_client::wait_until;
use vaultquake_model::error::Result;

/// A container, volume, network or image with our label.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LabelledObject {
    pub run_id: String,
    /// `container`, `volume`, `network` or `image`.
    pub kind: &'static str,
    pub name: String,
    id: String,
    labels: HashMap<String, String>,
}

/// Without its state, of which Podman has names that `bollard` refuses.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ListedContainer {
    id: String,
    names: Option<Vec<String>>,
    labels: Option<HashMap<String, String>>,
    mounts: Option<Vec<ListedMount>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ListedMount {
    /// Only a volume has one.
    name: Option<String>,
}

const LOOKS_MAX: usize = 2;
const GONE_WITHIN: Duration = Duration::from_secs(20);
const EVERY: Duration = Duration::from_millis(50);

impl LabelledObject {
    /// Whether the run that created it is still alive.
    pub fn standing(&self) -> OwnerState {
        standing(&self.labels)
    }
}

impl Engine {
    /// Everything with our label, from one run or from all. The order is the order of removal: containers
    /// first, images last.
    pub async fn find_ours(&self, run_id: Option<&str>) -> Result<Vec<LabelledObject>, DockerError> {
        let filters = Some(HashMap::from([("label".to_owned(), vec![RUN.to_owned()])]));
        let ours = |kind, name: &str, id: &str, labels: HashMap<String, String>| LabelledObject {
            run_id: labels.get(OUTER_RUN).or(labels.get(RUN)).cloned().unwrap_or_default(),
            kind,
            name: name.trim_start_matches('/').to_owned(),
            id: id.to_owned(),
            labels,
        };
        let with_label = format!("/containers/json?all=true&filters=%7B%22label%22%3A%5B%22{RUN}%22%5D%7D");
        let containers = self.address.get::<Vec<ListedContainer>>(&with_label).await;
        let containers = containers.map_err(DockerError::failed("list its containers"))?;
        let mut owned = Vec::new();
        for found in &containers {
            let Some(labels) = found.labels.as_ref().filter(|it| it.contains_key(OWNS_VOLUMES)) else {
                continue;
            };
            let names = found.mounts.iter().flatten().filter_map(|mount| mount.name.as_deref());
            let anonymous =
                names.filter(|name| name.len() == 64 && name.bytes().all(|it| it.is_ascii_hexdigit()));
            owned.extend(anonymous.map(|name| ours("volume", name, name, labels.clone())));
        }
        let containers = containers.into_iter().map(|found| {
            let name = found.names.unwrap_or_default().into_iter().next().unwrap_or_default();
            let id = found.id;
            ours(
                "container",
                if name.is_empty() { &id } else { &name },
                &id,
                found.labels.unwrap_or_default(),
            )
        });
        let options = ListVolumesOptions { filters: filters.clone() };
        let volumes = self.api.list_volumes(Some(options)).await;
        let volumes = volumes.map_err(DockerError::failed("list its volumes"))?.volumes.unwrap_or_default();
        let volumes = volumes.into_iter().map(|found| ours("volume", &found.name, &found.name, found.labels));
        let options = ListImagesOptions { filters: filters.clone(), ..ListImagesOptions::default() };
        let images =
            self.api.list_images(Some(options)).await.map_err(DockerError::failed("list its images"))?;
        let images = images.into_iter().map(|found| {
            ours("image", found.repo_tags.first().unwrap_or(&found.id), &found.id, found.labels)
        });
        let options = ListNetworksOptions { filters };
        let networks = self.api.list_networks(Some(options)).await;
        let networks = networks.map_err(DockerError::failed("list its networks"))?;
        let networks = networks.into_iter().map(|found| {
            let name = found.name.unwrap_or_default();
            let id = found.id.unwrap_or_default();
            ours("network", &name, &id, found.labels.unwrap_or_default())
        });
        let is_wanted = |ours: &LabelledObject| {
            let own = ours.labels.get(RUN).filter(|run_id| !run_id.is_empty());
            own.is_some_and(|candidate| run_id.is_none_or(|id| id == candidate || id == ours.run_id))
        };
        Ok(containers.chain(volumes).chain(owned).chain(networks).chain(images).filter(is_wanted).collect())
    }

    /// Removes these objects, even if they are running. Continues after a failure. Returns the names of the
    /// removed objects, and a sentence for each object that could not be removed.
    pub async fn remove_ours(&self, all: &[LabelledObject]) -> (Vec<String>, Vec<String>) {
        let mut removed = Vec::new();
        let mut errors = Vec::new();
        // One kind after the other, because a network with a container cannot be removed.
        for kind in ["container", "volume", "network", "image"] {
            let of_kind: Vec<_> = all.iter().filter(|ours| ours.kind == kind).collect();
            let removals = of_kind.iter().map(|ours| self.remove(ours.kind, &ours.id, GONE_WITHIN));
            for (ours, done) in of_kind.iter().zip(futures_util::future::join_all(removals).await) {
                let name = format!("{kind} {}", ours.name);
                match done {
                    Ok(()) => removed.push(name),
                    Err(error) => errors.push(format!("{name} could not be removed: {error}")),
                }
            }
        }
        (removed, errors)
    }

    /// Removes everything that belongs to one run. It looks again, because the engine still carries out the
    /// last request of a run that was killed.
    pub async fn remove_run(&self, run_id: &str) -> (Vec<String>, Vec<String>) {
        let mut removed = Vec::new();
        let mut errors = Vec::new();
        for _ in 0..LOOKS_MAX {
            match self.find_ours(Some(run_id)).await {
                Ok(all) if all.is_empty() => return (removed, Vec::new()),
                Ok(all) => {
                    let ended = self.remove_ours(&all).await;
                    removed.extend(ended.0);
                    errors = ended.1;
                }
                Err(error) => return (removed, vec![error.to_string()]),
            }
        }
        (removed, errors)
    }

    /// Returns once the container no longer exists.
    pub async fn remove_container(&self, name: &str) -> Result<(), DockerError> {
        let removed = self.remove("container", name, GONE_WITHIN).await;
        let doing = format!("remove {name}");
        removed.map_err(|error| DockerError::Failed { doing, why: error.into(), status: None })
    }

    /// `id` may also be a name. Returns once the object no longer exists.
    pub(super) async fn remove(&self, kind: &str, id: &str, within: Duration) -> Result<()> {
        let removed = wait_until("it is gone", within, EVERY, || async {
            let removal = match kind {
                "container" => {
                    let options =
                        RemoveContainerOptions { force: true, v: true, ..RemoveContainerOptions::default() };
                    self.api.remove_container(id, Some(options)).await
                }
                "volume" => {
                    let options = RemoveVolumeOptions { force: true };
                    self.api.remove_volume(id, Some(options)).await
                }
                "image" => {
                    let options = RemoveImageOptions { force: true, ..RemoveImageOptions::default() };
                    self.api.remove_image(id, Some(options), None).await.map(drop)
                }
                _ => self.api.remove_network(id).await,
            };
            match removal.map_err(DockerError::failed("remove it")) {
                Ok(()) => Ok(()),
                Err(error) if error.is_gone() => Ok(()),
                // Another removal may be running, or the engine may not know yet that the container has
                // ended.
                Err(error) => Err(error.to_string()),
            }
        });
        Ok(removed.await?)
    }
}
