//! What the settings of machines, disks and engines mean, whichever tool makes them.

use crate::intake::SourceLocation;
use crate::intake::terraform::Value;
use crate::rules::details::{Observation, Property};
use vaultquake_model::fits_glob;

/// A property, and the patterns for `key=value` in lower case that have it.
type Meaning = (Property, &'static str);

pub const MACHINES: [Meaning; 2] = [
    (
        Property::SpotMachine,
        "*type=spot *priority=spot *lifecycle=spot *provisioning*=spot *preemptible=true *spot=true \
         spot_price=*",
    ),
    (
        Property::BurstableMachine,
        "*type=t2.* *type=t3.* *type=t3a.* *type=t4g.* *type=e2-micro *type=e2-small *type=e2-medium \
         *type=f1-micro *type=g1-small *=standard_b*",
    ),
];

/// They matter only for a store on the server's own disk.
pub const DISKS: [Meaning; 4] = [
    (Property::LocalSsd, "disk_type=local-ssd"),
    (Property::SpinningDisk, "*type=pd-standard *type=st1 *type=sc1 volume_type=standard *=standard_lrs"),
    (Property::NetworkFileSystem, "provisioner=*nfs* provisioner=efs.* provisioner=file* provisioner=smb.*"),
    (Property::NodeLocalVolume, "provisioner=*local-path provisioner=*no-provisioner provisioner=*hostpath*"),
];

pub const ENGINES: [Meaning; 4] = [
    (Property::VersionsExpire, "delete_version_after=*"),
    (Property::OneVersionKept, "max_versions=1"),
    (Property::DeletableKey, "deletion_allowed=true"),
    (Property::LeasePerCertificate, "generate_lease=true"),
];

pub fn observation_of(
    meanings: &[Meaning],
    key: &str,
    value: &str,
    location: &SourceLocation,
) -> Option<Observation> {
    if matches!(value, "" | "0" | "0s" | "0h") {
        return None;
    }
    let setting = format!("{key}={value}").to_lowercase();
    let fits = |patterns: &str| patterns.split_whitespace().any(|pattern| fits_glob(pattern, &setting));
    meanings
        .iter()
        .find(|(_, patterns)| fits(patterns))
        .map(|(property, _)| Observation::new(*property, location))
}

/// One entry for each of the arguments that is set.
pub fn of_arguments(meanings: &[Meaning], arguments: &Value, paths: &str) -> Vec<Option<Observation>> {
    let read = |path: &str, value: Value| {
        if value.any_uncertainty().is_some() {
            return None;
        }
        let text = value.text()?;
        observation_of(meanings, path.rsplit('.').next()?, &text, value.location.as_deref()?)
    };
    paths
        .split_whitespace()
        .flat_map(|path| arguments.all(path).into_iter().map(move |value| read(path, value)))
        .collect()
}

/// `None` for a name with a part that could not be evaluated, because a command must not guess.
pub fn literal_name(name: &str) -> Option<String> {
    let is_of_name = |letter: char| letter.is_ascii_alphanumeric() || "._-:/@".contains(letter);
    let is_literal =
        name.starts_with(|first: char| first.is_ascii_alphanumeric()) && name.chars().all(is_of_name);
    if is_literal { Some(name.to_owned()) } else { None }
}

/// The arguments of `helm upgrade` for a chart in a classic repository. A URL with `@` may have a password.
pub fn chart_in_repository(chart: &str, repository: Option<&str>) -> Option<(String, String)> {
    let url = repository.filter(|url| url.starts_with("http") && !url.contains('@'))?;
    literal_name(chart).zip(literal_name(url))
}
