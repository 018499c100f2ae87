//! Finds the product, its version and its environment variables in images, variables and scripts.

use std::collections::BTreeSet;
use vaultquake_input::configcheck::options::all_types;
use vaultquake_model::{Product, Version};

/// What stands before a version, in lower case, and whether the version follows at once.
const MARKERS: [(&str, Product, bool); 12] = [
    ("vault_version", Product::Vault, false),
    ("openbao_version", Product::OpenBao, false),
    ("bao_version", Product::OpenBao, false),
    ("vault:", Product::Vault, true),
    ("vault-enterprise:", Product::Vault, true),
    ("openbao:", Product::OpenBao, true),
    ("releases.hashicorp.com/vault/", Product::Vault, true),
    ("openbao/releases/download/", Product::OpenBao, true),
    ("vault=", Product::Vault, true),
    ("vault-enterprise=", Product::Vault, true),
    ("openbao=", Product::OpenBao, true),
    ("install -y vault-", Product::Vault, true),
];
/// The variables that take the place of an option.
pub const VARIABLES: [&str; 5] =
    ["API_ADDR", "CLUSTER_ADDR", "RAFT_PATH", "PG_CONNECTION_URL", "DISABLE_MLOCK"];

/// The variables of Ansible and Terraform that usually hold the version, the most telling first.
pub const VERSION_VARIABLES: [(&str, Product); 3] = [
    ("openbao_version", Product::OpenBao),
    ("bao_version", Product::OpenBao),
    ("vault_version", Product::Vault),
];

#[derive(Clone, Debug, PartialEq)]
pub struct Release {
    pub product: Product,
    pub version: Option<String>,
    pub is_enterprise: bool,
}

impl Release {
    /// The release of a package or an image. `tag` is the text that may have its version.
    pub fn of_package(product: Product, name: &str, tag: &str) -> Self {
        let release = of_text(product, tag).unwrap_or(Self { product, version: None, is_enterprise: false });
        Self { is_enterprise: release.is_enterprise || name.contains("enterprise"), ..release }
    }

    /// The version with its edition, such as `1.21.4+ent`.
    pub fn full_version(&self) -> Option<String> {
        Some(self.version.clone()? + if self.is_enterprise { "+ent" } else { "" })
    }
}

/// What a file says of the server's process.
#[derive(Default)]
pub struct Mentions {
    pub release: Option<Release>,
    /// Without `VAULT_` or `BAO_`.
    pub variables: BTreeSet<String>,
    /// The type in `VAULT_SEAL_TYPE`, and its line.
    pub seal: Option<(&'static str, usize)>,
}

pub fn of_image(image: &str) -> Option<Release> {
    let image = image.split('@').next()?.rsplit('/').next()?;
    let (name, tag) = image.split_once(':').unwrap_or((image, ""));
    let product = match name {
        "vault" | "vault-enterprise" => Product::Vault,
        "openbao" | "openbao-ubi" => Product::OpenBao,
        _ => return None,
    };
    Some(Release::of_package(product, name, tag))
}

/// The first version in a text.
pub fn of_text(product: Product, text: &str) -> Option<Release> {
    let mut numbers =
        text.split(|c: char| !c.is_ascii_digit() && c != '.').map(|number| number.trim_matches('.'));
    let version = numbers.find(|number| Version::parse(number).is_some())?;
    let is_enterprise = text.contains(&format!("{version}+ent")) || text.contains(&format!("{version}-ent"));
    Some(Release { product, version: Some(version.to_owned()), is_enterprise })
}

pub fn mentions(text: &str) -> Mentions {
    let mut found = Mentions::default();
    for (number, line) in (1..).zip(text.lines()).filter(|(_, line)| !line.trim_start().starts_with('#')) {
        let lower = line.to_lowercase();
        if !lower.contains("vault") && !lower.contains("bao") {
            continue;
        }
        found.release = found.release.or_else(|| release_in(&lower));
        let after = |name: &str| {
            ["VAULT_", "BAO_"].iter().find_map(|prefix| Some(line.split_once(&format!("{prefix}{name}"))?.1))
        };
        found.variables.extend(VARIABLES.into_iter().filter(|name| after(name).is_some()).map(str::to_owned));
        let seal = after("SEAL_TYPE").map(|rest| rest.trim_matches([' ', ':', '=', '"', '\'']));
        let seal = seal.and_then(|kind| all_types("seal").get(kind).copied());
        found.seal = found.seal.or(seal.map(|kind| (kind, number)));
    }
    found
}

fn release_in(line: &str) -> Option<Release> {
    MARKERS.into_iter().find_map(|(marker, product, follows_at_once)| {
        let (before, after) = line.split_once(marker)?;
        let is_whole_word = !before.ends_with(|c: char| c.is_alphanumeric() || matches!(c, '_' | '-'));
        let follows = if follows_at_once {
            after.trim_start_matches('v').starts_with(|c: char| c.is_ascii_digit())
        } else {
            after.trim_start_matches([' ', '"']).starts_with([':', '='])
        };
        // After `vault:`, a port may stand where a tag does.
        let text = if follows_at_once { after.split([' ', '/']).next()? } else { after };
        if is_whole_word && follows { of_text(product, text) } else { None }
    })
}
