//! The image of the servers, and the releases of HashiCorp's that do not start with the rights that they get.

use crate::intake::{Code, Finding, Harm, SourceLocation};
use vaultquake_input::configcheck::Release;
use vaultquake_model::{Product, repository_and_tag};

#[derive(Clone, Debug)]
pub struct ServerImage {
    /// As the files name it. For an image that they build, it is the one on which that is built.
    pub(crate) name: String,
    pub(crate) location: SourceLocation,
    pub(crate) is_built: bool,
    pub(crate) has_ipc_lock: bool,
    pub(crate) has_memlock_limit: bool,
    /// Whether the image's entrypoint runs `setcap` without being root.
    pub(crate) sets_capability: bool,
    /// Whether a command of the team's runs before the entrypoint of the makers, or in its place.
    pub(crate) has_own_start: bool,
}

impl ServerImage {
    /// `None` unless it is an image of the makers.
    pub fn product(&self) -> Option<Product> {
        Some(crate::intake::release::of_image(&self.name)?.product)
    }

    /// Whether it comes from the makers' own repository. Others have the same name, and another entrypoint.
    pub(crate) fn is_official(&self) -> bool {
        let (repository, _) = repository_and_tag(&self.name);
        let mut parts = repository.rsplit('/').skip(1);
        self.product().is_some() && matches!(parts.next(), None | Some("hashicorp" | "openbao" | "library"))
    }

    /// Why the image with this tag does not start, or the one in the files if none is given.
    pub(crate) fn failure(&self, tag: Option<&str>, locks_memory: bool) -> Option<Finding> {
        let (repository, written) = repository_and_tag(&self.name);
        let tag = tag.or(written).unwrap_or("latest");
        let is_community = repository.ends_with("hashicorp/vault");
        let is_official = is_community || repository.ends_with("hashicorp/vault-enterprise");
        let cannot_lock = is_official
            && Release::newest_patch(Product::Vault, tag)
                .is_some_and(|release| release.has_image_without_mlock());
        let (code, what, advice) = match tag {
            "2.0.0" if is_community && self.sets_capability => (
                Code::ImageNeedsCapability,
                "The entrypoint of hashicorp/vault:2.0.0 exits as its default user unless SKIP_SETCAP is set \
                 (hashicorp/vault#31919; read, not run)."
                    .to_owned(),
                "Start one container of this service before you replace a node.",
            ),
            "2.0.1" if is_community && !self.has_ipc_lock => (
                Code::ImageNeedsCapability,
                "The program in hashicorp/vault:2.0.1 does not start without the capability IPC_LOCK \
                 (hashicorp/vault#31977; read, not run)."
                    .to_owned(),
                "Choose 2.0.2 or later, or add IPC_LOCK to `cap_add` in Compose, or in Helm values to \
                 `server.statefulSet.securityContext.container.capabilities.add`.",
            ),
            _ if cannot_lock && locks_memory && !self.has_memlock_limit => (
                Code::MlockDenied,
                format!(
                    "The program in {repository}:{tag} cannot lock its memory, even with IPC_LOCK, and so does not \
                     start (hashicorp/vault#31919; read, not run)."
                ),
                "Set `disable_mlock = true`, and turn swap off or encrypt it.",
            ),
            _ => return None,
        };
        let mut finding =
            Finding::of_harm(code, Harm::DoesNotStart, what).advising(advice).at([self.location.clone()]);
        if self.is_built {
            finding.guesses.push("your Dockerfile does not change that".to_owned());
        }
        Some(finding)
    }
}
