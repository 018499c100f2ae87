//! `vaultquake completions`.

use crate::cli::args;

pub fn completions(shell: clap_complete::Shell) -> String {
    let all = args::definition();
    // Hidden commands are started by the program itself, but clap would complete them too.
    let shown = all.get_subcommands().filter(|command| !command.is_hide_set()).cloned();
    let mut command = clap::Command::new("vaultquake")
        .version(env!("CARGO_PKG_VERSION"))
        .args(all.get_arguments().cloned())
        .subcommands(shown);
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command, "vaultquake", &mut script);
    String::from_utf8_lossy(&script).trim_end().to_owned()
}
