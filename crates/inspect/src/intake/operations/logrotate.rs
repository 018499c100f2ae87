//! Reads the files of logrotate, and works out what a rotation does to the audit file and to the server.

use super::orders::{self, OrderOutcome};
use super::reader::Reader;
use crate::intake::address::names_the_server;
use crate::intake::server::Node;
use crate::intake::shell::{UNKNOWN, file_name, has_gap, split, stem};
use crate::intake::upkeep::{RotationStanza, UnitControl};
use crate::intake::{Deployment, FileRole, Rotation, RotationEffect, Source};
use crate::rules::details::{AuditRotation, Observation, Property};
use vaultquake_model::{LogRotation, fits_glob};

const SCRIPTS_BEFORE: [&str; 3] = ["firstaction", "prerotate", "preremove"];
const SCRIPTS_AFTER: [&str; 2] = ["postrotate", "lastaction"];
const PER_MONTH: [(&str, f64); 5] =
    [("hourly", 720.0), ("daily", 30.0), ("weekly", 4.3), ("monthly", 1.0), ("yearly", 0.08)];
/// The options that are followed or change nothing for the server. Each may begin with `no`.
const OPTIONS: &str = "addextension compress compresscmd compressext compressoptions copytruncate create \
                       createolddir daily dateext dateformat datehourago dateyesterday delaycompress \
                       extension hourly ifempty include mail mailfirst maillast maxage maxsize minage \
                       minsize missingok monthly notifempty olddir rotate sharedscripts shred \
                       shredcycles size start su uncompresscmd weekly yearly";

pub(super) fn read(source: &Source, reader: &mut Reader) {
    let stanzas = parse(source, reader);
    reader.operations.upkeep.stanzas.extend(stanzas.into_iter().flatten());
}

fn is_option(word: &str) -> bool {
    OPTIONS.split(' ').any(|name| word == name || word.strip_prefix("no") == Some(name))
}

/// A comment after an argument is a part of it.
fn is_refused(line: &str) -> bool {
    let words: Vec<_> = line.split([' ', '\t', '=']).filter(|word| !word.is_empty()).collect();
    let is_number = |arguments: &[&str], units: &[char]| matches!(arguments, [only] if only.trim_end_matches(units).parse::<i64>().is_ok());
    match &words[..] {
        _ if has_gap(line) => false,
        ["rotate" | "maxage" | "minage" | "start" | "shredcycles", arguments @ ..] => {
            !is_number(arguments, &[])
        }
        ["size" | "minsize" | "maxsize", arguments @ ..] => !is_number(arguments, &['k', 'K', 'M', 'G']),
        ["create" | "createolddir" | "su", arguments @ ..] => arguments.len() > 3 || line.contains('#'),
        _ => false,
    }
}

/// `None` if the text is no whole file of logrotate.
fn parse(source: &Source, reader: &Reader) -> Option<Vec<RotationStanza>> {
    let lines = (1..).zip(source.text.lines().map(str::trim));
    let mut lines = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
    let words = |line: &str| split(&line.replace('=', " "));
    let mut stanzas = Vec::new();
    let mut global = Vec::new();
    let mut patterns = Vec::new();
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
            uncertainty: reader.uncertainty,
            refused: None,
            location: source.location(number),
        };
        loop {
            let orders = match lines.next()? {
                (_, "}") => break,
                (_, line) if SCRIPTS_BEFORE.contains(&line) => &mut stanza.before,
                (number, line) if SCRIPTS_AFTER.contains(&line) => {
                    stanza.location = source.location(number + 1);
                    &mut stanza.after
                }
                (number, line) => {
                    match words(line) {
                        _ if is_refused(line) => stanza.refused = Some(source.location(number)),
                        words if is_option(words.first()?) => stanza.options.push(words),
                        _ => stanza.uncertainty = Some("one of its options is not understood"),
                    }
                    continue;
                }
            };
            let script = lines.by_ref().map(|(_, line)| line).take_while(|line| *line != "endscript");
            let script = Source::implied(&stanza.location, script.collect::<Vec<_>>().join("\n"));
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
        if last[0] == name { Some(&last[1..]) } else { None }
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
                names_the_server(pattern) || has_gap(pattern) && names_the_server(stem(&self.location.file));
            if !is_near || file_name(pattern).contains("audit") { Some(is_near) } else { None }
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

    fn effect(&self, outcome: OrderOutcome) -> RotationEffect {
        RotationEffect::Other(match outcome {
            OrderOutcome::StaysDown => LogRotation::Stop,
            OrderOutcome::Restarts => return RotationEffect::Restarts,
            _ if self.has("copytruncate") => LogRotation::CopyTruncate,
            OrderOutcome::Reloads => return RotationEffect::Reopens,
            _ if self.removes_open_file() => LogRotation::Compress,
            _ => LogRotation::Rename,
        })
    }

    fn per_month(&self) -> Option<f64> {
        let mut names = self.options.iter().rev().map(|words| &words[0]).take_while(|name| *name != "size");
        names.find_map(|name| Some(PER_MONTH.iter().find(|(period, _)| period == name)?.1))
    }
}

pub(super) fn complete(deployment: &mut Deployment, node: &Node) {
    let upkeep = deployment.operations.upkeep.clone();
    let declared = node
        .stanzas("audit")
        .into_iter()
        .filter_map(|device| device.body.get("options")?.get("file_path")?.text());
    let mut audit_files: Vec<_> = declared.chain(upkeep.audit_files).collect();
    let may_have_file = deployment
        .facts
        .audit
        .known()
        .is_none_or(|all| all.iter().any(|device| device.value.name() == "file"));
    if audit_files.is_empty() && may_have_file {
        audit_files.push(UNKNOWN.to_owned());
    }
    let outcomes: Vec<_> = upkeep
        .stanzas
        .iter()
        .map(|stanza| {
            orders::outcome(&stanza.before, deployment, node)
                .filter(|before| *before == OrderOutcome::Nothing)?;
            orders::outcome(&stanza.after, deployment, node)
        })
        .collect();
    let mut rotations = Vec::new();
    for (stanza, &outcome) in upkeep.stanzas.iter().zip(&outcomes) {
        let covers = stanza.covers(&audit_files);
        let is_of_audit = covers != Some(false);
        let may_end_server = match outcome {
            None => stanza.patterns.iter().any(|pattern| names_the_server(pattern)),
            Some(outcome) => matches!(outcome, OrderOutcome::Restarts | OrderOutcome::StaysDown),
        };
        if !is_of_audit && !may_end_server {
            continue;
        }
        if stanza.uncertainty.is_none()
            && let Some(refused) = &stanza.refused
        {
            let observation = Observation::new(Property::RefusedRotation, refused);
            let guess = if covers.is_none() || audit_files == [UNKNOWN] {
                Some("this stanza is that of the audit file")
            } else {
                None
            };
            if is_of_audit {
                deployment.operations.details.observations.push(observation.made_uncertain(guess));
            }
            deployment.take(&refused.file, FileRole::LogRotation);
            continue;
        }
        let effect = outcome.map(|outcome| stanza.effect(outcome));
        let uncertainty = stanza.uncertainty.or(match effect {
            None => Some("the files do not show what its script does to the server"),
            Some(RotationEffect::Other(_)) if covers.is_none() && !may_end_server => {
                Some("no file shows whether it is that of the audit file")
            }
            Some(RotationEffect::Other(LogRotation::Rename | LogRotation::Compress)) => {
                if outcomes.contains(&Some(OrderOutcome::Reloads)) {
                    Some("only the rotation of another file signals the server")
                } else {
                    None
                }
            }
            Some(RotationEffect::Other(_)) => None,
            Some(_) => {
                if is_of_audit && !stanza.suits_user(upkeep.units.first()) {
                    Some("`create` gives the new file to another user, so the server may fail to open it")
                } else {
                    None
                }
            }
        });
        let location = stanza.location.clone();
        if let Some(uncertainty) = uncertainty {
            let reason = format!(
                "no drill follows the log rotation in line {}, because {uncertainty}; try it on one \
                 standby, and list this file under `reviewed`",
                location.line
            );
            deployment.leave(&location.file, &reason);
        } else if let Some(effect) = effect {
            deployment.take(&location.file, FileRole::LogRotation);
            let lacks_reload = outcome == Some(OrderOutcome::CannotReload);
            rotations.push((Rotation { effect, per_month: stanza.per_month(), location }, lacks_reload));
        }
    }
    rotations.sort_by_key(|(rotation, _)| std::cmp::Reverse(rotation.effect));
    let drilled = rotations.first().map(|(rotation, _)| rotation.clone());
    for (Rotation { effect, location, .. }, lacks_reload) in rotations {
        let is_drilled = drilled.as_ref().is_some_and(|drilled| drilled.effect == effect);
        deployment.operations.details.rotations.push(AuditRotation {
            effect,
            lacks_reload,
            is_drilled,
            location,
        });
    }
    if drilled.is_some() && upkeep.units.is_empty() {
        let assumed = "The server's unit is not among your files. Its reload is taken to send SIGHUP.";
        deployment.assumptions.push(assumed.to_owned());
    }
    deployment.operations.upkeep.rotation = drilled;
}
