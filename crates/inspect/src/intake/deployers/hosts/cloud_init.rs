//! The files, packages and commands of a `#cloud-config`.

use crate::intake::Source;
use crate::intake::shell::{Shell, Text, UNKNOWN};
use crate::intake::yaml_tree::{self, Node};
use base64::prelude::{BASE64_STANDARD, Engine};

pub(super) fn is_one(source: &Source) -> bool {
    let is_marked = source.text.trim_start().lines().take(2).any(|line| line.contains("#cloud-config"));
    // As a part of a MIME message it needs no mark.
    let has_keys = source
        .text
        .lines()
        .any(|line| matches!(line.replace('"', "").trim_end(), "write_files:" | "runcmd:"));
    is_marked || has_keys && !source.text.starts_with("#!")
}

pub(super) fn run(source: &Source, machine: &mut Shell) {
    let Some(document) = yaml_tree::documents(source).ok().and_then(|mut documents| documents.pop()) else {
        machine.is_cut_short = true;
        return;
    };
    document.list("bootcmd").iter().for_each(|item| command(item, machine));
    for file in document.list("write_files") {
        let content = content(file).unwrap_or_else(|| Source::implied(&file.location, UNKNOWN.into()));
        machine.write(file.text("path").unwrap_or(UNKNOWN), Text::sure(content), file.is_on("append"));
    }
    for package in document.list("packages") {
        machine.start(
            &["apt".into(), "install".into(), package.plain_text().replace(' ', "=")],
            &package.location,
        );
    }
    let scripts = machine.files.placed.iter().filter(|(path, _)| path.starts_with("/var/lib/cloud/scripts"));
    for script in scripts.map(|(_, text)| text.source.clone()).collect::<Vec<_>>() {
        machine.run(&script);
    }
    document.list("runcmd").iter().for_each(|item| command(item, machine));
}

fn content(file: &Node) -> Option<Source> {
    let source = file.get("content")?.as_source()?;
    match file.text("encoding") {
        None | Some("text/plain") => Some(source.clone()),
        Some("b64" | "base64") => {
            let bytes = BASE64_STANDARD.decode(source.text.replace(['\n', ' '], "")).ok()?;
            Some(Source::implied(&source.location(1), String::from_utf8(bytes).ok()?.replace("\r\n", "\n")))
        }
        Some(_) => None,
    }
}

fn command(item: &Node, machine: &mut Shell) {
    match item.as_source() {
        Some(script) => machine.run(script),
        None => machine.start(&item.items().iter().map(Node::plain_text).collect::<Vec<_>>(), &item.location),
    }
}
