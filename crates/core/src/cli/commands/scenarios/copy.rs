//! `vaultquake scenarios copy`: copies an included file into a folder, so that users can edit it.

use crate::cli::args::ExportArgs;
use crate::exit::Exit;
use crate::extract_builtin::mode_of;
use crate::frontend::{errln, outln};
use crate::shell::shell_quote;
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Component, Path};
use vaultquake_scenario::{
    Copied, FileErrors, copy_for_blueprint, copy_to_edit, find_known_findings, is_suite, load_blueprint,
    load_scenario,
};

pub fn copy(args: &ExportArgs) -> Exit {
    let copied = match files(args) {
        Ok(copied) => copied,
        Err(errors) => {
            errln!("{errors}");
            return Exit::Usage;
        }
    };
    let paths: Vec<_> = copied.files.iter().map(|(name, _)| args.folder.join(name)).collect();
    // Checked before anything is written: a partial copy would block the next attempt.
    let taken = paths.iter().zip(&copied.files).find(|(path, (_, text))| {
        path.symlink_metadata().is_ok() && !fs::read(path).is_ok_and(|there| there == text.as_bytes())
    });
    if let Some((path, _)) = taken {
        errln!("vaultquake: {} already exists and is not overwritten; choose another folder", path.display());
        return Exit::Usage;
    }
    if let Err(error) = fs::create_dir_all(&args.folder) {
        errln!("vaultquake: cannot create the folder {}: {error}", args.folder.display());
        return Exit::Trouble;
    }
    for (path, (_, text)) in paths.iter().zip(&copied.files) {
        match write_new(path, text) {
            Ok(()) => outln!("{}", path.display()),
            Err(error) => {
                errln!("vaultquake: cannot write {}: {error}", path.display());
                return Exit::Trouble;
            }
        }
    }
    print_next_steps(&copied, &paths[0], args.blueprint.is_some());
    Exit::Pass
}

fn files(args: &ExportArgs) -> Result<Copied, FileErrors> {
    let Some(blueprint) = &args.blueprint else { return copy_to_edit(&args.name, args.with_blueprint) };
    load_blueprint(blueprint)?;
    copy_for_blueprint(&args.name, &seen_from(&args.folder, blueprint))
}

/// The path by which a file in `folder` names `file`. It is relative where that is simple, so that both can
/// be moved.
fn seen_from(folder: &Path, file: &Path) -> String {
    let below: Vec<_> = folder.components().filter(|part| *part != Component::CurDir).collect();
    let is_plain = below.iter().all(|part| matches!(part, Component::Normal(_)))
        && !folder.ancestors().any(Path::is_symlink);
    let file = file.strip_prefix(".").unwrap_or(file);
    match below.len() {
        _ if !is_plain || file.is_absolute() => {
            std::path::absolute(file).unwrap_or(file.into()).display().to_string()
        }
        0 => format!("./{}", file.display()),
        depth => format!("{}{}", "../".repeat(depth), file.display()),
    }
}

/// The same text may already be there, copied with another scenario that uses it.
fn write_new(path: &Path, text: &str) -> io::Result<()> {
    match OpenOptions::new().write(true).create_new(true).mode(mode_of(text)).open(path) {
        Ok(mut file) => file.write_all(text.as_bytes()),
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists && fs::read(path)? == text.as_bytes() => {
            Ok(())
        }
        Err(error) => Err(error),
    }
}

fn print_next_steps(copied: &Copied, path: &Path, has_own_blueprint: bool) {
    if copied.shows_known_findings && find_known_findings(path).is_none() {
        let folder = path.parent().unwrap_or(Path::new(".")).to_string_lossy();
        errln!(
            "This scenario shows a known finding and fails without the list of known findings. To copy the \
             list: `vaultquake scenarios copy known-findings {}`",
            shell_quote(&folder)
        );
    }
    match load_scenario(path) {
        Err(errors) if has_own_blueprint => {
            errln!("The blueprint lacks something that this scenario needs:\n{errors}")
        }
        Err(_) if !is_suite(path) => {}
        _ => errln!("To see its plan: vaultquake validate {}", shell_quote(&path.to_string_lossy())),
    }
}
