//! Counts of resources that are too many to list, or that come and go.

use super::namespace_reader::NamespaceReader;
use crate::verdict::counted::Counted;
use vaultquake_model::{Count, Resource, ResourceKind};

const DEPTH_MAX: usize = 6;

pub(super) async fn read(reader: &NamespaceReader<'_>, resources: &[Resource]) -> Vec<Count> {
    let mut counts = Vec::new();
    for (counted, list) in [
        (Counted::Entities, "identity/entity/id"),
        (Counted::EntityAliases, "identity/entity-alias/id"),
        (Counted::Groups, "identity/group/id"),
    ] {
        counts.push(counted.at(&reader.namespace, length(reader, list).await));
    }
    counts.push(Counted::Leases.at(&reader.namespace, below(reader, "sys/leases/lookup").await));
    let authorities =
        resources.iter().filter(|resource| resource.kind == ResourceKind::Mount && resource.plugin == "pki");
    for mount in authorities {
        let number = length(reader, &format!("{}/certs", mount.path)).await;
        counts.push(Counted::Certificates.at(&format!("{}/", mount.full_path()), number));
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
