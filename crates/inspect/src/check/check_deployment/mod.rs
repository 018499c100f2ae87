//! `vaultquake kube check`.

mod report;
mod values_file;

use crate::check::options::{CheckFormat, KubeCheckOptions};
use crate::kubecheck::check;
use crate::kubecheck::installation::Installation;
use crate::kubecheck::resources::Resources;
use report::Report;
use std::io::Read;
use std::path::Path;
use values_file::ValuesFile;
use vaultquake_core::accept_file::AcceptFile;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::outln;
use vaultquake_input::configcheck::Code;
use vaultquake_input::{decode, shown};
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

/// More than all objects of a large namespace.
const BYTES_MAX: u64 = 64 << 20;

/// `read_live` gets the objects of a running cluster, if the options name no file.
pub fn check(options: &KubeCheckOptions, read_live: &dyn Fn() -> Result<Resources, CommandError>) -> Exit {
    checked(options, read_live).unwrap_or_else(CommandError::report)
}

fn checked(
    options: &KubeCheckOptions,
    read_live: &dyn Fn() -> Result<Resources, CommandError>,
) -> Result<Exit, CommandError> {
    let mut accepted = AcceptFile::from_option(options.accept.as_deref())?;
    // Those entries are for `assess`, and so not stale.
    accepted.findings.retain(|entry| !Code::ASSESSMENT.contains(&entry.code));
    let values = options.values.as_deref().map(ValuesFile::read).transpose().map_err(usage)?;
    let location = &options.location;
    let resources = match options.file.as_deref() {
        Some(file) => from_file(file, location.namespace.as_deref()).map_err(usage)?,
        None => read_live()?,
    };
    let installation = Installation::find(&resources, location.statefulset.as_deref()).map_err(usage)?;
    let file = options.file.as_deref().filter(|file| *file != Path::new("-"));
    let mut checked = check::check(&installation);
    for finding in &mut checked.findings {
        let origin = finding.object.as_ref().and_then(|object| resources.origin(object.kind, &object.name));
        finding.location = match (&values, file) {
            (Some(values), _) => Some((values.path.clone(), values.line_of(finding))),
            (None, Some(file)) => Some((file.to_owned(), origin.map_or(1, |origin| origin.line))),
            (None, None) => origin.and_then(|origin| Some((origin.template.as_ref()?.into(), 1))),
        };
    }
    let report = Report { installation, stale: accepted.apply(&mut checked.findings), checked };
    match options.format {
        CheckFormat::Text => outln!("{}", report.describe()),
        CheckFormat::Json => outln!("{:#}", report.as_json()),
        CheckFormat::Sarif => outln!("{:#}", report.as_sarif()),
    }
    Ok(report.exit())
}

fn from_file(file: &Path, namespace: Option<&str>) -> Result<Resources> {
    let (name, input): (String, std::io::Result<Box<dyn Read>>) = if file == Path::new("-") {
        ("standard input".to_owned(), Ok(Box::new(std::io::stdin())))
    } else {
        (shown(file), std::fs::File::open(file).map(|file| Box::new(file) as _))
    };
    let mut bytes = Vec::new();
    let read = input.and_then(|input| input.take(BYTES_MAX + 1).read_to_end(&mut bytes));
    if read.context(&name)? as u64 > BYTES_MAX {
        bail!("{name}: it is larger than 64 MiB; give the objects of one namespace");
    }
    let text = decode(&bytes).context(&name)?;
    let mut resources = Resources::parse(&text).context(&name)?;
    // The namespace chooses among several. `helm template` writes `default` unless it is given another.
    let sets = &mut resources.stateful_sets;
    if namespace.is_some() && sets.iter().any(|set| set.metadata.namespace.as_deref() == namespace) {
        sets.retain(|set| set.metadata.namespace.as_deref() == namespace);
    }
    Ok(resources)
}
