//! `vaultquake kube check`.

pub mod accepted_findings;
mod report;
mod values_file;

use super::connect::{KubeFailure, open, runtime, trouble};
use crate::exit::Exit;
use crate::frontend::{errln, outln};
use crate::options::{CheckFormat, KubeCheckOptions};
use report::Report;
use std::io::Read;
use std::path::Path;
use values_file::ValuesFile;
use vaultquake_kubernetes::check;
use vaultquake_kubernetes::installation::Installation;
use vaultquake_kubernetes::resources::Resources;
use vaultquake_model::input::{decode, shown};

/// More than all objects of a large namespace.
const BYTES_MAX: u64 = 64 << 20;

pub fn check(options: &KubeCheckOptions) -> Exit {
    checked(options).unwrap_or_else(|(exit, why)| {
        errln!("vaultquake: {why}");
        exit
    })
}

fn checked(options: &KubeCheckOptions) -> Result<Exit, KubeFailure> {
    let usage = |why: String| (Exit::Usage, why);
    let accepted = options.accept.as_deref().map(accepted_findings::read).transpose();
    let accepted = accepted.map_err(|errors| usage(format!("--accept:\n{errors}")))?;
    let values = options.values.as_deref().map(ValuesFile::read).transpose().map_err(usage)?;
    let place = &options.place;
    let resources = match options.file.as_deref() {
        Some(file) => from_file(file, place.namespace.as_deref()).map_err(usage)?,
        None => {
            runtime()?.block_on(async { Resources::read_all(&open(place).await?).await.map_err(trouble) })?
        }
    };
    let installation = Installation::find(&resources, place.statefulset.as_deref()).map_err(usage)?;
    let report =
        Report { installation, checked: check::check(&installation), accepted: accepted.unwrap_or_default() };
    let file = options.file.as_deref().filter(|file| *file != Path::new("-"));
    match options.format {
        CheckFormat::Text => outln!("{}", report.in_words()),
        CheckFormat::Json => outln!("{:#}", report.as_json(file, values.as_ref())),
        CheckFormat::Sarif => outln!("{:#}", report.as_sarif(file, values.as_ref())),
    }
    Ok(report.exit())
}

fn from_file(file: &Path, namespace: Option<&str>) -> Result<Resources, String> {
    let (name, input): (String, std::io::Result<Box<dyn Read>>) = match file == Path::new("-") {
        true => ("standard input".to_owned(), Ok(Box::new(std::io::stdin()))),
        false => (shown(file), std::fs::File::open(file).map(|file| Box::new(file) as _)),
    };
    let failed = |why: String| format!("{name}: {why}");
    let mut bytes = Vec::new();
    let read = input.and_then(|input| input.take(BYTES_MAX + 1).read_to_end(&mut bytes));
    if read.map_err(|error| failed(error.to_string()))? as u64 > BYTES_MAX {
        return Err(failed("it is larger than 64 MiB; give the objects of one namespace".to_owned()));
    }
    let text = decode(&bytes).map_err(|error| failed(error.to_string()))?;
    let mut resources = Resources::parse(&text).map_err(failed)?;
    // The namespace chooses among several. `helm template` writes `default` unless it is told another.
    let sets = &mut resources.stateful_sets;
    if namespace.is_some() && sets.iter().any(|set| set.metadata.namespace.as_deref() == namespace) {
        sets.retain(|set| set.metadata.namespace.as_deref() == namespace);
    }
    Ok(resources)
}
