//! A run in Kubernetes is a run on an attach file that its user never sees. This words that run's messages with the flags that the
//! file was made from.

/// The first of each pair becomes the second, in this order.
const PHRASES: [(&str, &str); 25] = [
    ("on the attach backend", "on the kubernetes backend"),
    ("the attach file marks no cluster as disposable", "--disposable is missing"),
    ("the attach file says `disposable: ", "the run has `--disposable "),
    ("write `disposable: ", "use `--disposable "),
    ("attach to the right cluster", "name the right cluster"),
    ("the attach file has no `unseal_keys_file`", "add --unseal-keys-file FILE"),
    ("unseal_keys_file:", "--unseal-keys-file:"),
    ("token_file:", "--token-file:"),
    ("ca_cert:", "--ca-cert:"),
    ("client_cert:", "--client-cert:"),
    ("client_key:", "--client-key:"),
    ("match client_cert", "match --client-cert"),
    ("write `allow_move: true` into the attach file", "name the new image with --to-image"),
    ("only pods in Kubernetes can have it, with", "add"),
    ("only pods in Kubernetes can have them, with", "add"),
    ("in Kubernetes, add", "add"),
    (
        "the attach file has no `postgres`: add it with `url`, `server_url` and `password_file`",
        "it needs a database, which --backend kubernetes does not provide",
    ),
    ("correct its `api_addr` in the attach file, or the servers behind it", "correct its selector"),
    ("; a balancer that already runs belongs in `services` of an attach file", ""),
    (": add it to the file", ""),
    ("; list the nodes of one cluster only", ""),
    (" An attach file uses the proxy of the environment only with `use_proxy: true`", ""),
    ("the file names", "the StatefulSet has"),
    (" in the file", " in the StatefulSet"),
    ("the attach file", "the StatefulSet"),
];

pub(super) fn in_flags(message: &str) -> String {
    let without_hooks = message.split_once("no node has the hook").and_then(|(before, rest)| {
        let (_, after) = rest.split_once(" in the attach file")?;
        Some(before.to_owned() + after.strip_prefix("; ").unwrap_or("this cannot be done to pods"))
    });
    let message = without_hooks.unwrap_or_else(|| message.to_owned());
    PHRASES.iter().fold(message, |message, (of_file, of_flags)| message.replace(of_file, of_flags))
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_cluster::backend::attach::AttachCluster;
    use vaultquake_cluster::backend::attach::testing::{CLUSTER_ID, FakeCluster};
    use vaultquake_cluster::backend::{Ability, Cluster};

    #[tokio::test]
    async fn what_a_cluster_lacks_is_named_by_its_flag() {
        let mut fake = FakeCluster::start();
        fake.file.nodes.iter_mut().for_each(|node| node.hooks.clear());
        fake.file.unseal_keys_file = None;
        let with_id = format!("use `--disposable {CLUSTER_ID}`");
        for (disposable, ability, ending) in [
            (None, Ability::Kill, with_id.as_str()),
            (Some("other"), Ability::Kill, with_id.as_str()),
            (Some(CLUSTER_ID), Ability::Unseal, "add --unseal-keys-file FILE"),
            (Some(CLUSTER_ID), Ability::Drain, "add --drain NODE"),
            (Some(CLUSTER_ID), Ability::Wipe, "add --delete-volumes"),
            (Some(CLUSTER_ID), Ability::LoseHost, "add --lose-node and --restore-node"),
            (Some(CLUSTER_ID), Ability::ShiftClock, "this cannot be done to pods"),
        ] {
            fake.file.disposable = disposable.map(str::to_owned);
            let folder = fake.folder.path();
            let cluster = AttachCluster::attach(&fake.file, folder, folder, None).await.unwrap();
            let why = in_flags(&cluster.lacks(ability).unwrap());
            let is_of_file = ["attach", "StatefulSet", "hook"].iter().any(|word| why.contains(word));
            assert!(why.ends_with(ending) && !is_of_file, "{why}");
        }
    }
}
