//! Runs the commands of the book's walk-throughs as they are written, and looks for the output that they
//! show.

use crate::harness::{RUN_WITHIN, Running, place, vaultquake};
use libtest_mimic::Failed;
use std::path::Path;
use std::process::Command;

/// A `sh` block has commands. The first line of a `text` block that follows it must be in their output.
/// A `console` block is optional for the reader, and is not run.
pub fn commands_work(page: &str) -> Result<(), Failed> {
    let directory = place(page);
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let program = vaultquake();
    std::os::unix::fs::symlink(root.join("examples"), directory.join("examples"))?;
    let folder = Path::new(program.get_program()).parent().ok_or("the program has no folder")?;
    let path = format!("{}:{}", folder.display(), std::env::var("PATH")?);
    let tutorial = std::fs::read_to_string(root.join(format!("docs/{page}.md")))?;
    let mut output = String::new();
    let mut checked = 0;
    for block in tutorial.split("```").skip(1).step_by(2) {
        match block.split_once('\n') {
            Some(("sh", commands)) => {
                let mut shell = Command::new("sh");
                shell.args(["-ec", commands]).current_dir(&directory).env("PATH", &path);
                output = Running::start(&directory, &mut shell).end(3 * RUN_WITHIN).all();
            }
            Some(("text", shown)) => {
                let first = shown.lines().next().unwrap_or_default().trim_end_matches(['…', ' ']);
                assert!(output.contains(first), "`{first}` is not in:\n{output}");
                checked += 1;
            }
            _ => {}
        }
    }
    assert!(checked >= 3, "{page} shows the output of only {checked} commands");
    Ok(())
}
