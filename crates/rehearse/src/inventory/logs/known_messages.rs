//! The meaning of messages that servers log when an upgrade breaks something. The texts of the messages come
//! from the sources of Vault and OpenBao and from logs of real servers.

use vaultquake_model::rehearsal::{CauseEffect, KnownCause};

struct Cause {
    id: &'static str,
    /// A line belongs to this cause if it contains all parts of one of these lists.
    parts: &'static [&'static [&'static str]],
    effect: CauseEffect,
    means: &'static str,
    advice: &'static str,
}

use CauseEffect::{Breaks, OnlyHere, Usual, Warns};

/// The first cause that fits counts, so special messages come before general ones.
const CAUSES: [Cause; 26] = [
    Cause {
        id: "engine-removed",
        parts: &[&["associated with removed builtin"]],
        effect: Breaks,
        means: "The new version no longer contains a plugin that a mount needs. At the first start of a new \
                major version the server shuts down because of it.",
        advice: "Before the upgrade, move the data of this mount elsewhere and disable the mount, or \
                 register the plugin as an external one.",
    },
    Cause {
        id: "engine-pending-removal",
        parts: &[&["associated with pending removal builtin"]],
        effect: Breaks,
        means: "A mount uses a plugin that is about to be removed, and the new version refuses to start it.",
        advice: "Replace the plugin before the upgrade. VAULT_ALLOW_PENDING_REMOVAL_MOUNTS=true in the \
                 environment of the server allows it for one more version.",
    },
    Cause {
        id: "plugin-missing",
        parts: &[&["plugin not found in the catalog"]],
        effect: Breaks,
        means: "The new version does not contain the plugin of this mount, so the mount does not work. Its \
                data stays in the store.",
        advice: "Register the plugin in the version that the mount uses before the upgrade, or move the \
                 data elsewhere and disable the mount on the old version.",
    },
    Cause {
        id: "plugin-catalogue",
        parts: &[&["failed to decode plugin entry"]],
        effect: Breaks,
        means: "OpenBao cannot read the external plugins that Vault has registered, so no node serves any \
                request.",
        advice: "While Vault still runs, disable the mounts of external plugins and remove the plugins from \
                 its catalogue (`vault plugin deregister`). Register them again in OpenBao.",
    },
    Cause {
        id: "plugin-file",
        parts: &[&["entry: path=", "no such file or directory"]],
        effect: Breaks,
        means: "The file of an external plugin is not in the `plugin_directory`, so its mounts do not work.",
        advice: "Copy the file to every new node. The sandbox takes it from the folder that you name with \
                 `--plugins`.",
    },
    Cause {
        id: "plugin-changed",
        parts: &[&["checksums did not match"]],
        effect: Breaks,
        means: "The file of an external plugin does not have the checksum that was registered, so its mounts \
                do not work.",
        advice: "Keep the registered file during the upgrade. Replace it as a change of its own, and register \
                 its new SHA-256 then (`plugin register`).",
    },
    Cause {
        id: "plugin-skipped",
        parts: &[
            &["skipping plugin-based mount entry"],
            &["skipping plugin-based auth entry"],
            &["skipping deprecated"],
            &["skipping initialization for nil"],
        ],
        effect: Breaks,
        means: "The server started without this mount. The mount is still listed, but answers nothing.",
        advice: "The error just before it in the log has the reason.",
    },
    Cause {
        id: "mount-read-only",
        parts: &[&["cannot write to storage during setup"]],
        effect: Breaks,
        means: "A mount whose plugin did not start cannot be written, configured or disabled.",
        advice: "Disable the mount on the old version before the upgrade, or make its plugin available \
                 before the first start of the new version.",
    },
    Cause {
        id: "old-key-format",
        parts: &[&["crypto/aes: invalid key size"]],
        effect: Breaks,
        means: "The new version cannot read the format of the unseal key. Stores that were created before \
                Vault 1.3 have the old format.",
        advice: "Rekey on the old version (`operator rekey`), take a new snapshot, and rehearse again.",
    },
    Cause {
        id: "stored-keys",
        parts: &[&["failed to decrypt keys from storage"], &["fetching stored unseal keys failed"]],
        effect: Breaks,
        means: "The new version cannot decrypt the stored keys with the given unseal keys or seal.",
        advice: "Check that the keys belong to this snapshot. If the old version opens the store with them, \
                 do not upgrade.",
    },
    Cause {
        id: "mlock-unset",
        parts: &[&["disable_mlock must be configured"]],
        effect: Breaks,
        means: "The new version does not start unless the configuration sets `disable_mlock`.",
        advice: "Add `disable_mlock = true` to the configuration of every node before the upgrade; disable \
                 swap on these machines.",
    },
    Cause {
        id: "seal-missing",
        parts: &[&["nknown seal type"], &["nknown KMS type"], &["unknown wrapper"]],
        effect: Breaks,
        means: "The new version does not contain the seal that its configuration names.",
        advice: "Install the KMS plugin for this seal before the upgrade, or migrate to another seal.",
    },
    Cause {
        id: "audit-twice",
        parts: &[&["audit device in configuration was already created by API"]],
        effect: Breaks,
        means: "The configuration names an audit device that the store already contains, so the server does \
                not serve.",
        advice: "Remove the `audit` stanza from the configuration of the new nodes.",
    },
    Cause {
        id: "audit-refused",
        parts: &[&["failed to setup audit table"], &["no audit backend succeeded"], &["failed to audit re"]],
        effect: Breaks,
        means: "No audit device works, so the server refuses every request.",
        advice: "Make the file or the collector of one audit device reachable for the new version.",
    },
    Cause {
        id: "audit-device",
        parts: &[&["failed to create audit entry"], &["audit", "backend failed to log"]],
        effect: Warns,
        means: "An audit device could not be opened. In the sandbox its folder or collector may be missing.",
        advice: "Check that the new version's user may write to the audit file.",
    },
    Cause {
        id: "json-limits",
        parts: &[&["JSON ", "exceeds allowed"]],
        effect: Warns,
        means: "The new version refuses JSON bodies above its limits, such as texts of more than 1 MB.",
        advice: "Raise `max_json_string_value_length` and its siblings on the listener, and test your \
                 largest secrets.",
    },
    Cause {
        id: "node-removed",
        parts: &[&["removed from the HA cluster"]],
        effect: Breaks,
        means: "A node believes that it was removed from the cluster and takes no part in it.",
        advice: "Check the list of peers. If the node is still in it, restart the node; otherwise delete \
                 its data and join it again.",
    },
    Cause {
        id: "mixed-products",
        parts: &[&["is not a supported transaction operation"]],
        effect: Breaks,
        means: "A Vault node received writes of an OpenBao leader and cannot apply them. The Vault node \
                ends.",
        advice: "Upgrade the leader last, and never let a Vault node start again once OpenBao leads.",
    },
    Cause {
        id: "deprecated-engine",
        parts: &[&["mounting deprecated builtin"]],
        effect: Warns,
        means: "A mount uses a plugin that a later version will remove.",
        advice: "Plan its replacement. This upgrade is not affected.",
    },
    Cause {
        id: "unknown-setting",
        parts: &[&["unknown or unsupported field"]],
        effect: Warns,
        means: "The new version ignores a line of its configuration.",
        advice: "Remove the line, or look up its new name.",
    },
    Cause {
        id: "static-rotation",
        parts: &[&["unable to rotate credentials"], &["rotation failed, attempting to re-queue"]],
        effect: Warns,
        means: "The server tried to change a static password. The sandbox prevented it; in production it \
                will happen right after the start.",
        advice: "Some versions rotate every static role at the first start after an upgrade. Prepare the \
                 programs that keep a copy of these passwords.",
    },
    Cause {
        id: "lease-revocation",
        parts: &[&["failed to revoke lease"], &["maximum revoke attempts reached"]],
        effect: OnlyHere,
        means: "The copy tried to revoke expired credentials. The sandbox prevented it.",
        advice: "Nothing to do: production revokes its own leases.",
    },
    Cause {
        id: "peer-away",
        parts: &[
            &["storage.raft"],
            &["forwarded RPC request"],
            &["forward request error"],
            &["core.cluster-listener"],
            &["core.request-forward"],
            &["cluster listener is already started"],
            &["failed to unlock initialization lock"],
        ],
        effect: Usual,
        means: "Nodes looked for each other while one of them restarted.",
        advice: "Nothing to do if the cluster was healthy again after the step.",
    },
    Cause {
        id: "request-ended",
        parts: &[&["context canceled"]],
        effect: Usual,
        means: "A client or a node went away before the answer.",
        advice: "Nothing to do.",
    },
    Cause {
        id: "no-network",
        parts: &[
            &["network is unreachable"],
            &["no such host"],
            &["server misbehaving"],
            &["dial tcp", "connection refused"],
            &["dial udp"],
            &["dial tcp", "i/o timeout"],
            &["no route to host"],
        ],
        effect: OnlyHere,
        means: "The server tried to reach another machine. The sandbox has no network.",
        advice: "Nothing to do. What depends on that machine was not tested.",
    },
    Cause {
        id: "syslog",
        parts: &[&["Unix syslog delivery error"]],
        effect: OnlyHere,
        means: "The sandbox has no syslog.",
        advice: "Nothing to do.",
    },
];

/// The meaning of a line, if it is known.
pub fn known(line: &str) -> Option<KnownCause> {
    let fits = |cause: &&Cause| cause.parts.iter().any(|parts| parts.iter().all(|part| line.contains(part)));
    CAUSES.iter().find(fits).map(|cause| KnownCause {
        id: cause.id.to_owned(),
        effect: cause.effect,
        means: cause.means.to_owned(),
        advice: cause.advice.to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    /// For each cause, a line that it explains and a similar one that it does not.
    const LINES: [(&str, &str, &str); 26] = [
        (
            "engine-removed",
            "Error: could not mount \"app-id\": mount entry associated with removed builtin",
            "core: removed mount entry: path=app-id/",
        ),
        (
            "engine-pending-removal",
            "core: skipping deprecated mount entry: name=ad path=ad/ error=\"mount entry associated with \
             pending removal builtin\"",
            "core: removal of a mount is pending: path=ad/",
        ),
        (
            "plugin-missing",
            "core: failed to create mount entry: path=aws/ error=\"plugin not found in the catalog: aws\"",
            "core: plugin found in the catalog: aws",
        ),
        (
            "plugin-catalogue",
            "core: post-unseal setup failed: error=\"failed to set up declarative plugins: while listing \
             plugins of type unknown: failed to list plugins: failed to decode plugin entry: json: cannot \
             unmarshal string into Go struct field PluginRunner.type of type consts.PluginType\"",
            "core: failed to decode entry",
        ),
        (
            "plugin-file",
            "core: failed to create mount entry: path=eth/ error=\"error while validating the command path: \
             lstat /opt/plugins/eth: no such file or directory\"",
            "core: failed to create mount entry: path=eth/ error=\"permission denied\"",
        ),
        (
            "plugin-changed",
            "core: failed to create mount entry: path=eth/ error=\"invalid backend version: checksums did \
             not match\"",
            "core: checksums matched",
        ),
        (
            "plugin-skipped",
            "core: skipping plugin-based mount entry: path=aws/",
            "core: starting plugin-based mount entry: path=aws/",
        ),
        (
            "mount-read-only",
            "secrets.consul: cannot write to storage during setup",
            "secrets.consul: cannot write to storage",
        ),
        (
            "old-key-format",
            "core: failed to unseal: error=\"failed to create cipher: crypto/aes: invalid key size 0\"",
            "secrets.transit: invalid key size 16 bytes for key type",
        ),
        (
            "stored-keys",
            "core: invalid key: failed to decrypt keys from storage: cipher: message authentication failed",
            "secrets.transit: cipher: message authentication failed",
        ),
        (
            "mlock-unset",
            "ERROR: disable_mlock must be configured 'true' or 'false': Mlock prevents memory from being \
             swapped",
            "core: disable_mlock is set",
        ),
        (
            "seal-missing",
            "error parsing Seal configuration: Unknown KMS type \"awskms\"",
            "core: seal type: awskms",
        ),
        (
            "audit-twice",
            "core: error=\"audit device in configuration was already created by API\"",
            "core: audit device in configuration was created",
        ),
        (
            "audit-refused",
            "core: post-unseal setup failed: error=\"failed to setup audit table\"",
            "core: audit table is set up",
        ),
        (
            "audit-device",
            "core: failed to create audit entry: path=file/ error=\"sanity check failed; unable to open\"",
            "core: enabled audit backend: path=file/",
        ),
        (
            "json-limits",
            "http: JSON string value exceeds allowed length",
            "http: JSON string value has the wrong type",
        ),
        ("node-removed", "core: this node has been removed from the HA cluster", "core: a mount was removed"),
        (
            "mixed-products",
            "storage.raft.fsm: failed to store data: error=\"\\\"@\\\" is not a supported transaction \
             operation\"",
            "secrets.kv: not a supported operation",
        ),
        (
            "deprecated-engine",
            "core: mounting deprecated builtin: name=mongodb type=database path=mongodb/",
            "core: mounting builtin: name=kv",
        ),
        (
            "unknown-setting",
            "unknown or unsupported field disable_mlock found in configuration at server.hcl:3:1",
            "unknown path in a request",
        ),
        (
            "static-rotation",
            "secrets.database: unable to rotate credentials in periodic function: error=\"dial tcp\"",
            "secrets.database: rotated credentials",
        ),
        (
            "lease-revocation",
            "expiration: failed to revoke lease: lease_id=database/creds/app/x error=\"dial tcp\"",
            "expiration: revoked lease: lease_id=database/creds/app/x",
        ),
        (
            "peer-away",
            "storage.raft: failed to heartbeat to: peer=127.0.0.1:8201 error=\"dial tcp: connection \
             refused\"",
            "storage: failed",
        ),
        (
            "request-ended",
            "core: failed to run existence check: error=\"context canceled\"",
            "core: failed to run existence check: error=\"context deadline exceeded\"",
        ),
        (
            "no-network",
            "secrets.ldap: dial tcp 10.0.0.5:636: connect: network is unreachable",
            "secrets.ldap: the entry does not exist",
        ),
        ("syslog", "audit: Unix syslog delivery error", "audit: syslog device enabled"),
    ];

    #[test]
    fn each_cause_explains_its_line_and_not_a_similar_one() {
        for (id, line, similar) in LINES {
            let found = known(line);
            assert_eq!(found.map(|cause| cause.id).as_deref(), Some(id), "{line}");
            assert_ne!(known(similar).map(|cause| cause.id).as_deref(), Some(id), "{similar}");
        }
        let tested: BTreeSet<_> = LINES.iter().map(|(id, ..)| *id).collect();
        assert_eq!(tested, CAUSES.iter().map(|cause| cause.id).collect());
    }
}
