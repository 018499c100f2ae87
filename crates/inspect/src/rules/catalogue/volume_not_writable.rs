//! The rule `volume-not-writable`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Caution,
    summary: "Raft's store is on a named volume that the server's user cannot write.",
    explanation: "A new volume belongs to root unless the image has a folder at its path. The official images \
                  have only `file`, `logs` and `config`, and do not run the server as root. That was tried with \
                  Vault's entrypoint in an image built like the official one. A volume whose owner was changed \
                  by hand works.",
    example: "volumes: [data:/vault/data]",
    advice: "Mount the volume at `/vault/file`, or `/openbao/file` for OpenBao, and set the storage's `path` to that. \
             If the volume already has data in a subfolder, `path` must end with that subfolder.",
    checks: &[Check::External(&[FactName::Configuration])],
};
