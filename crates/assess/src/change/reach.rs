//! The parts of a change that no drill has tested.
//!
//! * **A line of a program's file** has reached the drills, unless what changed in it was replaced or left
//!   out.
//! * **Any other line** has reached them if undoing it alone gives other drills. So no reader has to say what
//!   it used.
//! * **A line needs no drill** if it only describes, or if all that it says is a fact, which is compared as
//!   such.

use super::facts;
use super::lines::{ChangedLine, ConfigLine, changed, significant};
use crate::assessment::Difference;
use crate::differences;
use crate::plan::{DrillSetting, GivenFile, Owner, Plan};
use crate::variant::Variant;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use vaultquake_core::accept_file::AcceptedFinding;
use vaultquake_input::client_path::is_in;
use vaultquake_inspect::intake::{Code, Deployment, Edit, FileRole, SourceLocation, TakenFile};
use vaultquake_model::FileDifference;

/// Each reads all files again. Further lines count as not tested.
const TRIALS_MAX: usize = 100;

/// Each pair has the old side first.
pub struct Reach<'r> {
    pub variants: [&'r Variant; 2],
    /// The paths from which the variants were read.
    pub paths: [&'r [PathBuf]; 2],
    pub setting: &'r DrillSetting,
    pub accepted: &'r [AcceptedFinding],
}

impl Reach<'_> {
    /// `both_ran` tells whether the old files had drills too.
    pub fn untested(&self, both_ran: bool) -> Vec<Difference> {
        let [old, new] = self.variants.map(|variant| &variant.deployment);
        let mut touched = BTreeSet::new();
        let replaced = self.in_files_of_programs(&mut touched).into_iter();
        let only_read = self.in_other_files(&touched).into_iter();
        let lines = (replaced.map(|location| {
            (location, "What changed here was made up, replaced or left out in the drills.".into())
        }))
        .chain(only_read.map(|location| (location, "What changed here reached no drill.".into())))
        .chain(facts::not_compared(old, new));
        let entries = lines.map(|(location, done): (SourceLocation, String)| {
            let found = Difference::new(FileDifference::decisive(done, "its effect"));
            let mut entry = Difference { code: Code::UntestedChange, ..found.at([location]) };
            entry.accept(self.accepted);
            entry
        });
        let mut untested = differences::merged_by(entries.collect(), |one, other| {
            (&one.done, &one.locations[0].file) == (&other.done, &other.locations[0].file)
        });
        if both_ran {
            untested.extend(self.uneven_differences(&touched));
        }
        untested
    }

    /// The differences that can change a result, and that only one side has or that concern a changed file as
    /// a whole.
    fn uneven_differences(&self, touched: &BTreeSet<SourceLocation>) -> Vec<Difference> {
        let [old, new] = self.variants.map(|variant| differences::list(variant, self.accepted));
        let lacks = |list: &[Difference], difference: &Difference| {
            list.iter().all(|other| other.done != difference.done)
        };
        let is_touched = |difference: &Difference| {
            difference
                .locations
                .iter()
                .any(|at| at.lines.is_empty() && touched.iter().any(|line| line.file == at.file))
        };
        let of_new = new.iter().filter(|difference| lacks(&old, difference) || is_touched(difference));
        let uneven = of_new.chain(old.iter().filter(|difference| lacks(&new, difference)));
        uneven.filter(|difference| difference.can_change_result).cloned().collect()
    }

    /// Adds every changed line to `touched`.
    fn in_files_of_programs(&self, touched: &mut BTreeSet<SourceLocation>) -> Vec<SourceLocation> {
        let all = self
            .variants
            .iter()
            .flat_map(|variant| &variant.plan.given)
            .filter(|file| file.owner != Owner::NextServer);
        let mut found = Vec::new();
        for name in all.map(|file| Path::new(&file.name)).collect::<BTreeSet<_>>() {
            let files = self.variants.map(|variant| variant.plan.given_file(name));
            let texts = files.map(|file| file.map(|file| file.edited.without_comments()).unwrap_or_default());
            let [old, new] = texts.map(|text| significant(name, &text));
            for pair in changed(&old, &new) {
                let sides = [0, 1].map(|side| files[side].zip(pair[side].as_ref()));
                let locations = sides.iter().flatten().map(|(file, line)| file.source.location(line.number));
                touched.extend(locations.clone());
                let [before, after] = [0, 1].map(|side| {
                    sides[side]
                        .map(|(file, line)| withheld(line, file, self.variants[side]))
                        .unwrap_or_default()
                });
                let is_of_server = files.iter().flatten().any(|file| file.owner == Owner::Server);
                if (before != after || !is_of_server && moves_a_path(&pair, &old)) && !needs_no_drill(&pair) {
                    found.extend(locations.rev().take(1));
                }
            }
        }
        found
    }

    /// `judged` are the changed lines that belong to the file of a program.
    fn in_other_files(&self, judged: &BTreeSet<SourceLocation>) -> Vec<SourceLocation> {
        let deployments = self.variants.map(|variant| &variant.deployment);
        let plans = deployments.map(|deployment| Plan::new(deployment, self.setting));
        let mut trials = 0..if plans[0].has_same_files(&plans[1]) { 0 } else { TRIALS_MAX };
        let mut found = Vec::new();
        for files in paired_files(deployments) {
            let [old, new] =
                [0, 1].map(|side| files[side].map(|file| read(file, &plans[side])).unwrap_or_default());
            for pair in changed(&old, &without_further_alerts(new, &old)) {
                let locations = [0, 1].map(|side| {
                    Some(SourceLocation { file: files[side]?.to_owned(), line: pair[side].as_ref()?.number })
                });
                let side = usize::from(locations[1].is_some());
                let Some(location) = locations[side].clone() else { continue };
                let inserted: Vec<_> = pair[1 - side].iter().map(|line| line.text.clone()).collect();
                let undoing = Edit { file: location.file.clone(), line: location.line, removed: 1, inserted };
                let is_settled = judged.contains(&location)
                    || needs_no_drill(&pair)
                    || facts::only_schedules_backup(&pair, &location, deployments[side])
                    || !is_uncertain(&location, &plans[side])
                        && (is_timeout_of_unit(&pair, &location, deployments[side])
                            || trials.next().is_some() && self.changes_drills(side, undoing, &plans[side]));
                if !is_settled {
                    found.push(location);
                }
            }
        }
        found
    }

    fn changes_drills(&self, side: usize, edit: Edit, plan: &Plan) -> bool {
        let deployment = &self.variants[side].deployment;
        crate::inputs::read(self.paths[side], Some(&deployment.name), &[edit]).is_ok_and(|(mut edited, _)| {
            // `--server` may have overruled them.
            edited.facts.product = deployment.facts.product.clone();
            edited.facts.version = deployment.facts.version.clone();
            !Plan::new(&edited, self.setting).has_same_files(plan)
        })
    }
}

/// The sandbox creates the files and secrets that a line names, so no drill shows whether another one exists.
fn moves_a_path(pair: &ChangedLine, old: &[ConfigLine]) -> bool {
    fn paths(line: &ConfigLine) -> impl Iterator<Item = &str> {
        let words = line.text.split(|c: char| c.is_whitespace() || "\"'\\=;".contains(c));
        words.filter(|word| word.contains('/') && !word.starts_with("/v1/") && !word.contains("://"))
    }
    let [Some(before), Some(after)] = pair else { return false };
    paths(before).next().is_some()
        && paths(after).any(|path| old.iter().flat_map(paths).all(|known| known != path))
}

/// Whether the drills follow this line only in part.
fn is_uncertain(location: &SourceLocation, plan: &Plan) -> bool {
    plan.differences.iter().any(|found| {
        found.can_change_result
            && found.file.as_ref() == Some(&location.file)
            && found.lines.contains(&location.line)
    })
}

/// The reader of the unit doubts one that is short enough to matter.
fn is_timeout_of_unit(pair: &ChangedLine, location: &SourceLocation, deployment: &Deployment) -> bool {
    deployment.files.contains(&TakenFile { path: location.file.clone(), taken_for: FileRole::ServerUnit })
        && pair.iter().flatten().all(|line| is_in("timeoutsec timeoutstartsec timeoutstopsec", &line.key()))
}

/// The part of a line that its program did not get.
fn withheld(line: &ConfigLine, file: &GivenFile, variant: &Variant) -> String {
    let is_left_out = variant.differences.lock().unwrap().iter().any(|found| {
        found.lines.contains(&line.number)
            && found.file.as_ref().is_some_and(|path| path.ends_with(&file.name))
    });
    if is_left_out {
        return line.words.join(" ");
    }
    let kept = file.edited.text.lines().nth(line.number - 1).unwrap_or_default();
    let [given, kept] = [line.text.as_str(), kept].map(|text| text.trim().chars().collect::<Vec<_>>());
    let is_same = |(one, other): &(&char, &char)| one == other;
    let start = given.iter().zip(&kept).take_while(is_same).count();
    let end = given[start..].iter().rev().zip(kept[start..].iter().rev()).take_while(is_same).count();
    given[start..given.len() - end].iter().collect()
}

fn needs_no_drill(pair: &ChangedLine) -> bool {
    let adds_label = matches!(pair, [None, Some(line)] if line.parents.iter().chain([&line.key()]).any(|key| key == "external_labels"));
    only_describes(pair) || adds_label || facts::is_more_cautious(pair)
}

/// Whether it is only for people to read, or only chooses how much is logged.
fn only_describes(pair: &ChangedLine) -> bool {
    pair.iter().flatten().all(|line| {
        let keys = [line.parents.clone(), vec![line.key()]].concat();
        let is_level = |word: &str| word.is_empty() || is_in("trace debug info warn error", word);
        keys.iter().any(|key| is_in("description documentation", key))
            || keys.windows(2).any(|path| path == ["rules", "annotations"])
            || line.words.len() <= 2
                && line.words.concat().to_lowercase().rsplit_once([':', '=']).is_some_and(|(name, value)| {
                    name.replace('_', "").ends_with("loglevel") && is_level(value.trim_matches(['"', '\'']))
                })
    })
}

/// A further alert can only page more. It may replace an old one, unless those are all still there.
fn without_further_alerts(mut new: Vec<ConfigLine>, old: &[ConfigLine]) -> Vec<ConfigLine> {
    let begins_alert = |line: &ConfigLine| line.words[0] == "-" && line.key() == "alert";
    if old.iter().all(|line| !begins_alert(line) || new.contains(line)) {
        let mut further_depth = None;
        new.retain(|line| {
            let own = line.parents.len();
            further_depth.take_if(|depth| own < *depth || own == *depth && line.words[0] == "-");
            if begins_alert(line) && !old.contains(line) {
                further_depth = Some(own);
            }
            further_depth.is_none()
        });
    }
    new
}

/// No lines if a program gets the whole file.
fn read(path: &Path, plan: &Plan) -> Vec<ConfigLine> {
    let bytes = std::fs::read(path).unwrap_or_default();
    let text = vaultquake_input::decode(&bytes).unwrap_or_else(|_| String::from_utf8_lossy(&bytes).into());
    let is_whole = |file: &GivenFile| file.source.file == path && file.source.text.lines().eq(text.lines());
    if plan.given.iter().any(is_whole) { Vec::new() } else { significant(path, &text) }
}

/// Two files are versions of one if their paths end most alike, or else if they are of one kind.
fn paired_files(deployments: [&Deployment; 2]) -> Vec<[Option<&Path>; 2]> {
    let [old, new] = deployments.map(deployed_files);
    let mut candidates: Vec<_> = old
        .iter()
        .flat_map(|one| {
            new.iter().map(move |other| {
                let ends = one.path.iter().rev().zip(other.path.iter().rev());
                let likeness =
                    (ends.take_while(|(one, other)| one == other).count(), one.taken_for == other.taken_for);
                (likeness, [Some(one.path.as_path()), Some(other.path.as_path())])
            })
        })
        .collect();
    candidates.retain(|(likeness, _)| *likeness > (0, false));
    candidates.sort_by_key(|(likeness, _)| std::cmp::Reverse(*likeness));
    let mut pairs: Vec<_> = candidates.into_iter().map(|(_, pair)| pair).collect();
    pairs.extend(old.iter().map(|file| [Some(file.path.as_path()), None]));
    pairs.extend(new.iter().map(|file| [None, Some(file.path.as_path())]));
    let mut used = BTreeSet::new();
    pairs.retain(|pair| {
        let members: BTreeSet<_> = [0, 1].into_iter().filter_map(|side| Some((side, pair[side]?))).collect();
        let is_free = used.is_disjoint(&members);
        if is_free {
            used.extend(members);
        }
        is_free
    });
    pairs
}

/// The files without the data, and without the statements about the deployment.
fn deployed_files(deployment: &Deployment) -> Vec<&TakenFile> {
    let data: Vec<_> =
        deployment.snapshots.iter().chain(&deployment.audit_logs).chain(&deployment.keys).collect();
    deployment
        .files
        .iter()
        .filter(|file| file.taken_for != FileRole::Promises && !data.contains(&&file.path))
        .collect()
}
