//! The names of the facts, and how each is asked for.

use schemars::JsonSchema;
use serde::Serialize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FactName {
    Product,
    Version,
    Nodes,
    Zones,
    Storage,
    Seal,
    Configuration,
    Unseal,
    Restarts,
    Route,
    Audit,
    Backup,
    Monitoring,
}

pub struct Description {
    pub label: &'static str,
    /// Its key in `vaultquake.yaml`.
    pub key: &'static str,
    pub question: &'static str,
    /// Values that the key takes.
    pub examples: &'static [&'static str],
}

impl FactName {
    pub fn describe(self) -> Description {
        let fact = |label, key, question, examples| Description { label, key, question, examples };
        let server = "Which product and version do you run?";
        match self {
            Self::Product => fact("product", "server", server, &["vault@1.21.4", "openbao@2.7.2"]),
            Self::Version => Description { label: "version", ..Self::Product.describe() },
            Self::Nodes => fact("nodes", "nodes", "How many servers does the cluster have?", &["3"]),
            Self::Zones => fact("zones", "zones", "Over how many zones are the servers spread?", &["3"]),
            Self::Storage => fact(
                "storage",
                "storage",
                "Which storage do the servers use?",
                &["raft", "consul", "postgresql", "file"],
            ),
            Self::Seal => {
                fact("seal", "seal", "Which seal do the servers use?", &["shamir", "awskms", "transit"])
            }
            Self::Configuration => fact(
                "options",
                "config",
                "Which configuration do the servers get?",
                &["path/to/vault.hcl", "defaults"],
            ),
            Self::Unseal => {
                fact("unseal", "unseal", "Who unseals a server after it has started?", &["people", "program"])
            }
            Self::Restarts => fact(
                "restarts",
                "restarts",
                "Does a supervisor restart a server that has crashed?",
                &["true", "false"],
            ),
            Self::Route => fact(
                "route",
                "route",
                "How do clients reach the servers?",
                &[
                    "direct",
                    "leader",
                    "{ check: https, path: /v1/sys/health, interval: 10s, unhealthy_after: 2 }",
                ],
            ),
            Self::Audit => {
                fact("audit", "audit", "Which audit devices are enabled?", &["[file, socket]", "none"])
            }
            Self::Backup => {
                fact("backup", "backup_every", "How often is the store backed up?", &["6h", "never"])
            }
            Self::Monitoring => fact(
                "monitoring",
                "monitoring",
                "How long does an outage last before somebody is paged?",
                &["{ pages_after: 2m }", "none"],
            ),
        }
    }
}
