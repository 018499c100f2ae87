//! Makes a case smaller while it still breaks its law. Each trial costs a cluster, so likely guesses come
//! first.

use crate::explore::case::Case;
use crate::explore::invariant::Invariant;
use crate::explore::player::Responses;
use crate::explore::request::{Action, Event, Method, Request, Role, Step, StepId};
use crate::explore::vocabulary::VOCABULARY;
use std::collections::BTreeSet;

/// The case with the chosen steps, the essential ones, and those whose responses they take.
fn with_steps(case: &Case, is_chosen: impl Fn(&Step) -> bool) -> Case {
    let mut needed = case.essential_steps();
    let mut steps = Vec::new();
    let mut needs_snapshot = false;
    for step in case.steps.iter().rev() {
        if needed.contains(&step.id)
            || is_chosen(step)
            || needs_snapshot && step.action == Action::Event(Event::Snapshot)
        {
            needs_snapshot |= step.action == Action::Event(Event::Restore);
            needed.extend(
                step.request().into_iter().flat_map(Request::references).map(|reference| reference.step),
            );
            steps.push(step.clone());
        }
    }
    steps.reverse();
    Case { steps, ..case.clone() }
}

/// The case without its refused writes to the paths of a glob. `None` if it has none that it can do without.
pub fn without_refused(case: &Case, paths: &str) -> Option<Case> {
    let is_such_a_write = |request: &Request| {
        !VOCABULARY.is_view(&request.operation) && vaultquake_model::fits_glob(paths, &request.operation.path)
    };
    let rest = with_steps(case, |step| {
        !(case.refused.contains(&step.id) && step.request().is_some_and(is_such_a_write))
    });
    if rest.steps.len() < case.steps.len() { Some(rest) } else { None }
}

/// A request is not sent if the response from which it takes a value lacks that value.
pub fn drop_unsent(case: &mut Case, evidence: &Responses) {
    case.steps.retain(|step| step.request().is_none() || evidence.get(step.id).is_some());
}

fn edited(case: &Case, edit: impl Fn(StepId, &mut Request)) -> Case {
    let mut edited = case.clone();
    for step in &mut edited.steps {
        if let Action::Send(request) = &mut step.action {
            edit(step.id, request);
        }
    }
    edited
}

/// Smaller forms of a whole sequence, the smallest first.
pub fn guesses(case: &Case) -> Vec<Case> {
    if case.race.is_some() {
        return vec![case.clone()];
    }
    let core = with_steps(case, |_| false);
    let core: Vec<_> = core.steps.iter().filter_map(Step::request).collect();
    let is_write = |request: &Request| !VOCABULARY.is_view(&request.operation);
    // An earlier read can have filled a cache.
    let is_same_read = |request: &Request| core.contains(&request);
    let is_on_same_object = |request: &Request| {
        core.iter().any(|other| {
            let ours = &request.operation;
            let theirs = &other.operation;
            (ours.is_within(theirs) || theirs.is_within(ours))
                && ours.parameters().all(|name| {
                    other.arguments.get(name).is_none_or(|value| *value == request.arguments[name])
                })
        })
    };
    let is_set_up = |step: &Step| step.id <= case.set_up_until && step.request().is_some_and(is_write);
    let is_near = |step: &Step| {
        let is_accepted = !case.refused.contains(&step.id);
        step.request().is_some_and(|request| {
            is_same_read(request) || is_accepted && is_write(request) && is_on_same_object(request)
        })
    };
    // Mostly the cause is the last write to the object.
    let mut recent =
        case.steps.iter().rev().filter(|step| is_near(step) && step.request().is_some_and(is_write));
    let last_write = recent.next().map(|step| step.id);
    let mut guesses = vec![
        with_steps(case, |step| is_set_up(step) || Some(step.id) == last_write),
        with_steps(case, |step| is_set_up(step) || is_near(step)),
        with_steps(case, |step| match &step.action {
            Action::Send(request) => is_write(request) || is_same_read(request),
            Action::Event(_) => true,
            Action::Wait(_) => false,
        }),
    ];
    guesses.dedup_by_key(|guess| guess.steps.len());
    guesses
}

/// `still_fails` returns `None` when the time is up, and so does this function. `case` is then the smallest
/// so far.
pub fn shrink(case: &mut Case, still_fails: &mut dyn FnMut(&Case) -> Option<bool>) -> Option<()> {
    let mut adopt = |case: &mut Case, smaller: Case| {
        if smaller.steps != case.steps && still_fails(&smaller)? {
            *case = smaller;
            return Some(true);
        }
        Some(false)
    };
    let essential = case.essential_steps();
    let is_about_nodes = case.invariant == Invariant::NodesAgree;
    let on_leader = |id, request: &mut Request| {
        if !is_about_nodes || !essential.contains(&id) {
            request.node = Role::Leader;
        }
    };
    adopt(case, with_steps(case, |step| step.request().is_some()))?;
    adopt(case, with_steps(case, |step| !case.refused.contains(&step.id)))?;
    adopt(
        case,
        with_steps(case, |step| step.request().is_none_or(|request| !VOCABULARY.is_view(&request.operation))),
    )?;
    adopt(case, edited(case, on_leader))?;
    if !case.needs_namespace {
        adopt(case, edited(case, |_, request| request.namespace = None))?;
    }

    // Mounts are nearly always needed, so they would spoil every group that they are in.
    let is_mount = |step: &Step| {
        let operation = step
            .request()
            .map(|request| &request.operation)
            .filter(|operation| operation.method != Method::Get);
        operation.is_some_and(|operation| {
            ["sys/mounts/{path}", "sys/auth/{path}"].contains(&operation.path.as_str())
        })
    };
    for mounts in [false, true] {
        let removable =
            case.steps.iter().filter(|step| !essential.contains(&step.id) && is_mount(step) == mounts);
        let removable: Vec<_> = removable.map(|step| step.id).collect();
        bisect(&removable, &mut |group| adopt(case, with_steps(case, |step| !group.contains(&step.id))))?;
    }
    // A field leaves all essential steps at once, because a law can rest on two requests being the same.
    let owner = |id| Some(id).filter(|id| !essential.contains(id));
    let mut fields = BTreeSet::new();
    for step in case.steps.iter().filter(|step| !is_mount(step)) {
        let names = step.request().into_iter().flat_map(Request::fields).map(|(name, _)| name.clone());
        let names = names.filter(|name| owner(step.id).is_some() || !case.premise_fields.contains(name));
        fields.extend(names.map(|name| (owner(step.id), name)));
    }
    bisect(&fields.into_iter().collect::<Vec<_>>(), &mut |group| {
        let without = |id, Request { operation, arguments, .. }: &mut Request| {
            arguments.retain(|name, _| {
                operation.has_parameter(name) || !group.contains(&(owner(id), name.clone()))
            });
        };
        adopt(case, edited(case, without))
    })
}

/// Removes all items, or else tries each half, the later one first.
fn bisect<T>(items: &[T], remove: &mut dyn FnMut(&[T]) -> Option<bool>) -> Option<()> {
    if !remove(items)? && items.len() > 1 {
        let (earlier, later) = items.split_at(items.len() / 2);
        bisect(later, remove)?;
        bisect(earlier, remove)?;
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn only_the_causes_and_what_they_take_remain(causes in proptest::collection::btree_set(1..59usize, 0..4)) {
            let mut case = Case::new(Invariant::Responds, "").given(&[StepId(59)]);
            for id in 0..60 {
                let mut request = Request::new(Method::Post, "a").with("cause", "x").with("noise", "y");
                request.token = (id == 59).then(|| StepId(0).at(&["token"]));
                case.steps.push(Step { id: StepId(id), action: Action::Send(request) });
            }
            let has = |step: &Step, field| step.request().unwrap().arguments.contains_key(field);
            let has_cause = |case: &Case, id| case.steps.iter().any(|step| step.id.0 == id && has(step, "cause"));
            shrink(&mut case, &mut |case| Some(causes.iter().all(|&id| has_cause(case, id)))).unwrap();
            assert!(case.steps.iter().map(|step| step.id.0).eq([0].into_iter().chain(causes).chain([59])));
            assert!(!case.steps.iter().any(|step| has(step, "noise")));
        }
    }
}
