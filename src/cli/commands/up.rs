//! `vaultquake up` and `vaultquake down`.

use crate::cli::args::UpArgs;
use vaultquake_core::error::CommandError;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln};
use vaultquake_core::interrupts::Interrupts;
use vaultquake_core::progress_output::{Console, TaskConsole};
use vaultquake_core::runtime::runtime;
use vaultquake_core::server_under_test::server_binary;
use vaultquake_machine::up;
use vaultquake_machine::up::{Down, UpError, UpFolder, UpRequest, state_root};
use vaultquake_model::ServerTuning;
use vaultquake_run::runner::Stop;
use vaultquake_scenario::find_blueprint;

pub fn up(args: &UpArgs) -> Exit {
    let folder = match UpFolder::at(&state_root(), args.owner.as_ref().unwrap_or(&args.name)) {
        Ok(folder) => folder,
        Err(error) => return report(&error),
    };
    let terminal = Console::new().part(None);
    if args.owner.is_some() {
        return match runtime() {
            Ok(runtime) => runtime
                .block_on(up::own(&folder, &terminal))
                .map_or_else(|error| report(&error), |()| Exit::Pass),
            Err(reason) => report(&UpError::Failed(reason.to_string())),
        };
    }
    let request = match request(args, &terminal) {
        Ok(request) => request,
        Err(exit) => return exit,
    };
    let failed = |error: std::io::Error| UpError::Failed(error.to_string());
    let stop = Stop::default();
    let ended = Interrupts::listen().map_err(|error| UpError::Failed(error.why)).and_then(|interrupts| {
        let Some(_registered) = interrupts.register(&stop) else { return Err(UpError::Interrupted) };
        if args.detach {
            let exe = std::env::current_exe().map_err(failed)?;
            up::detach(&exe, &folder, &request, &stop).map(|cluster| outln!("{cluster}"))
        } else {
            in_the_foreground(&request, &folder, &terminal, &stop)
        }
    });
    terminal.finish();
    ended.map_or_else(|error| report(&error), |()| Exit::Pass)
}

fn request(args: &UpArgs, terminal: &TaskConsole) -> Result<UpRequest, Exit> {
    if args.like.is_given() {
        let request =
            vaultquake_inspect::twin::up_request(&args.like, &args.server, &mut |text| terminal.line(text));
        let request = request.inspect_err(|_| terminal.finish()).map_err(CommandError::report)?;
        for (label, text) in request.deployment.provenance.iter().flat_map(|twin| twin.lines()) {
            terminal.line(&format!("{label}: {text}"));
        }
        return Ok(request);
    }
    let blueprint = find_blueprint(&args.blueprint).map_err(|errors| {
        errln!("{errors}");
        Exit::Usage
    })?;
    let server = server_binary(&args.server, &mut |text| terminal.line(text)).map_err(|error| {
        terminal.finish();
        error.report()
    })?;
    let tuning =
        ServerTuning { performance_multiplier: args.performance_multiplier, ..ServerTuning::default() };
    Ok(UpRequest { blueprint, tuning, deployment: Default::default(), binary: server.path })
}

fn in_the_foreground(
    request: &UpRequest,
    folder: &UpFolder,
    terminal: &TaskConsole,
    stop: &Stop,
) -> Result<(), UpError> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    let runtime = runtime.map_err(|error| UpError::Failed(error.to_string()))?;
    let ready = |cluster: &up::UpCluster| {
        terminal.finish();
        outln!("{cluster}\nPress Ctrl-C to stop it.");
    };
    runtime.block_on(up::run(request, folder, terminal, &ready, stop))
}

pub fn down(name: Option<&str>) -> Exit {
    match up::down(&state_root(), name) {
        Ok((name, Down::Ended)) => outln!("cluster `{name}` was stopped"),
        Ok((name, Down::WasDead)) => outln!("cluster `{name}` had crashed; its files were removed"),
        Err(error) => return report(&error),
    }
    Exit::Pass
}

fn report(error: &UpError) -> Exit {
    errln!("vaultquake: {error}");
    match error {
        UpError::BadName(_) | UpError::NotUp { .. } | UpError::NoneUp | UpError::SeveralUp { .. } => {
            Exit::Usage
        }
        UpError::Interrupted => Exit::Interrupted,
        _ => Exit::Trouble,
    }
}
