//! Accounts for files that were rewritten, by comparing what the programs got with what was given.
//!
//! It knows nothing of the rules of the rewriting, so a new rule cannot be missing from the account.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::path::Path;
use vaultquake_cluster::backend::node_config;
use vaultquake_input::Hcl;
use vaultquake_input::client_path::{Directive, Sections, is_in, users_file};
use vaultquake_model::{ConfigFile, FileDifference, Placement, Scenario};

struct Statement {
    lines: RangeInclusive<usize>,
    /// The blocks around it.
    context: String,
    /// The only part that may be shown.
    keyword: String,
    value: String,
}

/// Reads the programs' files from the run's private folder, so it is called after they have started.
pub fn rewritten_differences(scenario: &Scenario, private: &Path) -> Vec<FileDifference> {
    let hosts = &scenario.deployment.hosts;
    let path = &scenario.deployment.client_path;
    let mut found = Vec::new();
    if hosts.are_used() {
        return found;
    }
    let read = |folder: &str, id: &str, name: &str| {
        std::fs::read_to_string(private.join(folder).join(id).join(name)).unwrap_or_default()
    };
    if let (Placement::Rewritten(cause), Some(first)) = (&hosts.placement, hosts.listed.first()) {
        let done = format!("The files were rewritten, because {}.", cause.trim_end_matches('.'));
        let reason = FileDifference::decisive(done, "whether they work as they are");
        found.extend(first.config.first().map(|file| reason.in_file(&file.path)));
        for (number, host) in (1..).zip(&hosts.listed) {
            found.extend(compare(
                &host.config,
                &read("nodes", &format!("n{number}"), node_config::FILE),
                of_hcl,
            ));
        }
    }
    for balancer in path.balancers.iter().filter(|balancer| users_file(&balancer.kind).is_some()) {
        let Some((config, _)) = balancer.kind.file() else { continue };
        let split = if balancer.kind.is_nginx() { of_nginx } else { of_haproxy };
        found.extend(compare(
            std::slice::from_ref(config),
            &read("clients", &balancer.id, "balancer.conf"),
            split,
        ));
    }
    // A client on a host has its own account.
    for client in path.clients.iter().filter(|client| !client.in_pod && !path.has_hosts) {
        found.extend(compare(client.config.as_slice(), &read("clients", &client.id, "client.hcl"), of_hcl));
    }
    found
}

/// `given` are the files of one program, and `ran` is the text that it got instead.
fn compare(given: &[ConfigFile], ran: &str, split: fn(&str) -> Vec<Statement>) -> Vec<FileDifference> {
    let mut added = split(ran);
    let mut claim = |statement: &Statement, with_value: bool| {
        let index = added.iter().position(|other| {
            (&statement.context, &statement.keyword) == (&other.context, &other.keyword)
                && (!with_value || statement.value == other.value)
        });
        index.map(|index| added.remove(index)).is_some()
    };
    let mut missing: Vec<_> = given.iter().map(|file| split(&file.text)).collect();
    missing.iter_mut().for_each(|statements| statements.retain(|statement| !claim(statement, true)));
    let missing: Vec<(Vec<_>, Vec<_>)> = missing
        .into_iter()
        .map(|statements| statements.into_iter().partition(|statement| claim(statement, false)))
        .collect();
    let mut found = Vec::new();
    for (file, (changed, left_out)) in given.iter().zip(missing) {
        let lines: BTreeSet<_> =
            changed.iter().chain(&left_out).flat_map(|statement| statement.lines.clone()).collect();
        let kinds = [("Changed", changed), ("Left out", left_out), ("Added", std::mem::take(&mut added))];
        let done: Vec<_> = kinds
            .iter()
            .filter_map(|(kind, statements)| {
                let keywords: BTreeSet<_> =
                    statements.iter().map(|statement| format!("`{}`", statement.keyword)).collect();
                if keywords.is_empty() {
                    None
                } else {
                    Some(format!("{kind}: {}.", keywords.into_iter().collect::<Vec<_>>().join(", ")))
                }
            })
            .collect();
        if !done.is_empty() {
            let difference = FileDifference::decisive(done.join(" "), "these settings as you wrote them");
            found.push(FileDifference {
                lines: lines.into_iter().collect::<Vec<_>>(),
                ..difference.in_file(&file.path)
            });
        }
    }
    found
}

fn of_hcl(text: &str) -> Vec<Statement> {
    fn inside(block: &Hcl, context: &str, text: &str) -> Vec<Statement> {
        let mut found = Vec::new();
        // `method { type = "a" }` means the same as `method "a" { }`.
        let kind = if block.entries().len() > 1 { block.get("type").and_then(Hcl::text) } else { None };
        let context = &kind.iter().fold(context.to_owned(), |outer, kind| format!("{outer} {kind}"));
        for option in block.entries().into_iter().filter(|option| kind.is_none() || option.key != "type") {
            let keyword = option.name();
            let values = option.value.scalars();
            let inner = format!("{context} {keyword}");
            found.extend(option.value.bodies().into_iter().flat_map(|body| inside(body, &inner, text)));
            if !values.is_empty() || option.value.entries().is_empty() {
                let further = text[option.key_span.start..option.value_span.end].trim_end().matches('\n');
                let lines = option.line..=option.line + further.count();
                let value = format!("{values:?}");
                found.push(Statement { lines, context: context.to_owned(), keyword, value });
            }
        }
        found
    }
    Hcl::parse(text).map(|file| inside(&file, "", text)).unwrap_or_default()
}

fn of_haproxy(text: &str) -> Vec<Statement> {
    let mut found = Vec::new();
    for section in Sections::parse(text).iter().flat_map(|sections| &sections.0) {
        found.extend([&section.head].into_iter().chain(&section.lines).map(|line| Statement {
            lines: line.number..=line.number,
            context: section.kind().to_owned(),
            keyword: keyword(line.word(0)),
            value: line.words.join(" "),
        }));
    }
    // The parser skips the directives of conditional blocks.
    for (number, line) in (1..).zip(text.lines().map(str::trim)).filter(|(_, line)| line.starts_with('.')) {
        let keyword = keyword(line.split_whitespace().next().unwrap_or_default());
        found.push(Statement { lines: number..=number, context: String::new(), keyword, value: line.into() });
    }
    found
}

/// The context is only the innermost block, because a file may be a fragment.
fn of_nginx(text: &str) -> Vec<Statement> {
    fn inside(block: &Directive, text: &str) -> Vec<Statement> {
        let mut found = Vec::new();
        for directive in block.inside() {
            found.push(Statement {
                lines: directive.line..=directive.line + text[directive.span.clone()].matches('\n').count(),
                context: if is_in("http stream", block.name()) { "" } else { block.name() }.to_owned(),
                // The entries of these blocks begin with a value.
                keyword: keyword(if is_in("map geo", block.name()) {
                    block.name()
                } else {
                    directive.name()
                }),
                value: directive.words.join(" "),
            });
            found.extend(inside(directive, text));
        }
        found
    }
    Directive::parse(text).map(|file| inside(&file, text)).unwrap_or_default()
}

fn keyword(word: &str) -> String {
    let is_keyword = word.chars().all(|letter| letter.is_ascii_lowercase() || "-_.".contains(letter));
    if is_keyword { word } else { "…" }.to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn compared(given: &str, ran: &str, split: fn(&str) -> Vec<Statement>) -> Option<(Vec<usize>, String)> {
        let found = compare(&[ConfigFile { path: "a".into(), text: given.into() }], ran, split).pop()?;
        Some((found.lines, found.done))
    }

    #[test]
    fn every_statement_that_did_not_run_is_named_without_its_value() {
        let given = "ui = true\nseal \"a\" {\n token = \"b\"\n key = <<E\nc\nE\n}\n";
        assert_eq!(
            compared(given, r#"{"seal":{"a":{"token":"d"}},"ui":true,"key":"c\n"}"#, of_hcl).unwrap(),
            (vec![3, 4, 5, 6], "Changed: `token`. Left out: `key`. Added: `key`.".into())
        );
        assert_eq!(
            compared("listen a\n server b check", "listen a\n server b check check-ssl", of_haproxy).unwrap(),
            (vec![2], "Changed: `server`.".into())
        );
        assert_eq!(
            compared("server {\ndeny all; }", "http { server { } }", of_nginx).unwrap(),
            (vec![2], "Left out: `deny`. Added: `http`.".into())
        );
        assert_eq!(compared("ui=true # a", "\nui = true", of_hcl), None);
    }
}
