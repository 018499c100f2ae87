//! The rules of style for which Clippy and rustfmt have no check.

use super::{crates, root, sources};
use std::fs;
use std::path::PathBuf;

/// The `max_width` of rustfmt, which leaves comments alone.
const COLUMNS_MAX: usize = 110;

fn rust_files() -> Vec<(PathBuf, String)> {
    let others = ["tests", "benches", "examples"].map(|folder| root().join(folder));
    let paths = others.into_iter().chain(crates().into_values()).flat_map(|folder| sources(&folder));
    paths.map(|path| (path.clone(), fs::read_to_string(path).unwrap())).collect()
}

/// What follows the parentheses with which the text begins.
fn after_parentheses(text: &str) -> Option<&str> {
    let inside = text.trim_start().strip_prefix('(')?;
    let mut depth = 1;
    for (at, character) in inside.char_indices() {
        match character {
            '(' => depth += 1,
            ')' => depth -= 1,
            _ => continue,
        }
        if depth == 0 {
            return Some(inside[at + 1..].trim_start());
        }
    }
    None
}

/// Whether the text after a `let` takes apart a tuple that it has just built.
fn binds_several_values(statement: &str) -> bool {
    let value = after_parentheses(statement).and_then(|rest| rest.strip_prefix('='));
    value.and_then(after_parentheses).is_some_and(|rest| rest.starts_with(';'))
}

#[test]
fn a_tuple_that_is_built_to_be_taken_apart_is_recognised() {
    assert!(binds_several_values("(a, mut b) =\n    (first(), 2);"));
    assert!(!binds_several_values("(even, odd) = (0..9).partition(is_even);"));
    assert!(!binds_several_values("(Some(a), Some(b)) = (a, b) else { return };"));
}

#[test]
fn a_let_binds_one_value() {
    let mut wrong = Vec::new();
    for (path, text) in rust_files() {
        for statement in text.split("let ").skip(1).filter(|statement| binds_several_values(statement)) {
            wrong.push(format!("{}: {}", path.display(), statement.lines().next().unwrap_or_default()));
        }
    }
    assert!(wrong.is_empty(), "use one `let` for each value:\n{}", wrong.join("\n"));
}

fn files_with(code: &str) -> Vec<PathBuf> {
    rust_files().into_iter().filter(|(_, text)| text.contains(code)).map(|(path, _)| path).collect()
}

#[test]
fn a_list_is_made_by_collect() {
    let wrong = files_with(concat!("Vec::from", "_iter("));
    assert!(wrong.is_empty(), "use `collect` in {wrong:?}");
}

#[test]
fn a_condition_is_not_written_as_a_filter() {
    let wrong = files_with(concat!(".filter(", "|_|"));
    assert!(wrong.is_empty(), "a filter ignores its item, so use `if` in {wrong:?}");
}

#[test]
fn comments_fit_the_line() {
    let mut wrong = Vec::new();
    for (path, text) in rust_files() {
        // A JSON Schema would show the breaks of these lines.
        let has_schema = text.contains("JsonSchema");
        for (number, line) in (1..).zip(text.lines()) {
            let comment = line.trim_start();
            let is_exempt = has_schema && comment.starts_with("///");
            if comment.starts_with("//") && !is_exempt && line.chars().count() > COLUMNS_MAX {
                wrong.push(format!("{}:{number}", path.display()));
            }
        }
    }
    assert!(wrong.is_empty(), "wrap these at {COLUMNS_MAX} columns:\n{}", wrong.join("\n"));
}
