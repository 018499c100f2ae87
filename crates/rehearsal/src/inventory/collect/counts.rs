//! Counts of resources that are too many to list, or that come and go.

use super::namespace_reader::NamespaceReader;
use vaultquake_model::{Count, Resource, ResourceKind};

const DEPTH_MAX: usize = 6;

pub(super) async fn read(reader: &NamespaceReader<'_>, resources: &[Resource]) -> Vec<Count> {
    let at = |what: &str| match reader.namespace.as_str() {
        "" => what.to_owned(),
        namespace => format!("{what} in {namespace}"),
    };
    let mut counts = Vec::new();
    for (what, list) in [
        ("entities", "identity/entity/id"),
        ("entity aliases", "identity/entity-alias/id"),
        ("groups", "identity/group/id"),
    ] {
        counts.push(Count { what: at(what), number: length(reader, list).await });
    }
    counts.push(Count { what: at("leases"), number: below(reader, "sys/leases/lookup").await });
    let authorities =
        resources.iter().filter(|resource| resource.kind == ResourceKind::Mount && resource.plugin == "pki");
    for mount in authorities {
        let number = length(reader, &format!("{}/certs", mount.path)).await;
        counts.push(Count { what: format!("certificates of {}/", mount.full_path()), number });
    }
    counts
}

/// The number of entries in all folders below a path.
async fn below(reader: &NamespaceReader<'_>, path: &str) -> Option<u64> {
    let mut folders = vec![(String::new(), 0)];
    let mut number = 0;
    while let Some((folder, depth)) = folders.pop() {
        for name in reader.names(&format!("{path}/{folder}")).await? {
            if name.ends_with('/') && depth < DEPTH_MAX {
                folders.push((format!("{folder}{name}"), depth + 1));
            } else {
                number += 1;
            }
        }
    }
    Some(number)
}

async fn length(reader: &NamespaceReader<'_>, list: &str) -> Option<u64> {
    Some(reader.names(list).await?.len() as u64)
}
