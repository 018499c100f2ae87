//! `vaultquake compose`.

use crate::cli::args::ComposeArgs;
use std::path::Path;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln};
use vaultquake_core::progress_output::Console;
use vaultquake_core::runtime::runtime;
use vaultquake_machine::compose;
use vaultquake_machine::compose::{COMPOSE_FILE, ComposeError};
use vaultquake_model::Blueprint;
use vaultquake_scenario::find_blueprint;

/// The only argument that is not a blueprint.
const HELPERS: &str = "helpers";

pub fn compose(args: &ComposeArgs) -> Exit {
    if args.what == HELPERS {
        if args.bootstrap {
            errln!("vaultquake: the helpers need no --bootstrap: `docker-compose up -d` is enough");
            return Exit::Usage;
        }
        if args.port.is_some() {
            errln!("vaultquake: --port is for the nodes of a blueprint; edit `ports` in the helpers' file");
            return Exit::Usage;
        }
        return match &args.out {
            None => print(compose::HELPERS),
            Some(out) => report(compose::write_helpers(out).map(|()| written(out))),
        };
    }
    let blueprint = match find_blueprint(&args.what) {
        Ok(blueprint) => blueprint,
        Err(errors) => {
            errln!("{errors}");
            return Exit::Usage;
        }
    };
    let port = args.port.unwrap_or(compose::FIRST_PORT);
    match &args.out {
        None => {
            report(compose::render_at(&blueprint, &image(), port).map(|text| outln!("{}", text.trim_end())))
        }
        Some(out) if args.bootstrap => bootstrap(&blueprint, out),
        Some(out) => report(compose::write_cluster_at(&blueprint, &image(), port, out).map(|()| {
            written(out);
            warn_of_ports_in_use(&compose::taken_ports(&blueprint, port), out);
        })),
    }
}

/// The official image of the default server.
fn image() -> String {
    vaultquake_core::options::DEFAULT_SERVER.replacen('@', ":", 1).replacen("openbao", "openbao/openbao", 1)
}

fn print(text: &str) -> Exit {
    outln!("{}", text.trim_end());
    Exit::Pass
}

fn written(out: &Path) {
    outln!("{}\nTo start it, run `docker-compose up -d` in this folder.", out.join(COMPOSE_FILE).display());
}

/// Only a warning: the port may be free again when the cluster is started.
fn warn_of_ports_in_use(ports: &[u16], out: &Path) {
    if ports.is_empty() {
        return;
    }
    let ports = ports.iter().map(u16::to_string).collect::<Vec<_>>().join(", ");
    errln!(
        "vaultquake: Compose cannot start all nodes: port {ports} of 127.0.0.1 is in use. Stop the program \
         that uses it, or remove {} and write it again with another `--port`",
        out.display()
    );
}

fn bootstrap(blueprint: &Blueprint, out: &Path) -> Exit {
    let runtime = match runtime() {
        Ok(runtime) => runtime,
        Err(error) => return report(Err(ComposeError::Failed(error.to_string()))),
    };
    let lines = Console::new().part(None);
    let done = runtime.block_on(compose::bootstrap(blueprint, out, &lines));
    lines.finish();
    report(done.map(|cluster| outln!("{cluster}")))
}

fn report(done: Result<(), ComposeError>) -> Exit {
    let Err(error) = done else { return Exit::Pass };
    errln!("vaultquake: {error}");
    match error {
        ComposeError::Taken(_) | ComposeError::NotWritten { .. } => Exit::Usage,
        _ => Exit::Trouble,
    }
}
