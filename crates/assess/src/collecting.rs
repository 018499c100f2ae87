//! Gets the record of a running cluster: from the cluster itself, from a file or from a bundle.

use crate::options::AssessOptions;
use std::path::{Path, PathBuf};
use vaultquake_core::attach::Connection;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::progress_output::Console;
use vaultquake_core::runtime::runtime;
use vaultquake_inspect::collect::{
    Prometheus, REQUESTS_MAX, REQUESTS_PER_SECOND, Target, add_history, collect,
};
use vaultquake_inspect::intake::running::Record;
use vaultquake_inspect::twin::files::{named_files, read_record, saved_records};
use vaultquake_model::error::{Context, Result};

/// Also returns the paths that are left for the other files.
pub fn record(
    options: &AssessOptions,
    console: &Console,
) -> Result<(Option<Record>, Vec<PathBuf>), CommandError> {
    let has_other_source = options.cluster.is_some() || !options.against.is_empty();
    let named = named_files(&options.paths, options.env.as_deref()).map_err(usage)?;
    let (mut saved, paths) = saved_records(&options.paths, &named, has_other_source).map_err(usage)?;
    let needs_one = options.prometheus.is_some() || options.collect.is_some();
    match saved.len() + usize::from(options.cluster.is_some()) {
        0 if needs_one => {
            return Err(usage("--prometheus and --collect need --cluster, a collected file or a bundle"));
        }
        0 => return Ok((None, paths)),
        1 if options.against.is_empty() => {}
        1 => {
            return Err(usage(
                "--against compares two sets of files; leave out what was collected from the cluster",
            ));
        }
        _ => {
            return Err(usage(
                "an assessment is about one cluster; give either --cluster, one collected file or one bundle",
            ));
        }
    }
    if let Some(path) = options.collect.as_ref().filter(|path| path.exists() && read_record(path).is_none()) {
        return Err(usage(format!(
            "--collect: {} exists and is another kind of file; name a new file",
            path.display()
        )));
    }
    let [user, token, tenant] =
        ["PROMETHEUS_USER", "PROMETHEUS_TOKEN", "PROMETHEUS_TENANT"].map(|name| std::env::var(name).ok());
    let prometheus = options.prometheus.as_ref().map(|url| Prometheus::new(url, user, token, tenant));
    let prometheus = prometheus.transpose().context("--prometheus").map_err(usage)?;
    let runtime = runtime().map_err(CommandError::setup)?;
    let mut record = saved.pop().map_or_else(|| runtime.block_on(read_cluster(options, console)), Ok)?;
    if let Some(prometheus) = prometheus {
        console.line("reading the last 90 days from Prometheus");
        let added = runtime.block_on(add_history(&mut record, &prometheus, options.selector.as_deref()));
        added.context("--prometheus").map_err(CommandError::setup)?;
    }
    Ok((Some(record), paths))
}

async fn read_cluster(options: &AssessOptions, console: &Console) -> Result<Record, CommandError> {
    let address = options.cluster.as_ref().and_then(Option::as_deref);
    let files = [&options.ca_cert, &options.token_file].map(Option::as_deref);
    let (connection, token) = Connection::for_reading(address, files, &mut |text| console.line(text)).await?;
    let endpoint = connection.endpoint.clone();
    console.line(&format!(
        "reading {}, with at most {REQUESTS_MAX} requests and {REQUESTS_PER_SECOND} a second",
        endpoint.url
    ));
    let target = Target { endpoint, token: &token, endpoint_at: &|url| connection.node_at(url) };
    let (record, requests) = collect(&target).await.map_err(CommandError::setup)?;
    console.line(&format!("read it with {requests} requests"));
    Ok(record)
}

pub fn write(record: &Record, path: &Path) -> Result<()> {
    std::fs::write(path, record.to_yaml()?).context(&format!("cannot write {}", path.display()))
}
