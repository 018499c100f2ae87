//! What the server's container finds at a path.

use super::environment::data_of;
use crate::kubecheck::installation::Installation;
use crate::kubecheck::resources::{items, named};
use k8s_openapi::api::core::v1::{KeyToPath, Volume, VolumeMount};
use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

/// A file of a `ConfigMap` or a `Secret`. It has no `Debug`, because it may contain secrets.
#[derive(Clone)]
pub struct File {
    pub kind: &'static str,
    pub object: String,
    pub key: String,
    pub text: String,
}

#[derive(Clone)]
pub enum Content {
    File(File),
    Folder(BTreeMap<PathBuf, File>),
    /// On a volume whose content cannot be seen, such as "the Secret tls".
    Hidden(String),
    /// The volume is known, and has no such file.
    Missing,
    /// No volume is mounted there.
    InImage,
}

pub struct Mounted<'r> {
    pub mount: &'r VolumeMount,
    /// `None` if each pod claims its own, or if there is none of this name.
    pub volume: Option<&'r Volume>,
    /// The path inside the volume.
    pub inside: PathBuf,
}

/// The path without `.` and `..`, from the root.
pub fn absolute(installation: &Installation, path: &str) -> PathBuf {
    let mut clean = PathBuf::from("/");
    for part in
        Path::new(installation.container.working_dir.as_deref().unwrap_or("/")).join(path).components()
    {
        match part {
            Component::ParentDir => {
                clean.pop();
            }
            Component::Normal(name) => clean.push(name),
            _ => {}
        }
    }
    clean
}

pub fn is_claimed(installation: &Installation, volume: &str) -> bool {
    named(items(&installation.spec.volume_claim_templates), volume).is_some()
}

/// The innermost mount that a path is on.
pub fn mounted<'r>(installation: &Installation<'r>, path: &str) -> Option<Mounted<'r>> {
    let path = absolute(installation, path);
    let below = |mount: &'r VolumeMount| {
        Some((mount, path.strip_prefix(absolute(installation, &mount.mount_path)).ok()?))
    };
    let mounts = items(&installation.container.volume_mounts).iter().filter_map(below);
    let (mount, rest) = mounts.min_by_key(|(_, rest)| rest.components().count())?;
    let mut volumes = items(&installation.pod_spec().volumes).iter();
    let volume = volumes.find(|it| it.name == mount.name && !is_claimed(installation, &it.name));
    let inside =
        Path::new(mount.sub_path.as_deref().unwrap_or_default()).components().chain(rest.components());
    Some(Mounted { mount, volume, inside: inside.collect() })
}

impl Mounted<'_> {
    pub fn is_writable(&self) -> bool {
        self.mount.read_only != Some(true) && self.volume.is_none_or(|volume| sources(volume).is_empty())
    }
}

pub fn content(installation: &Installation, path: &str) -> Content {
    let Some(Mounted { mount, volume, inside }) = mounted(installation, path) else {
        return Content::InImage;
    };
    let sources = volume.map(sources).unwrap_or_default();
    let mut hidden = if sources.is_empty() { Some(format!("the volume {}", mount.name)) } else { None };
    let mut files = BTreeMap::new();
    for (kind, object, chosen) in sources {
        let Some(data) = data_of(installation, kind, object) else {
            hidden = Some(format!("the {kind} {object}"));
            continue;
        };
        for (key, text) in data {
            let item = chosen.iter().find(|item| item.key == key);
            if let Some(path) = item.map(|item| &item.path).or(chosen.is_empty().then_some(&key)) {
                files.insert(PathBuf::from(path), File { kind, object: object.to_owned(), key, text });
            }
        }
    }
    if let Some(file) = files.remove(&inside) {
        return Content::File(file);
    }
    files.retain(|path, _| path.parent() == Some(&inside));
    match hidden {
        Some(hidden) => Content::Hidden(hidden),
        None if files.is_empty() => Content::Missing,
        None => Content::Folder(files),
    }
}

/// The kind and the name of each object that a volume shows, and the keys that it is limited to.
fn sources(volume: &Volume) -> Vec<(&'static str, &str, &[KeyToPath])> {
    let mut found = Vec::new();
    found.extend(volume.config_map.iter().map(|it| ("ConfigMap", &*it.name, items(&it.items))));
    let secret = volume.secret.iter();
    found
        .extend(secret.map(|it| ("Secret", it.secret_name.as_deref().unwrap_or_default(), items(&it.items))));
    for source in volume.projected.iter().flat_map(|projected| items(&projected.sources)) {
        found.extend(source.config_map.iter().map(|it| ("ConfigMap", &*it.name, items(&it.items))));
        found.extend(source.secret.iter().map(|it| ("Secret", &*it.name, items(&it.items))));
    }
    found
}
