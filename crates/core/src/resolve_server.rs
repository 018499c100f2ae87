//! From the options of a command to the server that it tests, on each backend.

use crate::attach::from_environment;
use crate::error::{CommandError, usage};
use crate::options::{Backend, RunOptions};
use crate::server_under_test::{ServerUnderTest, as_process};
use crate::tools::Tools;
use vaultquake_cluster::backend::attach::{connection_remarks, nodes_of, services_of};
use vaultquake_cluster::machine::own_program;
use vaultquake_cluster::server::ServerSpec;
use vaultquake_model::{AttachFile, Server};
use vaultquake_run::runner::BackendChoice;
use vaultquake_scenario::load_attach_file;

pub fn resolve_server(
    args: &RunOptions,
    tools: &dyn Tools,
    progress: &mut dyn FnMut(&str),
) -> Result<ServerUnderTest, CommandError> {
    match (args.backend, &args.cluster) {
        (Backend::Kubernetes, _) => Err(usage("--backend kubernetes works only with `run`")),
        (Backend::Process | Backend::Docker, _) if args.kube.is_named() => {
            Err(usage("--context needs --backend kubernetes"))
        }
        _ if !args.kube.is_named() && (args.kube.features.chaos_mesh || args.kube.features.runners() > 1) => {
            Err(usage("--chaos-mesh and --runners need --backend kubernetes"))
        }
        (Backend::Process | Backend::Docker, Some(_)) => Err(usage("--cluster needs --backend attach")),
        (Backend::Process, None) => as_process(&args.server, progress),
        (Backend::Docker, None) => tools.server_in_containers(&args.server, progress),
        (Backend::Attach, path) => {
            let file = match path {
                Some(path) => load_attach_file(path).map_err(usage)?,
                None => from_environment(progress)?,
            };
            let file = AttachFile { from_flags: args.kube.is_named(), ..file };
            let exe = own_program().map_err(|error| {
                CommandError::setup(format!("cannot find this program for the watchdog: {error}"))
            })?;
            let spec: ServerSpec =
                args.server.server.parse().map_err(|error| usage(format!("--server: {error}")))?;
            let product = match spec {
                ServerSpec::OnPath { product }
                | ServerSpec::Version { product, .. }
                | ServerSpec::Binary { product, .. } => product.to_string(),
                ServerSpec::Image { .. } => {
                    return Err(usage("--server: an image does not work with --backend attach"));
                }
            };
            let server = Server { product, version: "unknown".to_owned() };
            let shared = if file.runners.is_empty() {
                None
            } else {
                let runners = file.runners.len() + 1;
                Some(format!(
                    "{runners} runners share the reads; only those of the first are checked for consistency"
                ))
            };
            // The run reports addresses and files that cannot be used.
            let reached = [nodes_of(&file), services_of(&file)].into_iter().flatten().flatten();
            let remarks = connection_remarks(&reached.collect::<Vec<_>>());
            // Without a file, the variables were named already.
            if path.is_some() {
                remarks.iter().for_each(|remark| progress(remark));
            }
            let backend = BackendChoice::Attach { file: Box::new(file), exe, upgrade_to: None };
            let overrides = shared.into_iter().chain(remarks).chain(args.kube.remarks.clone()).collect();
            Ok(ServerUnderTest::new(backend, server, overrides, None))
        }
    }
}
