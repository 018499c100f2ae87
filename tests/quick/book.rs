//! The links of the book and of the pages beside it lead somewhere, and the book has every page.

use std::fs;
use std::path::{Path, PathBuf};

fn pages_in(folder: &str) -> impl Iterator<Item = PathBuf> {
    let files = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    files.filter(|path| path.extension().is_some_and(|ending| ending == "md"))
}

fn lines_outside_code(page: &Path) -> Vec<String> {
    let text = fs::read_to_string(page).unwrap();
    text.split("```").step_by(2).flat_map(str::lines).map(str::to_owned).collect()
}

/// As GitHub and mdBook make them.
fn anchors(page: &Path) -> Vec<String> {
    let anchor = |heading: &str| {
        let anchor = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        anchor.replace(|it: char| !it.is_alphanumeric() && !"-_".contains(it), "")
    };
    lines_outside_code(page).iter().filter(|line| line.starts_with('#')).map(|line| anchor(line)).collect()
}

fn links(page: &Path) -> Vec<String> {
    let text = lines_outside_code(page).join("\n");
    let targets = text.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
    targets.filter(|target| !target.contains("://")).map(str::to_owned).collect()
}

#[test]
fn every_link_resolves_and_none_leaves_the_book() {
    let book = fs::canonicalize("docs").unwrap();
    let mut broken = Vec::new();
    for page in [".", "docs", "docs/reference", "scenarios", "tests"].into_iter().flat_map(pages_in) {
        for link in links(&page) {
            let (file, anchor) = link.split_once('#').unwrap_or((&link, ""));
            let target =
                fs::canonicalize(if file.is_empty() { page.clone() } else { page.with_file_name(file) });
            let resolves = target.is_ok_and(|target| {
                (!page.starts_with("docs") || target.starts_with(&book))
                    && (anchor.is_empty() || anchors(&target).iter().any(|it| it == anchor))
            });
            if !resolves {
                broken.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn the_summary_lists_every_page() {
    let summary = Path::new("docs/SUMMARY.md");
    let listed: Vec<_> = links(summary).iter().map(|link| Path::new("docs").join(link)).collect();
    let pages = ["docs", "docs/reference"].into_iter().flat_map(pages_in);
    assert_eq!(
        pages.filter(|page| page != summary && !listed.contains(page)).collect::<Vec<_>>(),
        [] as [PathBuf; 0]
    );
}

/// An end-to-end test runs the tutorial, and so covers the README's scenario too.
#[test]
fn the_scenario_of_the_readme_is_that_of_the_tutorial() {
    let readme = fs::read_to_string("README.md").unwrap();
    let scenario = readme.split("```").find_map(|block| block.strip_prefix("yaml\n")).unwrap();
    assert!(fs::read_to_string("docs/tutorial.md").unwrap().contains(scenario));
}
