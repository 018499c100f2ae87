//! Hands each text to the reader of its kind, with the reason to doubt it if there is one.

use super::reader::{Reader, Trigger};
use super::unit::{self, Mode, Unit, mode};
use super::{crontab, documents, postgres, startable, systemd};
use crate::intake::operation_notes::{Destination, Uncertainty, fingerprint};
use crate::intake::shell::{Certainty, Shell, Text, is_script, stem};
use crate::intake::{Operations, Source, TakenFile, Tree, yaml_tree};
use std::path::{Path, PathBuf};

/// A script or a document without any of these is not worth following.
const TELLING: [&str; 21] = [
    "operator init",
    "token_reviewer_jwt",
    "autopilot",
    "token create",
    "policy write",
    "secrets enable",
    "kv put",
    "audit",
    "role",
    "unseal",
    "snap",
    "dump",
    "ackup",
    "cron",
    "[Service]",
    "_ttl",
    "-ttl",
    "secret_id",
    "retain",
    "logrotate",
    "certbot",
];
/// Words in the paths of files that production does not use.
const ASIDE: &str = "test tests testdata e2e fixtures molecule example examples sample samples demo doc \
                     docs old archive archived deprecated disabled bak orig";

struct Item<'s> {
    source: &'s Source,
    /// The path on its machine if that is known, and else that of its file.
    path: PathBuf,
    is_installed: bool,
    uncertainty: Uncertainty,
}

/// Adds what the texts say. A reference has led to those that are `installed`, and the `loose` ones merely
/// lie among the user's files. A text is found by the path of its [`Destination`], or else by the name of its
/// file.
pub(crate) fn read_all(
    installed: &[Source],
    loose: &[Source],
    tree: &Tree,
    operations: &mut Operations,
) -> Vec<TakenFile> {
    if operations.notes.replacing_group.is_some() {
        tree.sources()
            .chain(installed)
            .for_each(|source| super::autopilot::note_mentions(source, operations));
    }
    let mut machine = Shell::default();
    let mut items = Vec::new();
    for source in installed {
        let this_fingerprint = fingerprint(source);
        let destinations = operations
            .notes
            .destinations
            .iter()
            .filter(|destination| destination.fingerprint == this_fingerprint);
        let mut item = Item { source, path: source.file.clone(), is_installed: true, uncertainty: None };
        for Destination { path, uncertainty, .. } in destinations {
            let uncertainty = uncertainty.or_else(|| startable::uncertainty_of(source, path, tree));
            let certainty = if uncertainty.is_some() { Certainty::Doubtful } else { Certainty::Sure };
            machine.files.put(&path.to_string_lossy(), Text { source: source.clone(), certainty });
            // Two timers with one schedule have the same text.
            if item.path != *path && item.path != source.file && has_extension(path, "timer") {
                items.push(Item { path: item.path.clone(), ..item });
            }
            item = Item { path: path.clone(), uncertainty, ..item };
        }
        items.push(item);
    }
    let root = tree.sources().next().zip(tree.sources().last()).and_then(|(first, last)| {
        first.file.ancestors().skip(1).find(|folder| last.file.starts_with(folder))
    });
    for source in loose.iter().filter(|source| !has_extension(&source.file, "md mdx rst adoc html tf")) {
        let uncertainty = uncertainty_of(source, root.unwrap_or(Path::new("")));
        items.push(Item { source, path: source.file.clone(), is_installed: false, uncertainty });
    }
    items.sort_by_key(|item| (!item.is_installed, item.uncertainty.is_some()));
    let is_reachable =
        |item: &&Item| item.path == item.source.file && item.uncertainty.is_none() && !is_document(item);
    let nearby: Vec<&Source> = items.iter().filter(is_reachable).map(|item| item.source).collect();
    machine.files.nearby = &nearby;

    let mut reader = Reader::new(machine, operations);
    reader.loose.extend(loose.iter().map(|source| source.file.as_path()));
    let whole = items.iter().filter(|item| item.source.first_line == 1 && item.source.is_editable);
    let uncertainty =
        |item: &Item| item.uncertainty.or_else(|| startable::uncertainty_of(item.source, &item.path, tree));
    reader
        .uncertain_files
        .extend(whole.filter_map(|item| Some((item.source.file.as_path(), uncertainty(item)?))));
    read_triggers(&items, &mut reader);
    for item in &items {
        read_contents(item, &mut reader);
    }
    super::resources::read_loose(loose, tree, &mut reader);
    reader.taken
}

fn has_extension(path: &Path, extensions: &str) -> bool {
    stem(path)
        .rsplit_once('.')
        .is_some_and(|(_, found)| extensions.split(' ').any(|extension| extension == found))
}

fn is_document(item: &Item) -> bool {
    let is_whole = item.source.first_line == 1 && item.source.is_editable || item.path != item.source.file;
    is_whole && has_extension(&item.path, "yaml yml json") || item.source.text.starts_with("#cloud-config")
}

fn uncertainty_of(source: &Source, root: &Path) -> Uncertainty {
    let path = source.file.strip_prefix(root).unwrap_or(&source.file).to_string_lossy().to_lowercase();
    if path
        .split(|letter: char| !letter.is_alphanumeric())
        .any(|word| ASIDE.split(' ').any(|aside| aside == word))
    {
        Some("its path is that of a test, an example or an old copy")
    } else if ["{% if", "{%- if", "%{ if", "%{if", "<% if", "{{ if", "{{- if"]
        .iter()
        .any(|tag| source.text.contains(tag))
    {
        Some("it is a template whose conditions no file decides")
    } else {
        None
    }
}

/// Units, crontabs and the files of logrotate.
fn read_triggers(items: &[Item], reader: &mut Reader) {
    let disabled = units_after("disable", items);
    let masked = units_after("mask", items);
    let enabled = units_after("enable", items);
    let units = |is_installed: bool| {
        let alike = items.iter().filter(|item| item.is_installed == is_installed);
        let mut units = unit::merged(
            alike.filter_map(|item| Unit::parse(item.source, &item.path, item.uncertainty)).collect(),
        );
        // A server that does not run at all would be noticed.
        for unit in units.iter_mut().filter(|unit| !systemd::SERVERS.contains(&unit.name.as_str())) {
            let name = unit.name.trim_end_matches(".service");
            let is_off = masked.contains(&name) || disabled.contains(&name) && unit.is_wanted();
            unit.uncertainty =
                is_off.then_some("a script or a task turns that unit off").or(unit.uncertainty);
            let is_enabled = enabled.iter().any(|unit| *unit == name || unit.contains(['$', '\\', '{']));
            if !is_installed && !is_enabled && name.ends_with(".timer") && is_copied(name, items) {
                unit.uncertainty =
                    unit.uncertainty.or(Some("the script that installs the timer does not enable it"));
            }
        }
        units
    };
    systemd::read(&units(true), reader);
    let has_server =
        !reader.operations.notes.server_units.is_empty() && items.iter().any(|item| item.is_installed);
    reader.read_uncertain(has_server.then_some("nothing installs that unit"), |reader| {
        systemd::read(&units(false), reader)
    });
    let lacks_cron = disabled.iter().chain(&masked).any(|name| matches!(*name, "cron" | "crond"));
    for item in items {
        let uncertainty = item.uncertainty.or(lacks_cron.then_some("a script or a task turns cron off"));
        reader.read_uncertain(uncertainty, |reader| crontab::read(item.source, &item.path, reader));
        reader.read_uncertain(item.uncertainty, |reader| super::logrotate::read(item.source, reader));
    }
}

/// The lines of the texts in use that are about systemd, without comments.
fn systemd_lines<'s>(items: &[Item<'s>]) -> impl Iterator<Item = &'s str> {
    let in_use = items.iter().filter(|item| item.is_installed || item.uncertainty.is_none());
    let texts = in_use
        .map(|item| &item.source.text)
        .filter(|text| text.contains("systemctl ") || text.contains("/systemd/"));
    texts.flat_map(|text| text.lines()).filter_map(|line| line.split('#').next())
}

fn is_copied(timer: &str, items: &[Item]) -> bool {
    let mut naming = systemd_lines(items).filter(|line| line.contains(timer) || line.contains("*.timer"));
    naming.any(|line| line.split_whitespace().any(|word| matches!(word, "cp" | "install")))
}

/// The units that any text names after a verb of `systemctl`, without `.service`.
fn units_after<'s>(verb: &str, items: &[Item<'s>]) -> Vec<&'s str> {
    systemd_lines(items)
        .filter_map(|line| line.split_once("systemctl "))
        .flat_map(|(_, rest)| rest.split([' ', ';', '"', '\'']).skip_while(|word| *word != verb))
        .map(|name| name.trim_end_matches(".service"))
        .collect()
}

fn read_contents(item: &Item, reader: &mut Reader) {
    let source = item.source;
    let before = reader.operations.audit_devices.clone();
    let uncertainty_before = reader.operations.notes.audit_uncertainty;
    reader.read_uncertain(item.uncertainty, |reader| {
        if TELLING.iter().any(|word| source.text.contains(word)) {
            // Commands of a playbook have no file of their own.
            let is_inline = item.is_installed && item.path == source.file && !source.is_editable;
            if is_document(item) {
                let documents = yaml_tree::documents(source).unwrap_or_default();
                documents.iter().for_each(|document| documents::read_loose(document, reader));
            } else if is_inline
                || is_script(stem(&item.path), &source.text) && !reader.followed.contains(&source.file)
            {
                read_script(source, reader);
            }
        }
        postgres::read(source, reader);
    });
    let operations = &mut *reader.operations;
    if before.is_some() && !item.is_installed {
        if item.uncertainty.is_some() {
            operations.audit_devices = before;
            operations.notes.audit_uncertainty = uncertainty_before;
        } else if before != operations.audit_devices {
            operations.notes.audit_uncertainty =
                Some("several files enable different devices, and not all may have been run");
        }
    }
}

/// A script that nothing runs. It may set the cluster up, and install units and crontabs.
fn read_script(source: &Source, reader: &mut Reader) {
    let mut run = reader.machine.clone();
    run.run_by_hand(source);
    let is_for_dev = run.commands.iter().any(|command| mode(command) == Some(Mode::DevServer));
    reader.read_uncertain(is_for_dev.then_some("that script starts a dev server"), |reader| {
        let written = run.files.placed.iter().filter(|(path, text)| {
            text.source.file == source.file && !reader.machine.files.placed.contains_key(*path)
        });
        let items: Vec<_> = written
            .map(|(path, text)| Item {
                source: &text.source,
                path: path.clone(),
                is_installed: false,
                uncertainty: run.uncertainty_about(path, text),
            })
            .collect();
        let outer = std::mem::replace(&mut reader.machine.files, run.files.clone());
        read_triggers(&items, reader);
        reader.machine.files = outer;
        reader.record(&run, Trigger::ByHand, &source.location(1));
    });
}
