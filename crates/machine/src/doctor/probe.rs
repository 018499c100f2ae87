//! Examines this machine. Starts and ends short-lived processes, and reserves ports and releases them.

use std::path::{Path, PathBuf};
use vaultquake_cluster::machine::{self, children, free_disk_mib, lock, ports};
use vaultquake_cluster::server::{Listed, Pip, Product, ProvisionOptions, find_pip, list, on_path};
use vaultquake_cluster::{netns, services};
use vaultquake_core::client_programs::{SearchPath, check_requirement};
use vaultquake_core::writable_folders::try_folder;
use vaultquake_docker::engine::{Engine, EngineInfo};
use vaultquake_model::Machine;
use vaultquake_model::error::Result;

/// The results. An `Err` contains the reason as text.
#[derive(Clone, Debug)]
pub struct Probes {
    pub machine: Machine,
    /// The error contains the names that were tried.
    pub pip: Result<Pip, String>,
    /// Known and cached versions.
    pub listed: Vec<Listed>,
    /// Servers on PATH: product, path, version.
    pub on_path: Vec<(Product, PathBuf, String)>,
    pub cache: PathBuf,
    pub cache_free_mib: Result<u64, String>,
    pub reports: PathBuf,
    pub reports_free_mib: Result<u64, String>,
    /// Whether the kernel kills the servers when the harness dies.
    pub death_with_parent: Result<(), String>,
    /// Whether a process can be suspended and resumed.
    pub pause: Result<(), String>,
    /// Whether three ports can be reserved.
    pub ports: Result<(), String>,
    /// The container engine, and what kind it is.
    pub docker: Result<EngineInfo, String>,
    /// Whether packets between nodes can be filtered. Then how they are delayed, or why they cannot be.
    pub links: Result<Result<String, String>, String>,
    /// Where PostgreSQL is installed.
    pub postgres: Option<String>,
    /// Third-party clients that the included scenarios run: the name, and its path or why it does not work.
    pub clients: Vec<(&'static str, Result<String, String>)>,
    /// The folder in which users install them.
    pub clients_folder: PathBuf,
    /// Where Redis is installed.
    pub redis: Result<PathBuf, String>,
    /// Where a program with the API of AWS KMS is installed.
    pub kms: Option<String>,
    pub prometheus: Result<PathBuf, String>,
    /// The holder of the machine-wide lock, if there is one.
    pub lock: Result<Option<String>, String>,
}

pub fn probe(options: &ProvisionOptions, reports: &Path) -> Probes {
    let path = &options.search_path;
    let of = |product| on_path(product, path).map(|(path, version)| (product, path, version));
    Probes {
        machine: machine::facts(),
        pip: find_pip(path),
        listed: list(&options.cache, &options.pins),
        on_path: Product::ALL.into_iter().filter_map(of).collect(),
        cache: options.cache.clone(),
        cache_free_mib: room(&options.cache).map_err(String::from),
        reports: std::path::absolute(reports).unwrap_or_else(|_| reports.to_owned()),
        reports_free_mib: room(reports).map_err(String::from),
        death_with_parent: children::check_death_with_parent(),
        pause: children::check_pause(),
        ports: ports::reserve(3).map(drop).map_err(|error| error.to_string()),
        docker: docker().map_err(String::from),
        links: try_links(),
        postgres: services::find(options).map(|found| found.to_string()),
        clients: vec![("hvac", hvac().map_err(String::from)), ("vaultrs", vaultrs().map_err(String::from))],
        clients_folder: options.cache.join("clients"),
        redis: services::find_redis(path).map_err(|error| error.to_string()),
        kms: services::find_kms(options).map(|found| found.display().to_string()),
        prometheus: services::find_prometheus(&options.search_path).map_err(|error| error.to_string()),
        lock: lock::holder().map_err(|error| error.to_string()),
    }
}

/// Free space in a folder, if a run can write to it.
fn room(folder: &Path) -> Result<u64> {
    try_folder(folder)?;
    Ok(free_disk_mib(folder)?)
}

/// The Python interpreter that scenarios run, if it has the library.
fn hvac() -> Result<String> {
    let python = SearchPath::of_this_machine().find("python3").ok_or("no python3")?;
    let arguments = ["-c", "import hvac"].map(str::to_owned);
    check_requirement(&python, &arguments, Path::new(""))?;
    Ok(python.display().to_string())
}

fn vaultrs() -> Result<String> {
    let program = SearchPath::of_this_machine().find("vaultrs-client").ok_or("no vaultrs-client")?;
    Ok(program.display().to_string())
}

fn docker() -> Result<EngineInfo> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async { Ok(Engine::connect().await?.info().clone()) })
}

fn try_links() -> Result<Result<String, String>, String> {
    let describe = |error: std::io::Error| error.to_string();
    let exe = std::env::current_exe().map_err(describe)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(describe)?;
    runtime.block_on(netns::try_agent(&exe))
}
