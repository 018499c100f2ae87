//! The account of a change: sorts what follows from each edit into who breaks, who gains what, and what is
//! undecided.

use super::accepted::{Acceptances, fingerprint};
use super::clients::{client, summary, unused_edits};
use super::findings::{Findings, listed};
use super::redact::Names;
use jiff::{SignedDuration, Timestamp};
use std::cmp::Reverse;
use vaultquake_model::Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::rehearsal::ImpactKind::{
    self, Gained, Inferred, Lost, MayGain, Tried, Undecided, Unused,
};
use vaultquake_model::rehearsal::{
    ChangeReport, ClientFacts, ClientReport, Consequence, Described, Difference, Edit, EditRow, Impact,
    SettingChange, SettingValue,
};
use vaultquake_model::{Accepted, Effect, counted, thousands};

const ENTRIES_MAX: usize = 1_000;
/// The greatest number of settings, parts or logins in one entry of a list.
const ITEMS_MAX: usize = 12;
const VALUE_CHARS_MAX: usize = 400;
const MONTH_DAYS: u64 = 30;
const LOG_AGE_MAX: SignedDuration = SignedDuration::from_hours(7 * 24);

/// What puts an edit into one list.
struct Evidence<'g> {
    kind: ImpactKind,
    differences: Vec<&'g Difference>,
    impacts: Vec<&'g Impact>,
}

/// `open` has the differences that nobody accepted, the most telling first. `taken_at` is the time of the
/// snapshot.
pub(super) fn judge(
    (facts, taken_at): (&ClientFacts, Timestamp),
    open: &[&Difference],
    clients: &mut ClientReport,
    accepted: &mut Acceptances,
    names: &Names,
    found: &mut Findings,
) -> Option<ChangeReport> {
    let change = facts.change.as_ref()?;
    let unused = unused_edits(facts);
    let log_uncertainty = log_uncertainty(facts, change.logged_days, taken_at);
    let unknown = Impact::new(Undecided, "Vaultquake cannot tell whom that concerns");
    let mut of_edit = vec![(Vec::new(), false, false); change.edits.len()];
    open.iter().for_each(|found| found.cause.iter().for_each(|at| of_edit[*at].0.push(*found)));
    for (at, effect) in facts.differences.iter().filter_map(|found| Some((found.cause?, found.effect))) {
        of_edit[at].1 |= effect == Effect::Lost;
        of_edit[at].2 |= effect == Effect::Gained;
    }
    let mut rows = Vec::new();
    for (at, (edit, (mut open, loses, gains))) in change.edits.iter().zip(of_edit).enumerate() {
        let is_unused = unused.contains(&at);
        let is_loss_accepted = loses && open.iter().all(|found| found.effect != Effect::Lost);
        open.retain(|found| !is_unused || found.effect != Effect::Lost);
        let mut impacts: Vec<_> =
            edit.impacts.iter().chain(edit.impacts.is_empty().then_some(&unknown)).collect();
        impacts.retain(|impact| {
            let is_settled = match impact.kind {
                Tried | Inferred => true,
                Unused => !is_unused || is_loss_accepted || log_uncertainty.is_none(),
                Gained | MayGain => impact.is_fallback && gains,
                Lost | Undecided => impact.is_fallback && loses && !is_unused && found.gate.breaks,
            };
            !is_settled && !accepted.may_be_gone(&edit.path, impact.setting.as_deref())
        });
        if impacts.iter().any(|impact| impact.kind == Unused) {
            impacts.extend(&log_uncertainty);
        }
        let mut evidence = Evidence::by_list(&open, &impacts);
        let mut row = row(edit, &evidence, is_unused, names);
        if row.verdict == Pass && (gains || loses && !is_unused) {
            row.outcome = "accepted".to_owned();
            row.reason = "You accepted the responses that differ.".to_owned();
        }
        if (row.verdict != Pass || loses || gains)
            && let Some(reason) = accepted.reason_for_edit(edit)
        {
            row.verdict = Pass;
            row.outcome = "accepted".to_owned();
            row.accepted = Some(if names.are_hidden() { "…" } else { reason }.to_owned());
            evidence.clear();
        }
        let of_impacts = impacts.iter().flat_map(|impact| &impact.clients).map(|(_, times)| *times);
        let times: u64 = of_impacts.chain(open.iter().map(|found| found.times)).sum();
        rows.push((Reverse((row.verdict, times)), row, edit, evidence));
    }
    rows.sort_by_key(|(order, ..)| *order);
    for (_, row, edit, evidence) in rows.iter().filter(|(_, row, ..)| row.verdict != Pass) {
        let path = edit.path.clone() + &fingerprint(edit);
        for of_list in evidence {
            let accepted_by = if names.are_hidden() { &row.path } else { &path };
            found.add_consequence(of_list.kind, of_list.consequence(edit, accepted_by, names));
        }
        found.to_accept.push((Accepted::Change { path }, row.title.clone()));
    }
    let lists = std::mem::take(&mut found.lists);
    for (list, concerned) in [(&lists.breaks, &mut clients.losing), (&lists.gains, &mut clients.gaining)] {
        concerned.extend(list.iter().flat_map(|entry| entry.clients.clone()));
        concerned.sort();
        concerned.dedup();
    }
    let edits: Vec<EditRow> = rows.into_iter().map(|(_, row, ..)| row).collect();
    let account = edits.iter().map(|row| row.verdict).collect();
    Some(ChangeReport { entries: change.entries, account, edits, fail_on: found.gate, lists })
}

/// Why the silence of the logs does not show that something is unused.
fn log_uncertainty(facts: &ClientFacts, days: u64, taken_at: Timestamp) -> Option<Impact> {
    let log = facts.log.clone().unwrap_or_default();
    let ends: Option<Timestamp> = log.last.and_then(|last| last.parse().ok());
    let uncertainty = if days < MONTH_DAYS {
        format!(
            "That counts with {MONTH_DAYS} days of log, and this one covers {}",
            counted(days, "whole day")
        )
    } else if ends.is_none_or(|ends| taken_at.duration_since(ends) > LOG_AGE_MAX) {
        "But the log ends more than a week before the snapshot".to_owned()
    } else if log.damaged_files > 0 || log.damaged_lines > log.requests / 1_000 {
        "But parts of the log could not be read".to_owned()
    } else {
        return None;
    };
    Some(Impact::new(Undecided, uncertainty))
}

impl<'g> Evidence<'g> {
    fn by_list(open: &[&'g Difference], impacts: &[&'g Impact]) -> Vec<Self> {
        let of = |kind, effect, kinds: &[ImpactKind]| Self {
            kind,
            differences: open.iter().copied().filter(|found| Some(found.effect) == effect).collect(),
            impacts: impacts.iter().copied().filter(|impact| kinds.contains(&impact.kind)).collect(),
        };
        let uncertainty =
            if impacts.iter().any(|impact| impact.kind == Undecided) { Undecided } else { MayGain };
        let mut all = vec![
            of(Lost, Some(Effect::Lost), &[Lost]),
            of(Gained, Some(Effect::Gained), &[Gained]),
            of(uncertainty, None, &[Undecided, MayGain, Unused]),
        ];
        all.retain(|evidence| !evidence.differences.is_empty() || !evidence.impacts.is_empty());
        all
    }

    fn list(&self) -> &'static str {
        match self.kind {
            Lost => "breaks",
            Gained => "gains",
            _ => "undecided",
        }
    }

    fn reason(&self, names: &Names) -> String {
        let said = sentences(&self.impacts, names);
        if self.differences.is_empty() {
            return said;
        }
        let verb = if self.kind == Lost { "Lost" } else { "Gained" };
        format!("{verb} by {}. {said}", summary(&self.differences, names)).trim_end().to_owned()
    }

    fn consequence(&self, edit: &Edit, accepted_by: &str, names: &Names) -> Consequence {
        let of_grant = |all: &[Described]| {
            let granted = if matches!(self.kind, Gained | MayGain) { all } else { &[] };
            first_of(granted.iter().map(|one| described(one, names)).collect())
        };
        let own = Described { title: edit.title.clone(), settings: edit.settings.clone() };
        let named = self.impacts.iter().flat_map(|impact| &impact.clients).map(|(name, _)| name);
        let named = named.chain(self.differences.iter().map(|found| &found.client));
        let when = match self.kind {
            Undecided => "Somebody may break. When you know that nobody does",
            _ => "If that is intended",
        };
        Consequence {
            path: Some(names.path(&edit.path)),
            what: format!("{}. {}", described(&own, names), self.reason(names)),
            clients: named.map(|name| client(name, &|name| names.path(name))).collect(),
            parts: of_grant(&edit.parts),
            logins: of_grant(&edit.logins),
            advice: format!("{when}, accept it with `change: {accepted_by}`."),
            ..Consequence::default()
        }
    }
}

fn row(edit: &Edit, evidence: &[Evidence], is_unused: bool, names: &Names) -> EditRow {
    let all: Vec<_> = edit.impacts.iter().filter(|impact| !is_unused || impact.kind != Tried).collect();
    let has = |kinds: &[ImpactKind]| all.iter().any(|impact| kinds.contains(&impact.kind));
    let passed = |outcome: &str| (Pass, outcome.to_owned(), sentences(&all, names));
    let (verdict, outcome, reason) = match evidence.first() {
        Some(first) => (
            if matches!(first.kind, Lost | Gained) { Fail } else { Inconclusive },
            evidence.iter().map(Evidence::list).collect::<Vec<_>>().join(", "),
            evidence.iter().map(|of_list| of_list.reason(names)).collect::<Vec<_>>().join(" "),
        ),
        None if has(&[Lost, Gained, Undecided, MayGain]) => passed("accepted"),
        None if edit.is_part && is_unused => passed("part of a grant"),
        None if edit.is_part => (Pass, "part of a grant".to_owned(), "Another edit hands it out.".to_owned()),
        None if is_unused => passed("unused"),
        None if has(&[Inferred]) => passed("not tried"),
        None => passed("harmless"),
    };
    EditRow {
        path: names.path(&edit.path),
        title: edit.title.text(&|name| names.path(name)),
        verdict,
        outcome,
        reason,
        settings: edit.settings.iter().map(|setting| values(setting, names)).collect(),
        entries: edit.entries.iter().take(ENTRIES_MAX).map(|key| names.path(key)).collect(),
        entries_left_out: edit.entries.len().saturating_sub(ENTRIES_MAX) as u64,
        accepted: None,
    }
}

fn sentences(impacts: &[&Impact], names: &Names) -> String {
    let shown = |name: &str| names.path(name);
    let mut all = Vec::new();
    for impact in impacts {
        let named = impact.clients.iter().map(|(name, times)| match times {
            0 => client(name, &shown),
            times => format!("{} ({} in the log)", client(name, &shown), thousands(*times)),
        });
        let named: Vec<String> = named.collect();
        let named = if named.is_empty() { String::new() } else { format!(": {}", listed(&named)) };
        let sentence = format!("{}{named}.", impact.reason.text(&shown));
        if !all.contains(&sentence) {
            all.push(sentence);
        }
    }
    all.join(" ")
}

fn first_of(mut items: Vec<String>) -> Vec<String> {
    let more = items.len().saturating_sub(ITEMS_MAX);
    items.truncate(ITEMS_MAX);
    if more > 0 {
        items.push(format!("and {more} more"));
    }
    items
}

fn described(Described { title, settings }: &Described, names: &Names) -> String {
    let title = title.text(&|name| names.path(name));
    let settings = first_of(settings.iter().map(|setting| values(setting, names)).collect());
    if settings.is_empty() { title } else { format!("{title} ({})", settings.join("; ")) }
}

fn values(SettingChange { name, before, after }: &SettingChange, names: &Names) -> String {
    let is_plain = name.chars().all(|letter| letter.is_ascii_lowercase() || letter == '_');
    let name = if names.are_hidden() && !is_plain { "…" } else { name };
    let value = |value: &SettingValue| match value {
        SettingValue::Unset => "none".to_owned(),
        SettingValue::Plain(text) => text.clone(),
        SettingValue::Text(text) if !names.are_hidden() => match text.char_indices().nth(VALUE_CHARS_MAX) {
            Some((end, _)) => format!("`{}…`", &text[..end]),
            None => format!("`{text}`"),
        },
        SettingValue::Text(_) | SettingValue::Withheld | SettingValue::Concealed(_) => "not shown".to_owned(),
    };
    if before == after {
        return format!("{name}: {}", value(after));
    }
    format!("{name}: {} → {}", value(before), value(after))
}
