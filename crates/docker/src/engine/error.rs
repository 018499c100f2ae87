//! Errors of the container engine. Each message says what to do.

use bollard::errors::Error as Api;
use std::error::Error;
use std::io;
use vaultquake_cluster::machine::linked_files::LinkError;

#[derive(Debug, thiserror::Error)]
pub enum DockerError {
    #[error(
        "no container engine answers: {why}; start it (`systemctl start docker`), install it (Debian: apt \
         install docker.io) or point DOCKER_HOST at it; outside a suite, `--backend process` needs none"
    )]
    Unreachable { why: String },
    #[error(
        "the container engine refuses access: {why}; join its group (`usermod -aG docker $USER`, then \
         log in again); outside a suite, `--backend process` needs no engine"
    )]
    Denied { why: String },
    /// The engine responds, but lacks something that a run needs.
    #[error(
        "this container engine cannot be used: {why}; use one that runs on this machine as root; outside \
         a suite, `--backend process` needs none"
    )]
    Unsuitable { why: String },
    #[error(
        "there is no image `{reference}` here, and it cannot be pulled: {why}; see `docker images` for \
         those that exist, load it with `docker load`, or build one with `vaultquake server image \
         openbao@VERSION`"
    )]
    NoImage { reference: String, why: String },
    #[error("{}", LinkError::NotStatic { path: path.clone() })]
    NotStatic { path: String },
    #[error(
        "the name `{name}` is in use on this engine by a {kind} that does not belong to this run; \
         `vaultquake clean` removes it if a killed run left it behind, `docker {kind} rm {name}` in any case"
    )]
    NameTaken { kind: &'static str, name: String },
    #[error(
        "no subnet is free for the run's network: {tried} were tried, and each overlaps with a network of \
         the engine or a route of this machine; remove networks that are not needed (`docker network prune`)"
    )]
    NoSubnet { tried: usize },
    #[error("the container engine: cannot {doing}: {why}")]
    Failed { doing: String, why: String, status: Option<u16> },
    #[error("cannot read {path}: {source}")]
    Read { path: String, source: io::Error },
}

impl DockerError {
    pub(super) fn failed(doing: impl Into<String>) -> impl FnOnce(Api) -> Self {
        let doing = doing.into();
        move |error| {
            let status = match &error {
                Api::DockerResponseServerError { status_code, .. } => Some(*status_code),
                _ => None,
            };
            Self::Failed { doing, why: Self::reason(error), status }
        }
    }

    pub(super) fn reason(error: Api) -> String {
        match error {
            Api::DockerResponseServerError { message, .. } => message,
            error => chain(&error),
        }
    }

    /// The error for a failed first connection.
    pub(super) fn no_connection(address: &str, error: &Api) -> Self {
        let reason = format!("{address}: {}", chain(error).trim());
        let mut source: Option<&(dyn Error + 'static)> = Some(error);
        while let Some(cause) = source {
            let denied = cause
                .downcast_ref::<io::Error>()
                .is_some_and(|error| error.kind() == io::ErrorKind::PermissionDenied);
            if denied {
                return Self::Denied { why: reason };
            }
            source = cause.source();
        }
        Self::Unreachable { why: reason }
    }

    /// The HTTP status of the engine's response, if there was one.
    pub(super) fn status(&self) -> Option<u16> {
        match self {
            Self::Failed { status, .. } => *status,
            _ => None,
        }
    }

    /// Whether the object of the request does not exist.
    pub fn is_gone(&self) -> bool {
        self.status() == Some(404)
    }
}

/// The text of an error with all its causes, because the outermost error alone says too little.
fn chain(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        let more = cause.to_string();
        if !text.contains(&more) {
            text = format!("{text}: {more}");
        }
        source = cause.source();
    }
    text
}

impl From<LinkError> for DockerError {
    fn from(error: LinkError) -> Self {
        match error {
            LinkError::NotStatic { path } => Self::NotStatic { path },
            LinkError::Read { path, source } => Self::Read { path, source },
        }
    }
}
