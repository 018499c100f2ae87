//! Runs two variants in alternation until their differences are clear: the user's files with and without
//! fixes, or before and after the user's own change.

use crate::assessment::{Comparison, Metric, Outcome, Risk, Spread, TriedFix};
use crate::bench::Bench;
use crate::comparison::{PAIRS_MAX, PAIRS_MIN, compare};
use crate::events::describe;
use crate::reading::DrillResult;
use crate::risks::client_risk;
use crate::variant::Variant;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use vaultquake_inspect::intake::{Code, Edit, Event, Fix, FixKind, Harm};
use vaultquake_model::error::Result;

/// A fix is not tried for a time that is already shorter.
const WORTH_TRYING_S: f64 = 2.5;
/// A quick election replaces a slow leader, as it is meant to. That one failover may fail requests for this
/// long.
const HANDOVER_MAX_S: f64 = 6.0;

/// Runs drills, and records their readings in the variants.
pub trait RunsDrills {
    fn run(&self, purpose: &str, drills: Vec<(&Variant, Event)>);
}

impl RunsDrills for Bench {
    fn run(&self, purpose: &str, drills: Vec<(&Variant, Event)>) {
        Bench::run(self, purpose, drills);
    }
}

/// The drills whose one run may show only chance. An election can fail several times in a row, unless other
/// drills show the same. And a crash can come just after the last write was synced.
pub fn unconfirmed_drills(current: &Variant) -> impl Iterator<Item = Event> {
    let only_run =
        |event: Event| <[DrillResult; 1]>::try_from(current.readings(event)).ok().map(|[only]| only);
    let is_stuck = |event: &Event| {
        let can_recover = current.deployment.facts.voter_count() > 2 && *event != Event::AuditBlocked;
        can_recover
            && !current.foresees(*event)
            && only_run(*event).is_some_and(|run| run.direct.lasting_share > 0.0 || run.breakdown.is_some())
    };
    let stuck = <[Event; 1]>::try_from(current.events().filter(is_stuck).collect::<Vec<_>>()).ok();
    let has_loss = current.all_readings().any(|run| run.lost_writes > 0);
    let feared =
        current.deployment.findings.iter().filter(|finding| finding.harm == Harm::LosesData && !has_loss);
    let lucky = feared
        .filter_map(|finding| finding.shown_by)
        .filter(|event| only_run(*event).is_some() && !current.foresees(*event));
    stuck.into_iter().flatten().chain(lucky).collect::<BTreeSet<_>>().into_iter()
}

/// One metric of one drill, and the least number of runs on each side.
struct Question {
    event: Event,
    metric: Metric,
    pairs: usize,
}

impl Question {
    fn answer(&self, before: &Variant, after: &Variant) -> Comparison {
        let mut comparison = compare(self.event, self.metric.clone(), before, after);
        if self.event == Event::LeaderSlow
            && self.metric == Metric::Outage
            && comparison.looks_worse()
            && Spread::from_samples(&comparison.after).typical <= HANDOVER_MAX_S
        {
            comparison.outcome = Outcome::Same;
        }
        comparison
    }
}

/// Runs what the questions need, and more while `wants_more` says so of a comparison.
fn settle(
    bench: &impl RunsDrills,
    purpose: &str,
    [before, after]: [&Variant; 2],
    questions: &[Question],
    wants_more: fn(&Comparison) -> bool,
) -> Vec<Comparison> {
    let mut requested = BTreeMap::<Event, usize>::new();
    loop {
        let comparisons: Vec<_> = questions.iter().map(|question| question.answer(before, after)).collect();
        let mut wanted = BTreeMap::<Event, usize>::new();
        for (question, so_far) in questions.iter().zip(&comparisons) {
            let pairs = match so_far.pairs() {
                pairs if pairs == 0 || !wants_more(so_far) => 0,
                // A run that does not show the metric is no pair.
                pairs if pairs < PAIRS_MIN && requested.get(&question.event) < Some(&PAIRS_MIN) => PAIRS_MIN,
                _ => PAIRS_MAX,
            };
            let pairs = pairs.max(question.pairs);
            if requested.get(&question.event).is_none_or(|requested| *requested < pairs) {
                wanted.entry(question.event).and_modify(|other| *other = pairs.max(*other)).or_insert(pairs);
            }
        }
        if wanted.is_empty() {
            return comparisons;
        }
        let turns =
            (0..PAIRS_MAX).flat_map(|turn| wanted.iter().map(move |(event, pairs)| (turn, *event, *pairs)));
        let runs = turns.filter(|(turn, _, pairs)| turn < pairs).flat_map(|(turn, event, _)| {
            [before, after]
                .into_iter()
                .filter(move |side| side.readings(event).len() <= turn)
                .map(move |side| (side, event))
        });
        bench.run(purpose, runs.collect::<Vec<_>>());
        requested.extend(wanted);
    }
}

/// Compares the user's old and new files. A drill is repeated if it looks worse, or has an outage.
pub fn compare_change(
    bench: &impl RunsDrills,
    sides: [&Variant; 2],
    events: impl IntoIterator<Item = Event>,
) -> Vec<Comparison> {
    compare_drills(bench, "comparing", sides, events, |so_far| {
        so_far.may_be_worse() || so_far.needs_repeats()
    })
}

/// Runs these drills on both sides, and repeats those of which `wants_more` says so.
fn compare_drills(
    bench: &impl RunsDrills,
    purpose: &str,
    sides @ [_, after]: [&Variant; 2],
    events: impl IntoIterator<Item = Event>,
    wants_more: fn(&Comparison) -> bool,
) -> Vec<Comparison> {
    let clients = after.deployment.clients.iter().map(|client| Metric::ClientDown(client.id.clone()));
    let metrics: Vec<_> = [Metric::Outage, Metric::NeedsPerson, Metric::LostWrites, Metric::Unpaged]
        .into_iter()
        .chain(clients)
        .collect();
    let shared =
        events.into_iter().filter(|event| sides.iter().all(|side| side.plan.drill(*event).is_some()));
    let questions = shared.flat_map(|event| {
        metrics.iter().map(move |metric| Question { event, metric: metric.clone(), pairs: 1 })
    });
    let mut comparisons = settle(bench, purpose, sides, &questions.collect::<Vec<_>>(), wants_more);
    comparisons.retain(|comparison| comparison.pairs() > 0);
    comparisons
}

/// The risk that a fix is for, and what shows whether it helps. `None` if the drills have shown nothing that
/// it could improve.
fn question<'r>(fix: &Fix, risks: &'r [Risk], current: &Variant) -> Option<(&'r Risk, Question)> {
    let named = |id: &str| risks.iter().find(|risk| risk.id == id && !risk.events.is_empty());
    let (risk, metric) = match &fix.kind {
        FixKind::FasterElection => (named(Code::SlowFailover.name())?, Metric::Failover),
        FixKind::BalancerChecks => (
            named(Code::BalancerKeepsNode.name()).or(named(Code::SlowFailover.name()))?,
            Metric::BalancerDelay,
        ),
        FixKind::ClientKeepsRunning(id) => (named(&client_risk(id))?, Metric::ClientDown(id.clone())),
        FixKind::ClientRetriesSooner(id) => (named(&client_risk(id))?, Metric::Staleness(id.clone())),
        FixKind::AlertOnOutage => (named(Code::OutagePagesNobody.name())?, Metric::Unpaged),
        FixKind::SynchronousCommit => (named(Code::LostWrites.name())?, Metric::LostWrites),
    };
    let shows_it = |event: &&Event| {
        let seen = Spread::from_samples(&current.values(**event, &metric).1);
        if metric.is_a_time() { seen.typical >= WORTH_TRYING_S } else { seen.high > 0.0 }
    };
    let event = *risk.events.iter().find(shows_it)?;
    Some((risk, Question { event, metric, pairs: PAIRS_MIN }))
}

pub struct Trials {
    pub fixes: Vec<TriedFix>,
    /// The edits of the fixes that helped and made nothing worse.
    pub edits: Vec<Edit>,
    pub side_effects: Vec<Comparison>,
    /// The variant on which the side effects were tried, and whether it has exactly these edits.
    pub patched: Option<(Rc<Variant>, bool)>,
}

/// Tries the fixes for these risks together, each by a metric that only it can change. Then every drill runs
/// with those that helped. `edited` reads the user's files with edits.
pub fn try_fixes(
    bench: &impl RunsDrills,
    current: &Variant,
    risks: &[Risk],
    edited: impl Fn(&'static str, &[Edit]) -> Result<Variant>,
) -> Result<Trials> {
    let made = RefCell::new(Vec::<(Vec<Edit>, Rc<Variant>)>::new());
    let edited = |label, edits: &[Edit]| {
        if let Some((_, variant)) = made.borrow().iter().find(|(known, _)| known == edits) {
            return Ok(variant.clone());
        }
        let variant = Rc::new(edited(label, edits)?);
        made.borrow_mut().push((edits.to_vec(), variant.clone()));
        Result::<_>::Ok(variant)
    };
    let proposed = vaultquake_inspect::intake::fixes(&current.deployment).into_iter();
    let with_questions = proposed
        .filter_map(|fix| question(&fix, risks, current).map(|(risk, question)| ((fix, risk), question)));
    let (candidates, questions): (Vec<(Fix, &Risk)>, Vec<Question>) = with_questions.unzip();
    let mut trials = Trials { fixes: Vec::new(), edits: Vec::new(), side_effects: Vec::new(), patched: None };
    if candidates.is_empty() {
        return Ok(trials);
    }
    let all =
        edited("with fixes", &candidates.iter().flat_map(|(fix, _)| fix.edits.clone()).collect::<Vec<_>>())?;
    let comparisons = settle(bench, "trying fixes", [current, &all], &questions, |so_far| {
        so_far.outcome == Outcome::Unclear
    });
    for ((fix, risk), trial) in candidates.iter().zip(comparisons) {
        trials.fixes.push(TriedFix {
            risk: risk.id.clone(),
            change: fix.change.clone(),
            location: fix.location.clone(),
            is_in_patch: trial.outcome == Outcome::Better,
            trial,
            withheld: None,
            warning: current.deployment.operations.notes.edit_warning(&fix.location).map(str::to_owned),
        });
    }
    let edits_in_patch = |tried: &[TriedFix]| {
        let kept = candidates.iter().zip(tried).filter(|(_, tried)| tried.is_in_patch);
        kept.flat_map(|((fix, _), _)| fix.edits.clone()).collect::<Vec<_>>()
    };
    let helped = candidates.iter().zip(&trials.fixes).filter(|(_, tried)| tried.is_in_patch);
    let helped: Vec<_> = helped.map(|((fix, _), _)| fix).collect();
    run_ahead(bench, current, &helped, &edited)?;
    let helped = candidates.iter().map(|(fix, _)| fix).zip(&mut trials.fixes);
    let guarded = guard(bench, current, helped.filter(|(_, tried)| tried.is_in_patch).collect(), &edited)?;
    let helpful = edits_in_patch(&trials.fixes);
    if helpful.is_empty() {
        return Ok(trials);
    }
    let patched = edited("with the patch", &helpful)?;
    let mut left_out = candidates.iter().zip(&trials.fixes).filter(|(_, tried)| !tried.is_in_patch);
    let is_new = patched.all_readings().next().is_none();
    if is_new && left_out.all(|((fix, _), _)| fix.kind == FixKind::AlertOnOutage) {
        patched.inherit_readings(&all);
    }
    let (unaffected, mut affected): (Vec<_>, Vec<_>) =
        patched.events().partition(|event| describe(*event).is_upkeep);
    for event in unaffected {
        current.readings(event).into_iter().for_each(|reading| patched.record(event, Ok(reading)));
    }
    affected.retain(|event| current.events().any(|drilled| drilled == *event));
    trials.side_effects = compare_drills(
        bench,
        "trying what the patch could make worse",
        [current, &patched],
        affected,
        Comparison::may_be_worse,
    );
    trials.side_effects.extend(guarded);
    for ((fix, _), tried) in candidates.iter().zip(&mut trials.fixes).filter(|(_, tried)| tried.is_in_patch) {
        tried.withheld = objection(&fix.kind, &trials.side_effects, &patched);
        tried.is_in_patch = tried.withheld.is_none();
    }
    trials.edits = edits_in_patch(&trials.fixes);
    trials.patched = Some((patched, trials.edits == helpful));
    Ok(trials)
}

/// The fixes that change timing, each with the label of its variant. The checks come first, because a quick
/// election takes a slow leader away from them.
const QUICKER: [(FixKind, &str); 2] =
    [(FixKind::BalancerChecks, "with quicker checks"), (FixKind::FasterElection, "with a quicker election")];

/// Guards usually pass, so they run beside each other. Other drills would make their slow leader slower.
fn run_ahead(
    bench: &impl RunsDrills,
    current: &Variant,
    helped: &[&Fix],
    edited: &impl Fn(&'static str, &[Edit]) -> Result<Rc<Variant>>,
) -> Result<()> {
    let mut edits = Vec::new();
    let mut quicker = Vec::new();
    for (kind, label) in QUICKER {
        if let Some(fix) = helped.iter().find(|fix| fix.kind == kind) {
            edits.extend(fix.edits.clone());
            quicker.push(edited(label, &edits)?);
        }
    }
    let guarded = quicker.first().map(|_| current).into_iter().chain(quicker.iter().map(Rc::as_ref));
    let guards = guarded.flat_map(|variant| Event::GUARDS.map(|event| (variant, event)));
    bench.run(
        "trying a slow leader",
        guards.filter(|(variant, event)| variant.readings(*event).is_empty()).collect(),
    );
    Ok(())
}

/// Runs the guards for each of those on top of the ones that passed, and returns the comparisons of the last
/// that did.
fn guard(
    bench: &impl RunsDrills,
    current: &Variant,
    mut helped: Vec<(&Fix, &mut TriedFix)>,
    edited: &impl Fn(&'static str, &[Edit]) -> Result<Rc<Variant>>,
) -> Result<Vec<Comparison>> {
    let mut passed = Vec::new();
    let mut comparisons = Vec::new();
    for (kind, label) in QUICKER {
        let Some((fix, tried)) = helped.iter_mut().find(|(fix, _)| fix.kind == kind) else { continue };
        let edits = [&passed[..], &fix.edits[..]].concat();
        let quicker = edited(label, &edits)?;
        let seen = compare_drills(
            bench,
            "trying a slow leader",
            [current, &*quicker],
            Event::GUARDS,
            Comparison::may_be_worse,
        );
        tried.withheld = Event::GUARDS.into_iter().find_map(|event| uncertainty_of(event, &seen));
        tried.is_in_patch = tried.withheld.is_none();
        if tried.is_in_patch {
            passed = edits;
            comparisons = seen;
        }
    }
    Ok(comparisons)
}

/// Why the runs do not clear a fix of making this event worse.
fn uncertainty_of(event: Event, comparisons: &[Comparison]) -> Option<String> {
    let subject = describe(event).subject;
    let mut of_event =
        comparisons.iter().filter(|seen| seen.event == event && seen.metric != Metric::Unpaged).peekable();
    if of_event.peek().is_none() {
        return Some(format!("it could make {subject} worse, and that drill did not run; raise --within"));
    }
    let worse = of_event.find(|seen| seen.looks_worse())?;
    let makes = if worse.outcome == Outcome::Worse { "makes" } else { "may make" };
    Some(format!("it {makes} {subject} worse: {}", worse.describe()))
}

/// Why a fix that helped stays out of the patch.
fn objection(kind: &FixKind, side_effects: &[Comparison], patched: &Variant) -> Option<String> {
    let changes_timing = QUICKER.iter().any(|(quicker, _)| quicker == kind);
    let can_cause = |metric: &Metric| match (metric, kind) {
        (Metric::ClientDown(down), FixKind::ClientKeepsRunning(id) | FixKind::ClientRetriesSooner(id)) => {
            down == id
        }
        (Metric::Unpaged, _) => *kind == FixKind::AlertOnOutage,
        _ => changes_timing,
    };
    if let Some(worse) =
        side_effects.iter().find(|effect| effect.outcome == Outcome::Worse && can_cause(&effect.metric))
    {
        return Some(format!("it makes {} worse: {}", describe(worse.event).subject, worse.describe()));
    }
    let mut feared = [Event::SlowLink, Event::LeaderLost]
        .into_iter()
        .filter(|event| changes_timing && patched.plan.drill(*event).is_some());
    feared.find_map(|event| uncertainty_of(event, side_effects))
}

#[cfg(test)]
mod tests;
