//! The server that a configuration is checked for, and the releases on which the rules were tried.

use std::fmt;
use vaultquake_model::{Server, enterprise_edition};

pub(crate) type Version = [u32; 3];

/// The oldest first.
const VAULT_TRIED: [Version; 3] = [[1, 19, 0], [1, 21, 4], [2, 0, 1]];
const OPENBAO_TRIED: [Version; 2] = [[2, 6, 2], [2, 7, 2]];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Release {
    pub(crate) is_vault: bool,
    pub(crate) version: Version,
    pub is_enterprise: bool,
}

impl Release {
    /// `None` if the version does not begin with two numbers. `1.21` is the newest release of that series that was tried.
    pub fn of(server: &Server) -> Option<Self> {
        let numbers = server.version.trim_start_matches('v').split(['+', '-']).next()?.split('.');
        let numbers: Vec<u32> = numbers.map(|number| number.parse().ok()).collect::<Option<_>>()?;
        let newest = Self::newest(server.product == "vault");
        let of_series = newest.tried().iter().find(|tried| tried.starts_with(&numbers));
        let version = match numbers[..] {
            [major, minor] => of_series.copied().unwrap_or([major, minor, 0]),
            [major, minor, patch] => [major, minor, patch],
            _ => return None,
        };
        Some(Self { version, is_enterprise: enterprise_edition(&server.version).is_some(), ..newest })
    }

    /// The newest release of Vault or of OpenBao that the rules know.
    pub fn newest(is_vault: bool) -> Self {
        let [.., vault] = VAULT_TRIED;
        let [.., openbao] = OPENBAO_TRIED;
        Self { is_vault, version: if is_vault { vault } else { openbao }, is_enterprise: false }
    }

    /// As `--server` takes it.
    pub fn spec(&self) -> String {
        format!("{}@{}", self.product().to_lowercase(), self.version_and_edition())
    }

    fn version_and_edition(&self) -> String {
        dotted(self.version) + if self.is_enterprise { "+ent" } else { "" }
    }

    pub(crate) fn product(&self) -> &'static str {
        if self.is_vault { "Vault" } else { "OpenBao" }
    }

    /// The name of an environment variable, such as `VAULT_API_ADDR`.
    pub(crate) fn variable(&self, name: &str) -> String {
        format!("{}_{name}", if self.is_vault { "VAULT" } else { "BAO" })
    }

    pub(crate) fn is_vault_since(&self, major: u32, minor: u32) -> bool {
        self.is_vault && self.version >= [major, minor, 0]
    }

    pub fn is_openbao_since(&self, version: [u32; 3]) -> bool {
        !self.is_vault && self.version >= version
    }

    /// Whether it may have options and types that are in none of our lists.
    pub(crate) fn may_have_more(&self) -> bool {
        self.is_enterprise || self.version > Self::newest(self.is_vault).version
    }

    fn tried(&self) -> &'static [Version] {
        if self.is_vault { &VAULT_TRIED } else { &OPENBAO_TRIED }
    }

    pub(crate) fn caveat(&self) -> Option<String> {
        let tried: Vec<_> = self.tried().iter().copied().map(dotted).collect();
        let is_tried = self.tried().contains(&self.version) && !self.is_enterprise;
        (!is_tried)
            .then(|| format!("how {self} differs from {}, on which the rules were tried", tried.join(", ")))
    }
}

fn dotted([major, minor, patch]: Version) -> String {
    format!("{major}.{minor}.{patch}")
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.product(), self.version_and_edition())
    }
}
