//! The two versions of a server that upgrade scenarios need.

use crate::error::{CommandError, usage};
use crate::options::{Backend, DEFAULT_SERVER, RunOptions, ServerChoice};
use crate::resolve_server::resolve_server;
use crate::server_under_test::{ServerUnderTest, as_process};
use crate::tools::Tools;
use vaultquake_cluster::server::{OFFICIAL, Product, ServerSpec, platform};
use vaultquake_model::Server;
use vaultquake_run::runner::BackendChoice;

/// Finds or downloads both versions.
pub fn resolve_versions(
    options: &RunOptions,
    tools: &dyn Tools,
    progress: &mut dyn FnMut(&str),
) -> Result<ServerUnderTest, CommandError> {
    let to = options.to.as_ref().unwrap_or(&options.server.server);
    if options.backend == Backend::Attach {
        return attached(options, tools, progress);
    }
    let server = &options.server.server;
    let from = match &options.from {
        Some(from) => from.clone(),
        // Beside --to, the server under test is the one before the upgrade.
        None if options.to.is_some() && (server != DEFAULT_SERVER || options.like.is_given()) => {
            server.clone()
        }
        None => version_before(to)?,
    };
    let mut find = |server: &str| {
        let choice =
            ServerChoice { server: server.to_owned(), allow_unpinned: options.server.allow_unpinned };
        match options.backend {
            Backend::Process => as_process(&choice, progress),
            Backend::Docker => tools.server_in_containers(&choice, progress),
            Backend::Attach | Backend::Kubernetes => {
                Err(usage("an attached cluster is upgraded by its hooks"))
            }
        }
    };
    let first = find(&from)?;
    let second = find(to)?;
    if first.server == second.server {
        return Err(usage(format!(
            "--from {from} and --to {to} are the same version; use two different ones"
        )));
    }
    let backend = match (first.backend, second.backend) {
        (BackendChoice::Process { binary, .. }, BackendChoice::Process { binary: next, .. }) => {
            BackendChoice::Process { binary, upgrade_to: Some(next) }
        }
        (
            BackendChoice::Docker { image, program, here, containers, .. },
            BackendChoice::Docker { image: next, program: its_program, .. },
        ) => {
            BackendChoice::Docker { image, program, upgrade_to: Some((next, its_program)), here, containers }
        }
        (other, _) => other,
    };
    let overrides = first.overrides.into_iter().chain(second.overrides).collect();
    Ok(ServerUnderTest { backend, overrides, upgraded_to: Some(second.server), ..first })
}

/// Attached nodes report their own version. Their hooks receive the new one.
fn attached(
    options: &RunOptions,
    tools: &dyn Tools,
    progress: &mut dyn FnMut(&str),
) -> Result<ServerUnderTest, CommandError> {
    let to = version_for_hooks(options)?;
    let mut found = resolve_server(options, tools, progress)?;
    if let BackendChoice::Attach { upgrade_to, .. } = &mut found.backend {
        *upgrade_to = Some(to.version.clone());
    }
    found.upgraded_to = Some(to);
    Ok(found)
}

/// The product and version that an attached cluster is upgraded to.
pub fn version_for_hooks(options: &RunOptions) -> Result<Server, CommandError> {
    let to = options.to.as_ref().unwrap_or(&options.server.server);
    if options.from.is_some() {
        return Err(usage("--from is not needed: an attached cluster reports its own version; remove it"));
    }
    let spec: ServerSpec = to.parse().map_err(|error| usage(format!("--to: {error}")))?;
    let ServerSpec::Version { product, version } = spec else {
        return Err(usage(format!("--to {to}: hooks need a version, such as --to openbao@2.7.2")));
    };
    Ok(Server { product: product.to_string(), version })
}

/// The version to upgrade from, if none was given: the previous known one.
pub fn version_before(to: &str) -> Result<String, CommandError> {
    let spec: ServerSpec = to.parse().map_err(|error| usage(format!("--to: {error}")))?;
    let unknown = || usage(format!("add the version before {to} with --from (see `vaultquake server list`)"));
    let of_vault = || {
        usage(format!(
            "add the version before {to} with --from, such as `--from vault@1.20.4`: Vaultquake has no list \
             of Vault's versions"
        ))
    };
    let (product, version) = match spec {
        ServerSpec::Version { product: Product::Vault, .. }
        | ServerSpec::Binary { product: Product::Vault, .. }
        | ServerSpec::OnPath { product: Product::Vault } => return Err(of_vault()),
        ServerSpec::Version { product, version } => (product, version),
        ServerSpec::Binary { .. } | ServerSpec::OnPath { .. } | ServerSpec::Image { .. } => {
            return Err(unknown());
        }
    };
    let here = platform();
    let known: Vec<_> =
        OFFICIAL.iter().filter(|pin| pin.platform == here && pin.product == product).collect();
    let index = known.iter().position(|pin| pin.version == version).ok_or_else(unknown)?;
    let before = index.checked_sub(1).and_then(|index| known.get(index)).ok_or_else(unknown)?;
    Ok(format!("{product}@{}", before.version))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_before_is_the_previous_known_one() {
        let before = |to| version_before(to).map_err(|error| error.why);
        assert_eq!(before("openbao@2.7.2"), Ok("openbao@2.7.1".to_owned()));
        assert_eq!(before("openbao@2.7.0"), Ok("openbao@2.6.2".to_owned()));
        for to in ["openbao@2.6.1", "openbao@9.9.9", "openbao=/bin/true", "openbao", "image:x"] {
            assert!(before(to).unwrap_err().contains("`vaultquake server list`"), "{to}");
        }
        for to in ["vault@1.21.1", "vault"] {
            assert!(before(to).unwrap_err().contains("`--from vault@1.20.4`"), "{to}");
        }
        assert!(before("openbao@").unwrap_err().starts_with("--to: "));
    }
}
