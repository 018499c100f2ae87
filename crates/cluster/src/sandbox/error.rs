//! Why there is no sandbox, and what to do about it.

use std::io;
use std::path::{Path, PathBuf};

#[derive(Debug, thiserror::Error)]
pub enum SandboxError {
    /// The kernel, or whoever set up this machine, does not allow namespaces.
    #[error("this machine refuses a sandbox without a network: {doing}: {source}; {way_out}")]
    Refused { doing: &'static str, source: io::Error, way_out: &'static str },
    #[error("the sandbox cannot be set up: {doing} {}: {source}", path.display())]
    Room { doing: &'static str, path: PathBuf, source: io::Error },
    #[error("the sandbox cannot be set up: {doing}: {source}")]
    SetUp { doing: &'static str, source: io::Error },
}

const IN_CONTAINER: &str = "in a container, add to `docker run`: --security-opt seccomp=unconfined \
                            --security-opt systempaths=unconfined --security-opt apparmor=unconfined; on a \
                            host with Ubuntu 24.04 or later, also set sysctl \
                            kernel.apparmor_restrict_unprivileged_userns=0 there";
const AS_USER: &str = "run the command as root, or allow user namespaces (sysctl \
                       kernel.unprivileged_userns_clone=1 user.max_user_namespaces=10000; on Ubuntu also \
                       kernel.apparmor_restrict_unprivileged_userns=0)";

impl SandboxError {
    pub(super) fn refused(doing: &'static str, source: impl Into<io::Error>) -> Self {
        let is_container = ["/.dockerenv", "/run/.containerenv"].iter().any(|mark| Path::new(mark).exists());
        let way_out =
            if is_container || rustix::process::geteuid().is_root() { IN_CONTAINER } else { AS_USER };
        Self::Refused { doing, source: source.into(), way_out }
    }

    pub(super) fn path<E: Into<io::Error>>(doing: &'static str, path: &Path) -> impl FnOnce(E) -> Self {
        move |source| Self::Room { doing, path: path.to_owned(), source: source.into() }
    }

    pub(super) fn set_up<E: Into<io::Error>>(doing: &'static str) -> impl FnOnce(E) -> Self {
        move |source| Self::SetUp { doing, source: source.into() }
    }
}
