//! Writes edits as a unified diff that `git apply` takes. Its context leaves out lines that may hold a
//! secret.

use super::Edit;
use super::apply::{Line, changed_lines};
use super::original::read_original;
use super::secret_lines::may_hold_secret;
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

const CONTEXT_LINES: usize = 3;

/// It has no `Debug`, because it may contain secrets.
#[derive(Clone, Default)]
pub struct Patch {
    /// Empty if the edits change nothing.
    pub text: String,
    /// Whether it has to show a line that may hold a secret: one that changes, or the one below a change.
    pub has_secret: bool,
}

/// The folder in which to apply the patch: the top of the Git work tree that holds the files, else the
/// current folder if it holds them, else their common folder.
pub fn patch_root(edits: &[Edit]) -> PathBuf {
    let current = std::env::current_dir().and_then(std::fs::canonicalize).unwrap_or_default();
    let files: Vec<PathBuf> = edits.iter().filter_map(|edit| edit.file.canonicalize().ok()).collect();
    let holds_all = |folder: &&Path| files.iter().all(|file| file.starts_with(folder));
    let Some(common) = files.first().and_then(|first| first.ancestors().skip(1).find(holds_all)) else {
        return current;
    };
    match common.ancestors().find(|folder| folder.join(".git").exists()) {
        Some(top) => top.to_owned(),
        None if common.starts_with(&current) && current.is_absolute() => current,
        None => common.to_owned(),
    }
}

/// The edits as a patch to the files on disk, with paths relative to `root`.
///
/// # Errors
/// A file cannot be read, is not UTF-8, or is not below `root`.
pub fn patch(edits: &[Edit], root: &Path) -> Result<Patch> {
    // Git does not follow symbolic links.
    let resolved = |path: &Path| path.canonicalize().explain(|cause| format!("{}: {cause}", path.display()));
    let root = resolved(root)?;
    let mut by_file = BTreeMap::<PathBuf, Vec<Edit>>::new();
    for edit in edits {
        let file = resolved(&edit.file)?;
        by_file.entry(file.clone()).or_default().push(Edit { file, ..edit.clone() });
    }
    let mut patch = Patch::default();
    for (file, edits) in by_file {
        let Ok(name) = file.strip_prefix(&root) else {
            bail!(
                "{} is not below {}; make the patch for a folder that holds it",
                file.display(),
                root.display()
            )
        };
        let text = read_original(&file)?;
        patch.add_file(name, &changed_lines(&file, &text, &edits));
    }
    Ok(patch)
}

impl Patch {
    fn add_file(&mut self, name: &Path, lines: &[Line]) {
        let previous = std::iter::once("").chain(lines.iter().map(Line::text));
        let is_secret: Vec<bool> =
            previous.zip(lines).map(|(above, line)| may_hold_secret(above, line.text())).collect();
        let hunks = hunks(lines, &is_secret);
        if hunks.is_empty() {
            return;
        }
        let a = quoted("a", name);
        let b = quoted("b", name);
        let tab = if a.contains(' ') { "\t" } else { "" };
        self.text += &format!("diff --git {a} {b}\n--- {a}{tab}\n+++ {b}{tab}\n");
        let mut before = [0, 0];
        let mut done = 0;
        for hunk in hunks {
            before = before.map(|count| count + hunk.start - done);
            let shown = &lines[hunk.clone()];
            let counts = ['+', '-'].map(|other| shown.iter().filter(|line| sign(line) != other).count());
            let [old, new] = [0, 1]
                .map(|side| format!("{},{}", before[side] + usize::from(counts[side] > 0), counts[side]));
            self.text += &format!("@@ -{old} +{new} @@\n");
            for line in shown {
                self.text.push(sign(line));
                self.text += line.text();
                if !line.text().ends_with('\n') {
                    self.text += "\n\\ No newline at end of file\n";
                }
            }
            self.has_secret |= is_secret[hunk.clone()].contains(&true);
            before = [before[0] + counts[0], before[1] + counts[1]];
            done = hunk.end;
        }
    }
}

fn sign(line: &Line) -> char {
    match line {
        Line::Kept(_) => ' ',
        Line::Removed(_) => '-',
        Line::Added(_) => '+',
    }
}

/// Git applies a hunk without trailing context only at the end of the file, and one for line 1 only at its
/// start.
fn hunks(lines: &[Line], is_secret: &[bool]) -> Vec<Range<usize>> {
    let is_context = |index: &usize| sign(&lines[*index]) == ' ' && !is_secret[*index];
    let mut hunks: Vec<Range<usize>> = Vec::new();
    for changed in (0..lines.len()).filter(|index| sign(&lines[*index]) != ' ') {
        let leading = (0..changed).rev().take(CONTEXT_LINES).take_while(is_context).count();
        let trailing = (changed + 1..lines.len()).take(CONTEXT_LINES).take_while(is_context).count();
        let follows_only_line = changed == 1 && lines[1..].iter().all(|line| sign(line) == '+');
        let start = if follows_only_line { 0 } else { changed - leading };
        let end = lines.len().min(changed + 1 + trailing.max(1));
        match hunks.last_mut() {
            Some(last) if start <= last.end => last.end = end,
            _ => hunks.push(start..end),
        }
    }
    hunks
}

/// A path as Git writes it.
fn quoted(side: &str, name: &Path) -> String {
    let mut escaped = side.to_owned();
    for part in name {
        escaped.push('/');
        for byte in part.as_encoded_bytes() {
            match byte {
                b' '..=b'~' if !b"\"\\".contains(byte) => escaped.push(char::from(*byte)),
                _ => escaped += &format!("\\{byte:03o}"),
            }
        }
    }
    if escaped.contains('\\') { format!("\"{escaped}\"") } else { escaped }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::intake::fix::apply::apply;
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};
    use std::process::Command;

    /// Makes the patch, and checks that Git gets from it what the drills got.
    fn through_git(name: &str, text: &str, edits: &[(usize, usize, &str)]) -> Patch {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(name);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(&file, text).unwrap();
        let edit = |&(line, removed, new): &(usize, usize, &str)| Edit {
            file: file.clone(),
            line,
            removed,
            inserted: new.lines().map(str::to_owned).collect(),
        };
        let edits: Vec<_> = edits.iter().map(edit).collect();
        let made = patch(&edits, folder.path()).unwrap();
        if !made.text.is_empty() {
            std::fs::write(folder.path().join("fixes.patch"), &made.text).unwrap();
            let mut git = Command::new("git");
            git.args(["-c", "core.autocrlf=false", "apply", "fixes.patch"]).current_dir(&folder);
            let output = git.output().unwrap();
            assert!(output.status.success(), "{}{}", made.text, String::from_utf8_lossy(&output.stderr));
        }
        assert_eq!(std::fs::read_to_string(&file).unwrap(), apply(&file, text, &edits), "{}", made.text);
        made
    }

    #[test]
    fn git_takes_any_name() {
        for name in ["vault.hcl", "my infra/vault prod.hcl", "zürich/\"a\" b.hcl"] {
            assert!(!through_git(name, "a\nb\n", &[(2, 1, "B")]).has_secret);
        }
    }

    #[test]
    fn the_context_stops_at_secrets() {
        let text = "a\ntoken = \"made-up\"\nb\nc\nd\npassword = \"made-up\"\ne\nf\n";
        let made = through_git("a", text, &[(4, 1, "C"), (7, 0, "x")]);
        let hunks = "@@ -3,3 +3,3 @@\n b\n-c\n+C\n d\n@@ -7,2 +7,3 @@\n+x\n e\n f\n";
        assert_eq!(made.text, format!("diff --git a/a b/a\n--- a/a\n+++ b/a\n{hunks}"));
        assert!(!made.has_secret);
        assert!(through_git("a", text, &[(5, 1, "D")]).has_secret);
    }

    #[test]
    fn the_root_is_the_work_tree_or_else_the_common_folder() {
        let folder = tempfile::tempdir().unwrap();
        let top = folder.path().canonicalize().unwrap();
        let edits = ["infra/a", "infra/b"].map(|name| {
            std::fs::create_dir_all(top.join(name)).unwrap();
            let file = top.join(name).join("vault.hcl");
            std::fs::write(&file, b"\xFF\xFEa\0").unwrap();
            Edit { file, line: 1, removed: 1, inserted: Vec::new() }
        });
        assert_eq!(patch_root(&edits), top.join("infra"));
        std::fs::create_dir(top.join(".git")).unwrap();
        assert_eq!(patch_root(&edits), top);
        let error = |root: &Path| patch(&edits, root).err().unwrap().to_string();
        assert!(error(&top).contains("needs UTF-8") && error(&top.join("infra/b")).contains("is not below"));
    }

    proptest! {
        #![proptest_config(Config { cases: 150, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

        #[test]
        fn git_takes_any_edits_of_a_file_saved_in_any_way(
            lines in prop::collection::vec(prop::sample::select(vec!["a", "b", "", "token = 1"]), 1..14),
            edits in prop::collection::vec((1..16_usize, 0..2_usize, prop::sample::select(vec!["x", "x\ny"])), 1..4),
            (has_bom, has_crlf, has_final_newline) in any::<(bool, bool, bool)>(),
        ) {
            let end = if has_crlf { "\r\n" } else { "\n" };
            let bom = if has_bom { "\u{feff}" } else { "" };
            let last = if has_final_newline { end } else { "" };
            through_git("a", &format!("{bom}{}{last}", lines.join(end)), &edits);
        }
    }
}
