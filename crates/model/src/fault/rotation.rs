//! Faults that replace keys, certificates and audit files, as operators do regularly.

use super::allowed_targets;
use super::descriptor::{Breakage, Descriptor, Effect, End};

pub static ROTATE_AUDIT: Descriptor = Descriptor {
    name: "rotate-audit",
    description: "\
        Renames the node's audit file and sends SIGHUP, so that the server opens a new one. Nothing to \
        heal.",
    example: "rotate-audit: each",
    done: "with a rotated audit file",
    targets: &allowed_targets::ROTATED,
    effect: Effect::Unnoticed,
    end: End::OneShot,
    breaks: &[],
    options: &[],
};

pub static RENEW_CERTIFICATE: Descriptor = Descriptor {
    name: "renew-certificate",
    description: "Replaces the certificate and key files of the node and sends SIGHUP. Nothing to heal.",
    example: "renew-certificate: each",
    done: "with a renewed certificate",
    targets: &allowed_targets::CERTIFIED,
    effect: Effect::Unnoticed,
    end: End::OneShot,
    breaks: &[],
    options: &[],
};

pub static EXPIRE_CERTIFICATE: Descriptor = Descriptor {
    name: "expire-certificate",
    description: "\
        Gives the node an expired certificate and sends SIGHUP. Clients that open a new connection must \
        reject it. Healed by a valid certificate.",
    example: "expire-certificate: follower",
    done: "with an expired certificate",
    targets: &allowed_targets::CERTIFIED,
    effect: Effect::Hampers,
    end: End::Healed,
    breaks: &[Breakage::Freshness],
    options: &["renewed_on_disk"],
};

pub static REKEY: Descriptor = Descriptor {
    name: "rekey",
    description: "\
        Replaces the unseal key shares through the leader; their number and threshold stay the same. A \
        node that starts later is first tried with the old shares, which must not unseal it. Nothing to \
        heal.",
    example: "rekey: leader",
    done: "asked to replace the key shares",
    targets: &allowed_targets::LEADER,
    effect: Effect::Keys,
    end: End::OneShot,
    breaks: &[],
    options: &[],
};

pub static ROTATE_KEYRING: Descriptor = Descriptor {
    name: "rotate-keyring",
    description: "\
        Rotates the encryption key through the leader; all later writes use the new key. Nothing to \
        heal.",
    example: "rotate-keyring: leader",
    done: "asked to replace the encryption key",
    targets: &allowed_targets::LEADER,
    effect: Effect::Keys,
    end: End::OneShot,
    breaks: &[],
    options: &[],
};

pub static REVOKE_ROOT: Descriptor = Descriptor {
    name: "revoke-root",
    description: "\
        Revokes the initial root token through the leader and then tries it on every node. The harness \
        continues with another operator's token. Nothing to heal.",
    example: "revoke-root: leader",
    done: "asked to revoke the root token",
    targets: &allowed_targets::LEADER,
    effect: Effect::Keys,
    end: End::OneShot,
    breaks: &[],
    options: &[],
};
