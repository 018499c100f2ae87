//! Reads the files of logrotate, and works out what a rotation does to the audit file and to the server.

use super::orders::{self, Outcome};
use super::reader::Reader;
use crate::address::names_the_server;
use crate::server::Node;
use crate::shell::{UNKNOWN, file_name, has_gap, split, stem};
use crate::upkeep::{RotationStanza, UnitControl};
use crate::{Code, Deployment, Event, FileRole, Finding, Harm, Rotation, RotationEffect, Source, Unsealer};
use vaultquake_model::{LogRotation, fits_glob};

const SCRIPTS_BEFORE: [&str; 3] = ["firstaction", "prerotate", "preremove"];
const SCRIPTS_AFTER: [&str; 2] = ["postrotate", "lastaction"];
const PER_MONTH: [(&str, f64); 5] =
    [("hourly", 720.0), ("daily", 30.0), ("weekly", 4.3), ("monthly", 1.0), ("yearly", 0.08)];
/// Those that are followed or change nothing for the server. Each may begin with `no`.
const OPTIONS: &str = "addextension compress compresscmd compressext compressoptions copytruncate create \
                       createolddir daily dateext dateformat datehourago dateyesterday delaycompress \
                       extension hourly ifempty include mail mailfirst maillast maxage maxsize minage \
                       minsize missingok monthly notifempty olddir rotate sharedscripts shred \
                       shredcycles size start su uncompresscmd weekly yearly";
const REOPEN: &str = "Let logrotate rename the file, with `delaycompress` and without `copytruncate`, and \
                      send the server only SIGHUP in `postrotate`.";

pub(super) fn read(source: &Source, reader: &mut Reader) {
    let stanzas = parse(source, reader);
    reader.operations.upkeep.stanzas.extend(stanzas.into_iter().flatten());
}

fn is_option(word: &str) -> bool {
    OPTIONS.split(' ').any(|name| word == name || word.strip_prefix("no") == Some(name))
}

/// `None` if the text is no whole file of logrotate.
fn parse(source: &Source, reader: &Reader) -> Option<Vec<RotationStanza>> {
    let lines = (1..).zip(source.text.trim_start_matches('\u{feff}').lines().map(str::trim));
    let mut lines = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
    let words = |line: &str| split(&line.replace('=', " "));
    let (mut stanzas, mut global, mut patterns) = (Vec::new(), Vec::new(), Vec::new());
    while let Some((number, line)) = lines.next() {
        if !line.starts_with(['/', '"', '\'', '$', '{']) {
            global.push(Some(words(line)).filter(|words| words.first().is_some_and(|name| is_option(name)))?);
            continue;
        }
        patterns.extend(split(line.trim_end_matches('{')));
        if !line.ends_with('{') {
            continue;
        }
        let mut stanza = RotationStanza {
            patterns: Some(std::mem::take(&mut patterns)).filter(|patterns| !patterns.is_empty())?,
            options: global.clone(),
            before: Vec::new(),
            after: Vec::new(),
            doubt: reader.doubt,
            place: source.place(number),
        };
        loop {
            let orders = match lines.next()? {
                (_, "}") => break,
                (_, line) if SCRIPTS_BEFORE.contains(&line) => &mut stanza.before,
                (number, line) if SCRIPTS_AFTER.contains(&line) => {
                    stanza.place = source.place(number + 1);
                    &mut stanza.after
                }
                (_, line) => {
                    match words(line) {
                        words if is_option(words.first()?) => stanza.options.push(words),
                        _ => stanza.doubt = Some("one of its options is not understood"),
                    }
                    continue;
                }
            };
            let script = lines.by_ref().map(|(_, line)| line).take_while(|line| *line != "endscript");
            let script = Source::implied(&stanza.place, Vec::from_iter(script).join("\n"));
            orders.extend(orders::of_script(&script, &reader.machine));
        }
        stanzas.push(stanza);
    }
    Some(stanzas)
}

impl RotationStanza {
    /// The arguments of an option, unless a later one turns it off.
    fn option(&self, name: &str) -> Option<&[String]> {
        let is_about_it =
            |word: &str| ["", "no", "not"].iter().any(|start| word.strip_prefix(start) == Some(name));
        let last = self.options.iter().rfind(|words| is_about_it(&words[0]))?;
        (last[0] == name).then(|| &last[1..])
    }

    fn has(&self, name: &str) -> bool {
        self.option(name).is_some()
    }

    /// `None` if only its folder suggests it. Where a path is not known, the name `audit` tells.
    fn covers(&self, audit_files: &[String]) -> Option<bool> {
        let of_pair = |pattern: &String, file: &String| {
            if !has_gap(pattern) && !has_gap(file) {
                return Some(
                    fits_glob(pattern, file) && pattern.matches('/').count() == file.matches('/').count(),
                );
            }
            let is_near =
                names_the_server(pattern) || has_gap(pattern) && names_the_server(stem(&self.place.file));
            (!is_near || file_name(pattern).contains("audit")).then_some(is_near)
        };
        let pairs = self
            .patterns
            .iter()
            .flat_map(|pattern| audit_files.iter().map(move |file| of_pair(pattern, file)));
        pairs.max_by_key(|covers| (*covers == Some(true), covers.is_none())).unwrap_or(Some(false))
    }

    /// Whether a file that the server keeps open is removed: at once, or by later rotations of its
    /// empty successors.
    fn removes_open_file(&self) -> bool {
        let skips_empty = ["notifempty", "size", "minsize"].iter().any(|name| self.has(name));
        self.has("compress") && !self.has("delaycompress")
            || self.option("rotate").is_some_and(|count| count == ["0"])
            || !skips_empty && !self.has("nocreate")
    }

    /// The server sets the mode of its file, which only the owner may do.
    fn suits_user(&self, unit: Option<&UnitControl>) -> bool {
        let mut names =
            self.option("create").unwrap_or_default().iter().filter(|word| word.parse::<u16>().is_err());
        names.next().is_none_or(|owner| match unit.map(|unit| &*unit.user) {
            Some("root") => true,
            None | Some("") => names_the_server(owner),
            Some(user) => owner == user,
        })
    }

    fn effect(&self, outcome: Outcome) -> RotationEffect {
        RotationEffect::Other(match outcome {
            Outcome::StaysDown => LogRotation::Stop,
            Outcome::Restarts => return RotationEffect::Restarts,
            _ if self.has("copytruncate") => LogRotation::CopyTruncate,
            Outcome::Reloads => return RotationEffect::Reopens,
            _ if self.removes_open_file() => LogRotation::Compress,
            _ => LogRotation::Rename,
        })
    }

    fn per_month(&self) -> Option<f64> {
        let mut names = self.options.iter().rev().map(|words| &words[0]).take_while(|name| *name != "size");
        names.find_map(|name| Some(PER_MONTH.iter().find(|(own, _)| own == name)?.1))
    }
}

pub(super) fn complete(deployment: &mut Deployment, node: &Node) {
    let upkeep = deployment.operations.upkeep.clone();
    let declared = node
        .stanzas("audit")
        .into_iter()
        .filter_map(|device| device.body.get("options")?.get("file_path")?.text());
    let mut audit_files = Vec::from_iter(declared.chain(upkeep.audit_files));
    let may_have_file = deployment
        .facts
        .audit
        .known()
        .is_none_or(|all| all.iter().any(|device| device.value.name() == "file"));
    audit_files.extend((audit_files.is_empty() && may_have_file).then(|| UNKNOWN.to_owned()));
    let outcomes = Vec::from_iter(upkeep.stanzas.iter().map(|stanza| {
        orders::outcome(&stanza.before, deployment, node).filter(|before| *before == Outcome::Nothing)?;
        orders::outcome(&stanza.after, deployment, node)
    }));
    let mut rotations = Vec::new();
    for (stanza, &outcome) in upkeep.stanzas.iter().zip(&outcomes) {
        let covers = stanza.covers(&audit_files);
        let is_of_audit = covers != Some(false);
        let may_end_server = match outcome {
            None => stanza.patterns.iter().any(|pattern| names_the_server(pattern)),
            Some(outcome) => matches!(outcome, Outcome::Restarts | Outcome::StaysDown),
        };
        if !is_of_audit && !may_end_server {
            continue;
        }
        let effect = outcome.map(|outcome| stanza.effect(outcome));
        let doubt = stanza.doubt.or(match effect {
            None => Some("the files do not show what its script does to the server"),
            Some(RotationEffect::Other(_)) if covers.is_none() && !may_end_server => {
                Some("no file shows whether it is that of the audit file")
            }
            Some(RotationEffect::Other(LogRotation::Rename | LogRotation::Compress)) => outcomes
                .contains(&Some(Outcome::Reloads))
                .then_some("only the rotation of another file signals the server"),
            Some(RotationEffect::Other(_)) => None,
            Some(_) => (is_of_audit && !stanza.suits_user(upkeep.units.first()))
                .then_some("`create` gives the new file to another user, so the server may fail to open it"),
        });
        let place = stanza.place.clone();
        if let Some(doubt) = doubt {
            let why = format!(
                "no drill follows the log rotation in line {}, because {doubt}; try it on one \
                 standby, and list this file under `reviewed`",
                place.line
            );
            deployment.leave(&place.file, &why);
        } else if let Some(effect) = effect {
            deployment.take(&place.file, FileRole::LogRotation);
            let found = finding(effect, outcome == Some(Outcome::CannotReload), deployment);
            rotations.push((Rotation { effect, per_month: stanza.per_month(), place }, found));
        }
    }
    rotations.sort_by_key(|(rotation, _)| std::cmp::Reverse(rotation.effect));
    let drilled = rotations.first().map(|(rotation, _)| rotation.clone());
    for (rotation, found) in rotations {
        let shown_by =
            drilled.as_ref().filter(|own| own.effect == rotation.effect).map(|_| Event::LogRotated);
        deployment.findings.extend(found.map(|found| Finding { shown_by, ..found.at([rotation.place]) }));
    }
    if drilled.is_some() && upkeep.units.is_empty() {
        let assumed = "The server's unit is not among your files. Its reload is taken to send SIGHUP.";
        deployment.assumptions.push(assumed.to_owned());
    }
    deployment.operations.upkeep.rotation = drilled;
}

fn finding(effect: RotationEffect, lacks_reload: bool, deployment: &Deployment) -> Option<Finding> {
    let cause = if lacks_reload { "The unit has no `ExecReload`" } else { "Nothing sends SIGHUP" };
    let unopened = |end| {
        format!("{cause}, so after a log rotation the server keeps writing to its old audit file, {end}.")
    };
    let (code, harm, what) = match effect {
        RotationEffect::Reopens => return None,
        RotationEffect::Restarts if deployment.facts.unseal.known() == Some(&Unsealer::People) => (
            Code::RotationStopsServer,
            Harm::NeedsPerson,
            "Each log rotation restarts the servers, which stay sealed until people unseal them.".to_owned(),
        ),
        RotationEffect::Restarts => {
            (Code::RotationStopsServer, Harm::Outage, "Each log rotation restarts the servers.".to_owned())
        }
        RotationEffect::Other(LogRotation::Stop) => (
            Code::RotationStopsServer,
            Harm::NeedsPerson,
            "The log rotation stops every server, and systemd does not restart one after such a clean exit."
                .to_owned(),
        ),
        RotationEffect::Other(LogRotation::CopyTruncate) => (
            Code::RotationLosesEntries,
            Harm::LessReserve,
            "`copytruncate` loses the audit entries that are written between the copy and the truncation."
                .to_owned(),
        ),
        RotationEffect::Other(LogRotation::Compress) => (
            Code::AuditNotReopened,
            Harm::LosesData,
            unopened("and its entries are lost once logrotate removes that"),
        ),
        RotationEffect::Other(LogRotation::Rename) => {
            (Code::AuditNotReopened, Harm::LessReserve, unopened("which is never rotated again"))
        }
    };
    let is_of_unit = lacks_reload && code == Code::AuditNotReopened;
    let advice = if is_of_unit { "Add `ExecReload=/bin/kill -HUP $MAINPID` to the unit." } else { REOPEN };
    Some(Finding::of_harm(code, harm, what).advising(advice))
}
