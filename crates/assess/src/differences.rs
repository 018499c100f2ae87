//! The one list of what differs between the user's files and what ran.
//!
//! A file is compared twice: with its copy among the drills, and in each run with what its program got.

use crate::assessment::{Difference, FileLines};
use crate::plan::Owner;
use crate::variant::Variant;
use crate::words::listed;
use std::collections::BTreeSet;
use vaultquake_core::accept_file::AcceptedFinding;
use vaultquake_inspect::intake::{Code, Configuration, Finding, Harm, Source, SourceLocation};
use vaultquake_model::{FileDifference, counted};
use vaultquake_report::file_with_lines;

const FILES_NAMED_MAX: usize = 3;

/// The differences that can change a result come first.
pub fn list(variant: &Variant, accepted: &[AcceptedFinding]) -> Vec<Difference> {
    let of_copies = variant.plan.given.iter().flat_map(|file| file.edited.differences(&file.edited.text));
    let of_runs = variant.differences.lock().unwrap().clone();
    let of_stand_ins = variant
        .plan
        .assumptions
        .iter()
        .map(|done| FileDifference::minor(done, "whether that holds in production"));
    let reported =
        of_runs.into_iter().chain(of_copies).chain(variant.plan.differences.clone()).chain(of_stand_ins);
    let mut all: Vec<_> =
        reported.filter_map(|found| placed(found, variant)).chain(not_run(variant)).collect();
    all.iter_mut().for_each(|difference| difference.accept(accepted));
    all.sort_by_key(|entry| {
        (!entry.can_change_result, entry.locations.iter().any(|location| !location.lines.is_empty()))
    });
    merged(all)
}

/// Gives it its place in the user's file. `None` if it is not about this variant's own lines.
fn placed(found: FileDifference, variant: &Variant) -> Option<Difference> {
    let Some(path) = found.file.clone() else { return Some(Difference::new(found)) };
    let given = variant.plan.given_file(&path);
    let has_defaults = variant.deployment.facts.configuration.value() == Some(&Configuration::Defaults);
    match given {
        Some(file) if file.owner == Owner::NextServer => None,
        Some(file) if has_defaults && file.owner == Owner::Server => {
            if found.lines.is_empty() {
                Some(Difference { can_change_result: false, ..Difference::new(found) })
            } else {
                None
            }
        }
        Some(file) => {
            let lines: Vec<_> = found.lines.iter().map(|line| file.source.location(*line)).collect();
            Some(Difference::new(found).at([whole(&file.source)]).at(lines))
        }
        None if variant.plan.differences.contains(&found) => {
            let index = FileLines { file: path, lines: found.lines.iter().copied().collect() };
            Some(Difference { locations: vec![index], ..Difference::new(found) })
        }
        None => {
            if found.lines.is_empty() {
                Some(Difference::new(found))
            } else {
                None
            }
        }
    }
}

fn whole(source: &Source) -> SourceLocation {
    SourceLocation { file: source.file.clone(), line: 0 }
}

/// The files of programs that no drill has.
fn not_run(Variant { deployment, plan, .. }: &Variant) -> Option<Difference> {
    let is_given = |source: &Source| {
        plan.given
            .iter()
            .any(|file| file.source.location(1) == source.location(1) || file.source.text == source.text)
    };
    let servers = deployment.server.configurations.iter().flatten();
    let balancer = deployment.balancer.iter().map(|balancer| &balancer.source);
    let clients = deployment
        .clients
        .iter()
        .filter(|client| !plan.clients.contains(&client.id))
        .map(|client| &client.source);
    let mut sources: Vec<_> = servers.chain(balancer).chain(clients).collect();
    if !plan.has_rules {
        sources.extend(deployment.rules.iter().flat_map(|rules| &rules.sources));
    }
    let missing = sources.into_iter().filter(|source| !is_given(source));
    let found = FileDifference::decisive("A file of a program reached no drill.", "all that it configures");
    Some(Difference::new(found).at(missing.map(whole))).filter(|difference| !difference.locations.is_empty())
}

/// Joins the entries that say the same of several files, and those that leave the same untested in one file.
fn merged(all: Vec<Difference>) -> Vec<Difference> {
    let same_files = |one: &Difference, other: &Difference| {
        one.locations
            .iter()
            .map(|location| &location.file)
            .eq(other.locations.iter().map(|location| &location.file))
    };
    merged_by(merged_by(all, |one, other| one.done == other.done), same_files)
}

pub fn merged_by(all: Vec<Difference>, is_alike: fn(&Difference, &Difference) -> bool) -> Vec<Difference> {
    let kind = |entry: &Difference| (entry.untested.clone(), entry.can_change_result, entry.accepted.clone());
    let mut merged: Vec<Difference> = Vec::new();
    for next in all {
        let Some(known) =
            merged.iter_mut().find(|known| kind(known) == kind(&next) && is_alike(known, &next))
        else {
            merged.push(next);
            continue;
        };
        for sentence in next.done.split_inclusive(". ").map(str::trim_end) {
            if !known.done.contains(sentence) {
                known.done += &format!(" {sentence}");
            }
        }
        next.locations.into_iter().for_each(|location| known.add(location));
    }
    merged
}

/// One entry for all that keep the verdict undecided, because the list has the details.
pub fn uncertainty_of(differences: &[Difference]) -> Option<String> {
    let mut open = differences.iter().filter(|difference| difference.is_open());
    let first = open.next()?.with_way_out();
    Some(match open.count() as u64 {
        0 => first,
        more => format!("{first} The same holds for {} in the list.", counted(more, "other difference")),
    })
}

impl Difference {
    pub fn new(FileDifference { done, untested, can_change_result, .. }: FileDifference) -> Self {
        Self {
            code: Code::DrillDiffers,
            locations: Vec::new(),
            done,
            untested,
            can_change_result,
            accepted: None,
        }
    }

    /// Line 0 stands for no line in particular.
    pub fn at(mut self, locations: impl IntoIterator<Item = SourceLocation>) -> Self {
        for SourceLocation { file, line } in locations {
            self.add(FileLines {
                file,
                lines: (line > 0).then_some(line).into_iter().collect::<BTreeSet<_>>(),
            });
        }
        self
    }

    fn add(&mut self, location: FileLines) {
        match self.locations.iter_mut().find(|known| known.file == location.file) {
            Some(known) => known.lines.extend(location.lines),
            None => self.locations.push(location),
        }
    }

    /// An entry's `match` can name a file, or words of what was done.
    pub fn accept(&mut self, entries: &[AcceptedFinding]) {
        let finding =
            Finding::of_harm(self.code, Harm::Unnoticed, format!("{}: {}", self.location(), self.done));
        let entry = entries.iter().find(|entry| self.can_change_result && entry.covers(&finding));
        self.accepted = entry.map(|entry| entry.reason.clone());
    }

    /// Whether it keeps the verdict undecided.
    pub fn is_open(&self) -> bool {
        self.can_change_result && self.accepted.is_none()
    }

    /// Empty if it concerns the surroundings of all files.
    pub fn location(&self) -> String {
        let (named, rest) = self.locations.split_at(self.locations.len().min(FILES_NAMED_MAX));
        let named = named.iter().map(|location| {
            file_with_lines(&location.file, &location.lines.clone().into_iter().collect::<Vec<_>>())
        });
        listed(named.chain((!rest.is_empty()).then(|| counted(rest.len() as u64, "other file"))), "and")
    }

    pub fn with_way_out(&self) -> String {
        let location = self.location();
        let Self { done, untested, code, .. } = self;
        format!(
            "{location}{}{done} Not tested: {untested}. If you have checked that, give --accept an entry with \
             `code: {}`.",
            if location.is_empty() { "" } else { ": " },
            code.name()
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::equipment::Equipment;
    use crate::testing::{HAPROXY, RAFT, SOUND, accepting, equipped, variant, variant_on};

    #[test]
    fn a_difference_has_the_users_place_and_is_a_doubt_until_it_is_accepted() {
        let variant = variant(&SOUND);
        let sound = list(&variant, &[]);
        assert!(
            sound[0].location().ends_with("/seal.hcl:3") && uncertainty_of(&sound).is_none(),
            "{sound:?}"
        );

        let assumed = FileDifference::decisive("A name was assumed.", "the name");
        let files = variant.plan.given.iter().map(|file| format!("/drills/{}", file.name));
        variant.differences.lock().unwrap().extend(files.map(|file| assumed.clone().in_file(file)));
        assert_eq!(list(&variant, &[]).len(), sound.len() + 1);
        let uncertainty_with = |entry| uncertainty_of(&list(&variant, &accepting(entry)));
        assert!(
            uncertainty_with("code: drill-differs, match: seal.hcl").unwrap().contains("vault.hcl: A name")
        );
        assert_eq!(uncertainty_with("code: drill-differs, match: A name"), None);
    }

    #[test]
    fn a_file_that_reached_no_drill_is_listed() {
        let variant = variant_on(Equipment { has_haproxy: false, ..equipped() }, &[RAFT, HAPROXY]);
        assert!(
            uncertainty_of(&list(&variant, &[]))
                .unwrap()
                .contains("haproxy.cfg: A file of a program reached no")
        );
    }
}
