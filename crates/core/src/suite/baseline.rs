//! The twin that takes turns with tonight's in the benchmark: that of `--against`, or of the files of an
//! earlier night.
//!
//! The user's files can hold secrets, so the history has only their commit, and Git supplies their content.

use super::launcher::Launcher;
use crate::error::CommandError;
use crate::interrupts::Interrupts;
use crate::options::RunOptions;
use crate::progress_output::Console;
use crate::resolve_twin::resolve_twin;
use crate::tools::Tools;
use crate::twin_of_run::TwinOfRun;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use tempfile::TempDir;
use vaultquake_model::error::Result;
use vaultquake_model::{BenchmarkMetric, ConfigFile, NightHistory, bail};
use vaultquake_scenario::ClusterSpec;

pub struct Baseline {
    pub launcher: Launcher,
    /// Where tonight's files differ from its own, such as `haproxy.cfg:10`.
    pub edits: Vec<String>,
    _checkout: Option<TempDir>,
}

impl Baseline {
    pub fn read(
        paths: Vec<PathBuf>,
        typed: &RunOptions,
        tools: &'static dyn Tools,
        terminal: &Arc<Console>,
        interrupts: &Arc<Interrupts>,
    ) -> Result<Self, CommandError> {
        let mut options = RunOptions { out: typed.out.join("against/runs"), ..typed.clone() };
        options.like.like = paths;
        let cluster = resolve_twin(&options, tools, terminal, interrupts)
            .map_err(|error| CommandError { why: error.why.replacen("--like", "--against", 1), ..error })?;
        Ok(Self {
            launcher: Launcher::new(cluster, tools, terminal.clone()),
            edits: Vec::new(),
            _checkout: None,
        })
    }

    /// For the files of `--against`, which need not be in Git.
    pub fn with_edits_of(self, tonight: &TwinOfRun) -> Self {
        Self { edits: edits(self.launcher.cluster.twin.spec(), tonight.twin.spec()), ..self }
    }

    /// # Errors
    /// Why there is none, for the report.
    pub fn of_earlier_night(
        history: &NightHistory,
        typed: &RunOptions,
        tools: &'static dyn Tools,
        terminal: &Arc<Console>,
        interrupts: &Arc<Interrupts>,
    ) -> Result<Self> {
        if typed.like.is_given() && output(git(Path::new(".")).arg("--version")).is_none() {
            bail!("that needs the program `git`, or --against");
        }
        let files = TrackedFiles::find(&typed.like.like)
            .ok_or("that needs a twin whose files are in Git, or --against")?;
        let commit = history.baseline_commit.as_ref().ok_or("no earlier night had committed files")?;
        let edits = files.edits_since(commit)?;
        // Only a comparison can show that reads are fast again.
        if edits.is_empty()
            && history.findings.iter().all(|finding| finding.key.check != BenchmarkMetric::ReadLatency.name())
        {
            bail!("your files have not changed");
        }
        terminal.line(&format!("the benchmark takes turns with your files of commit {commit:.8}"));
        let (checkout, paths) = files.check_out(commit)?;
        let read = Self::read(paths, typed, tools, terminal, interrupts).map_err(|error| {
            terminal.line(&error.why);
            format!("your files of commit {commit:.8} give no twin")
        })?;
        Ok(Self { edits, _checkout: Some(checkout), ..read })
    }
}

/// Each file of the servers and the balancer whose text only one side has, with its first changed line.
fn edits(earlier: &ClusterSpec, tonight: &ClusterSpec) -> Vec<String> {
    let [earlier, tonight] = [earlier, tonight].map(|spec| {
        let balancer = spec.balancer.iter().filter_map(|kind| Some(kind.file()?.0));
        balancer.chain(spec.hosts.iter().flat_map(|host| &host.config)).collect::<Vec<_>>()
    });
    let name = |file: &ConfigFile| file.path.file_name().unwrap_or_default().display().to_string();
    let is_among =
        |file: &ConfigFile, all: &[&ConfigFile]| all.iter().any(|it| it.text.lines().eq(file.text.lines()));
    let changed = tonight.iter().filter(|new| !is_among(new, &earlier)).map(|new| {
        // Each node can have a file of this name.
        let same_lines = earlier
            .iter()
            .filter(|old| name(old) == name(new))
            .map(|old| old.text.lines().zip(new.text.lines()).take_while(|(old, new)| old == new).count());
        name(new) + &same_lines.max().map_or(" (added)".into(), |same| format!(":{}", same + 1))
    });
    let removed = earlier
        .iter()
        .filter(|old| !is_among(old, &tonight) && tonight.iter().all(|new| name(new) != name(old)));
    changed.chain(removed.map(|old| name(old) + " (removed)")).collect::<BTreeSet<_>>().into_iter().collect()
}

/// The paths of `--like`, if they are all in one repository.
pub struct TrackedFiles {
    root: PathBuf,
    /// Relative to the root.
    paths: Vec<PathBuf>,
}

impl TrackedFiles {
    pub fn find(like: &[PathBuf]) -> Option<Self> {
        let paths: Vec<_> = like.iter().map(|path| path.canonicalize().ok()).collect::<Option<_>>()?;
        let root =
            PathBuf::from(output(git(folder_of(paths.first()?)).args(["rev-parse", "--show-toplevel"]))?);
        output(git(&root).args(["ls-files", "--error-unmatch", "--"]).args(&paths))?;
        let paths = paths
            .iter()
            .map(|path| Some(path.strip_prefix(&root).ok()?.to_owned()))
            .collect::<Option<_>>()?;
        Some(Self { root, paths })
    }

    /// `None` if they have changes that are not committed.
    pub fn commit(&self) -> Option<String> {
        output(git(&self.root).args(["rev-parse", "HEAD"]))
            .filter(|head| self.edits_since(head).is_ok_and(|edits| edits.is_empty()))
    }

    /// Whether the clone is shallow and lacks this commit. A whole clone lacks it only after its history was
    /// rewritten, and then nothing can bring it back.
    pub fn is_cut_off(&self, commit: &str) -> bool {
        let is_shallow = output(git(&self.root).args(["rev-parse", "--is-shallow-repository"]));
        is_shallow.as_deref() == Some("true") && self.edits_since(commit).is_err()
    }

    /// Each changed file with its first changed line. A file counts with its folder, because it can name its
    /// neighbours.
    fn edits_since(&self, commit: &str) -> Result<Vec<String>> {
        let diff = |options: &[&str], paths: &[PathBuf]| {
            output(
                git(&self.root)
                    .args(["diff", "--no-color", "--no-ext-diff"])
                    .args(options)
                    .args([commit, "--"])
                    .args(paths),
            )
        };
        let folders: Vec<_> =
            self.paths.iter().map(|path| folder_of(&self.root.join(path)).to_owned()).collect();
        let is_id = commit.bytes().all(|byte| byte.is_ascii_hexdigit());
        let Some(names) = is_id.then(|| diff(&["--name-only", "-z"], &folders)).flatten() else {
            bail!("this clone lacks the commit {commit:.8} of the earlier night; fetch the whole history")
        };
        let with_line = |name: &str| {
            let hunks = diff(&["--unified=0"], &[name.into()])?;
            let added = hunks.lines().find_map(|line| line.strip_prefix("@@ ")?.split_once(" +"))?.1;
            Some(format!("{name}:{}", added.split([',', ' ']).next()?))
        };
        Ok(names.split_terminator('\0').map(|name| with_line(name).unwrap_or(name.into())).collect())
    }

    /// With an index of its own, so that the repository stays as it is.
    fn check_out(&self, commit: &str) -> Result<(TempDir, Vec<PathBuf>)> {
        let private = std::os::unix::fs::PermissionsExt::from_mode(0o700);
        let folder = tempfile::Builder::new().permissions(private).tempdir()?;
        let root = folder.path().join("files").join(self.root.file_name().unwrap_or_default());
        let prefix = format!("--prefix={}/", root.display());
        for arguments in [&["read-tree", commit][..], &["checkout-index", "--all", &prefix]] {
            output(git(&self.root).args(arguments).env("GIT_INDEX_FILE", folder.path().join("index")))
                .ok_or_else(|| format!("Git cannot check out the commit {commit:.8}"))?;
        }
        Ok((folder, self.paths.iter().map(|path| root.join(path)).collect()))
    }
}

fn folder_of(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if path.is_file() => parent,
        _ => path,
    }
}

fn git(folder: &Path) -> Command {
    let mut command = Command::new("git");
    command.args(["--literal-pathspecs", "--no-optional-locks"]).current_dir(folder);
    command
}

fn output(command: &mut Command) -> Option<String> {
    let output = command.output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8_lossy(&output.stdout).trim_end().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use vaultquake_model::NodeHost;

    #[test]
    fn the_earlier_files_come_from_git_and_the_present_ones_stay() {
        let repository = tempfile::tempdir().unwrap();
        let run = |arguments: &str| output(git(repository.path()).args(arguments.split(' '))).unwrap();
        let like = [repository.path().join("my files")];
        fs::create_dir(&like[0]).unwrap();
        fs::write(like[0].join("a.hcl"), "old").unwrap();
        run("init");
        assert!(TrackedFiles::find(&like).is_none());
        run("add .");
        run("-c user.name=test -c user.email=test@example.test -c commit.gpgsign=false commit -m first");
        let files = TrackedFiles::find(&like).unwrap();
        let commit = files.commit().unwrap();
        fs::write(like[0].join("a.hcl"), "newer").unwrap();
        assert_eq!(files.commit(), None);
        let (_checkout, earlier) = files.check_out(&commit).unwrap();
        assert_eq!(
            [&earlier[0], &like[0]].map(|folder| fs::read_to_string(folder.join("a.hcl")).unwrap()),
            ["old", "newer"]
        );
        assert_eq!(files.edits_since(&commit).unwrap(), ["my files/a.hcl:1"]);
        assert!(files.edits_since("0123abcd").is_err() && files.edits_since("--cached").is_err());

        run("-c user.name=test -c user.email=test@example.test -c commit.gpgsign=false commit -am second");
        run("clone --depth 1 --no-local . shallow");
        let shallow = TrackedFiles::find(&[repository.path().join("shallow/my files")]).unwrap();
        assert!(shallow.is_cut_off(&commit) && !shallow.is_cut_off(&shallow.commit().unwrap()));
        assert!(!files.is_cut_off("0123abcd"));
    }

    #[test]
    fn files_outside_git_differ_at_their_first_changed_line() {
        let spec = |text: &str| {
            let config = vec![ConfigFile { path: "infra/a.hcl".into(), text: text.into() }];
            ClusterSpec {
                hosts: vec![NodeHost { config, ..NodeHost::default() }; 3],
                ..ClusterSpec::default()
            }
        };
        assert_eq!(edits(&spec("a\nb\n"), &spec("a\nc\n")), ["a.hcl:2"]);
        assert!(edits(&spec("a\nb\n"), &spec("a\r\nb")).is_empty());
        let mut with_more = spec("a\n");
        with_more.hosts[0].config.insert(0, ConfigFile { path: "0.hcl".into(), text: "z".into() });
        assert_eq!(edits(&spec("a\n"), &with_more), ["0.hcl (added)"]);
        assert_eq!(edits(&with_more, &spec("a\n")), ["0.hcl (removed)"]);
    }
}
