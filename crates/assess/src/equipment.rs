//! Finds the server that the files name, for the drills.

use crate::options::AssessOptions;
use std::path::Path;
use vaultquake_core::error::CommandError;
use vaultquake_core::laboratory::Laboratory;
use vaultquake_core::options::{DEFAULT_SERVER, ServerChoice};
use vaultquake_core::progress_output::Console;
use vaultquake_input::configcheck::Release;
use vaultquake_inspect::intake::{Fact, Facts, SourceLocation};
use vaultquake_model::{Product, Server};

pub use vaultquake_inspect::twin::{Equipment, runs};

/// The servers to try, as `--server` takes them. The first is the one that the user or the files name.
pub fn server_candidates(options: &AssessOptions, facts: &Facts) -> Vec<String> {
    if let Some(named) = &options.server {
        return vec![named.clone()];
    }
    let mut candidates = Vec::new();
    if let Some(&product) = facts.product.value() {
        if let Some(version) = facts.version.value() {
            let releases = [Release::newest_patch(product, version), Release::new(product, version)];
            candidates.extend(releases.into_iter().flatten().map(|release| release.spec()));
        }
        candidates.extend([product.to_string(), Release::newest(product).spec()]);
    }
    candidates.push(DEFAULT_SERVER.to_owned());
    candidates.dedup();
    candidates
}

/// Opens a laboratory with the first candidate that can be had, and returns that candidate too.
pub fn open_laboratory(
    options: &AssessOptions,
    candidates: Vec<String>,
    needs_postgres: bool,
    runs: &Path,
    console: &Console,
) -> Result<(Laboratory, String), CommandError> {
    let mut candidates = candidates.into_iter().peekable();
    loop {
        let spec = candidates.next().unwrap_or_default();
        let choice = ServerChoice { server: spec.clone(), allow_unpinned: options.allow_unpinned };
        match Laboratory::open(choice, needs_postgres, runs.to_owned(), console) {
            Err(error) if candidates.peek().is_some() => {
                // Without a version, only this machine was searched.
                if spec.contains('@') {
                    let cause = error.why.lines().next().unwrap_or_default();
                    console.line(&format!("{spec} cannot be had: {cause}"));
                }
            }
            opened => return Ok((opened?, spec)),
        }
    }
}

/// `--server` states the product and the version where the files do not show them.
pub fn state_server(facts: &mut Facts, product: &str, version: Option<&str>) {
    let Some(product) = Product::from_name(product) else { return };
    let location = SourceLocation { file: "--server".into(), line: 0 };
    if !facts.product.is_known() {
        facts.product = Fact::Stated(product, location.clone());
    }
    if let Some(version) = version
        && !facts.version.is_known()
        && facts.product.known() == Some(&product)
    {
        facts.version = Fact::Stated(version.to_owned(), location);
    }
}

/// Why results with the server that ran may not be true of the user's. Who has chosen another version wants
/// to test it.
pub fn other_server(facts: &Facts, ran: &Server, is_chosen: bool) -> Option<String> {
    let product = facts.product.known()?;
    let other_version = facts.version.known().filter(|version| !is_chosen && !runs(version, ran));
    let version = other_version.map(|version| format!(" {version}")).unwrap_or_default();
    if product.name() == ran.product && other_version.is_none() {
        return None;
    }
    Some(format!(
        "You run {product}{version}, and the drills ran on {} {}. Name your server with --server \
             {product}=PATH.",
        ran.product, ran.version
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_that_the_user_neither_runs_nor_chose_is_a_doubt() {
        let mut facts = Facts::default();
        state_server(&mut facts, "vault", Some("1.21"));
        let uncertainties = |product: &str, version: &str, is_chosen| {
            other_server(&facts, &Server { product: product.into(), version: version.into() }, is_chosen)
                .is_some()
        };
        assert!(!uncertainties("vault", "1.21.4", false) && !uncertainties("vault", "2.0.1", true));
        assert!(uncertainties("vault", "2.0.1", false) && uncertainties("openbao", "2.7.2", true));
    }
}
