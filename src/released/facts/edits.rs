//! Carries a caller's changes of the public fields of [`Facts`] into the judge's own facts.

use super::Facts;
use crate::released::twin::Twin;
use std::collections::HashMap;
use std::fmt::Debug;
use std::sync::OnceLock;
use vaultquake_judge::facts::Facts as JudgeFacts;
use vaultquake_model::{Operation, record};

self_cell::self_cell! {
    struct WithRun { owner: record::SavedRun, #[covariant] dependent: JudgeFacts, }
}

/// The judge's facts for one state of the public fields. Methods return references into them, so those of
/// earlier states stay.
pub(super) struct Converted {
    facts: WithRun,
    run: Address,
    /// The operations of all lists.
    listed: Vec<Address>,
    next: OnceLock<Box<Converted>>,
}

type Address = usize;

fn address<T>(of: &T) -> Address {
    std::ptr::from_ref(of).addr()
}

/// Unlike `==`, it takes NaN for itself.
fn is_same<T: PartialEq + Debug>(one: &T, other: &T) -> bool {
    one == other || format!("{one:?}") == format!("{other:?}")
}

macro_rules! plain_fields {
    ($($field:ident),*) => {
        fn has_same_fields(outer: &Facts, inner: &JudgeFacts) -> bool {
            is_same(&outer.redundancy, &inner.redundancy) $(&& is_same(&outer.$field, &inner.$field))*
        }

        fn copy_fields(outer: &Facts, inner: &mut JudgeFacts) {
            if outer.redundancy != inner.redundancy {
                inner.set_redundancy(outer.redundancy.clone());
            }
            $(inner.$field.clone_from(&outer.$field);)*
        }
    };
}

plain_fields!(
    phases,
    faults,
    roles,
    control,
    outages,
    failovers,
    route_recoveries,
    stages,
    end_ms,
    load_end_ms
);

impl Converted {
    pub fn new(run: &crate::released::results::SavedRun) -> Self {
        let facts = WithRun::new(run.inner(), |run| JudgeFacts::of(run));
        Self { facts, run: address(run), listed: Vec::new(), next: OnceLock::new() }
    }

    /// Its places are those of the caller's history.
    pub fn unedited(&self) -> &JudgeFacts<'_> {
        self.facts.borrow_dependent()
    }
}

impl<'a> Facts<'a> {
    fn operation_lists(&self) -> impl Iterator<Item = &Vec<&'a Operation>> {
        let loads = self.loads.iter().map(|it| &it.ops);
        let parts = self.parts.iter().map(|it| &it.ops);
        loads.chain(parts).chain([&self.writes])
    }

    fn listed(&self) -> impl Iterator<Item = Address> {
        self.operation_lists().flatten().map(|op| address(*op))
    }

    /// Takes the lists as they are now for unedited.
    pub(super) fn remembering_lists(mut self) -> Self {
        self.converted.listed = self.listed().collect();
        self
    }

    /// For methods that callers use in loops. Of the lists it compares only the length.
    pub(super) fn inner(&self) -> &JudgeFacts<'_> {
        let length = self.operation_lists().map(Vec::len).sum::<usize>();
        self.converted_with(|listed| listed.len() == length)
    }

    pub(in crate::released) fn for_checkers(&self) -> &JudgeFacts<'_> {
        self.converted_with(|listed| self.listed().eq(listed.iter().copied()))
    }

    fn converted_with(&self, has_same_lists: impl Fn(&[Address]) -> bool) -> &JudgeFacts<'_> {
        let mut state = &self.converted;
        loop {
            let inner = state.facts.borrow_dependent();
            if state.run == address(self.run) && has_same_lists(&state.listed) && has_same_fields(self, inner)
            {
                return inner;
            }
            state = super::whole_history::once(&state.next, || Box::new(self.convert_again())).as_ref();
        }
    }

    fn convert_again(&self) -> Converted {
        let run = record::SavedRun { history: self.edited_history(), ..self.run.inner() };
        let facts = WithRun::new(run, |run| {
            let mut inner = JudgeFacts::of(run);
            copy_fields(self, &mut inner);
            inner
        });
        Converted { facts, run: address(self.run), listed: self.listed().collect(), next: OnceLock::new() }
    }

    /// Without the operations that a list has lost, and with those that were added from elsewhere.
    fn edited_history(&self) -> Vec<Operation> {
        let mut gained: HashMap<Address, i64> = HashMap::new();
        self.listed().for_each(|op| *gained.entry(op).or_default() += 1);
        self.converted.listed.iter().for_each(|op| *gained.entry(*op).or_default() -= 1);
        let unedited =
            self.run.history.iter().filter(|op| gained.remove(&address(*op)).is_none_or(|by| by >= 0));
        let mut history: Vec<_> = unedited.cloned().collect();
        let listed = self.operation_lists().flatten().copied();
        history.extend(listed.filter(|op| gained.remove(&address(*op)).is_some_and(|by| by > 0)).cloned());
        history
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::released::checkers::{Checker, recovery};
    use crate::released::results::SavedRun;
    use vaultquake_model::testing::kill_run;
    use vaultquake_model::{InvariantId, Phase};

    #[test]
    fn a_changed_field_reaches_methods_and_checkers_until_it_is_changed_back() {
        let run = SavedRun::from_inner(&kill_run().build());
        let mut facts = Facts::of(&run);
        assert_eq!(recovery(&facts).samples, 1);
        let faults = std::mem::take(&mut facts.faults);
        facts.phases.retain(|span| span.phase != Phase::Steady);
        assert_eq!((recovery(&facts).samples, facts.disturbing_faults().count()), (0, 0));
        assert!(facts.phase(Phase::Steady).is_none());
        facts.faults = faults;
        assert_eq!(recovery(&facts).samples, 1);
    }

    #[test]
    fn a_write_that_is_taken_out_or_put_in_reaches_the_checkers() {
        let run = SavedRun::from_inner(&kill_run().build());
        let template = run.history.iter().rfind(|op| op.is_ok() && op.op.stores_a_version()).unwrap();
        let never_stored = Operation { id: u64::MAX, digest: Some("0".repeat(16)), ..template.clone() };
        let check = Checker::new(InvariantId::NoLostWrites).check;
        let mut facts = Facts::of(&run);
        let whole = check(&facts);
        assert!(whole.violations.is_empty());
        facts.writes.retain(|op| op.id != template.id);
        assert_eq!(check(&facts).checked, whole.checked - 1);
        facts.writes.push(&never_stored);
        assert_eq!(check(&facts).violations.len(), 1);
    }

    #[test]
    fn a_field_that_is_not_a_number_is_converted_once() {
        let run = SavedRun::from_inner(&kill_run().build());
        let mut facts = Facts::of(&run);
        facts.end_ms = f64::NAN;
        assert!(std::ptr::eq(facts.inner(), facts.for_checkers()));
    }
}
