//! What this machine has for the drills: programs, rights, and the server that the files name.

use crate::options::AssessOptions;
use std::path::Path;
use vaultquake_cluster::machine;
use vaultquake_configcheck::Release;
use vaultquake_driver::error::CommandError;
use vaultquake_driver::laboratory::{Laboratory, SearchPath};
use vaultquake_driver::options::{DEFAULT_SERVER, ServerChoice};
use vaultquake_driver::progress_output::Console;
use vaultquake_intake::Server;
use vaultquake_model::Product;

#[derive(Clone)]
pub struct Equipment {
    pub has_haproxy: bool,
    pub has_nginx: bool,
    pub has_prometheus: bool,
    pub is_root: bool,
    /// Why the power of a disk cannot be cut.
    pub lacks_loop_disks: Option<String>,
}

impl Equipment {
    pub fn of_this_machine() -> Self {
        let places = SearchPath::of_this_machine();
        let has = |program| places.find(program).is_some();
        Self {
            has_haproxy: has("haproxy"),
            has_nginx: has("nginx"),
            has_prometheus: has("prometheus"),
            is_root: rustix::process::geteuid().is_root(),
            lacks_loop_disks: machine::lacks_loop_disks(),
        }
    }
}

/// The servers to try, as `--server` takes them. The first is the one that the user or the files name.
pub fn server_candidates(options: &AssessOptions, server: &Server) -> Vec<String> {
    if let Some(named) = &options.server {
        return vec![named.clone()];
    }
    let mut candidates = Vec::new();
    if let Some(product) = server.product {
        let stated = server.version.as_deref().and_then(|version| Release::new(product, version));
        candidates.extend(stated.map(|release| release.spec()));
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

/// Why results with the server that ran may not be true of the one that the files name.
pub fn other_product(named: Option<Product>, ran: &vaultquake_model::Server) -> Option<String> {
    let named = named.filter(|named| named.to_string() != ran.product)?;
    Some(format!(
        "The files are for {named}, and the drills ran on {} {}. Name your server with --server {named}=PATH.",
        ran.product, ran.version
    ))
}
