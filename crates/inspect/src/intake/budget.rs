//! The budget of steps and depth within which Terraform, Jinja, plays and inventories are evaluated.
//!
//! Each root module, template, inventory, and play on a host has the whole budget. A value beyond a limit is
//! unknown, and the limit is recorded for the survey to name.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};

/// An expression of Terraform takes one step.
pub const STEPS_MAX: usize = 2_000_000;
/// The steps of a host, a task, a resource or an expression of Jinja.
pub const ITEM_STEPS: usize = 100;
pub const DEPTH_MAX: usize = 80;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum Limit {
    #[error("evaluation stopped at the limit of {STEPS_MAX} steps")]
    Steps,
    #[error("evaluation stopped at the limit of {DEPTH_MAX} nested blocks, branches or references")]
    Depth,
    #[error("the template includes itself")]
    Recursion,
    #[error("evaluation stopped at the limit of {0} {1}")]
    Count(usize, &'static str),
    /// Unlike the others, this limit costs only one value.
    #[error("a value exceeds the limit of {0} {1}")]
    Size(usize, &'static str),
}

#[derive(Default)]
pub struct Budget {
    /// The file with which the current evaluation began.
    file: Option<PathBuf>,
    steps: usize,
    depth: usize,
    /// The hashes of the templates and variables that are being evaluated.
    open: BTreeSet<u64>,
    exceeded: BTreeSet<(PathBuf, Limit)>,
}

thread_local! {
    // minijinja calls back through objects that can borrow nothing, so the budget cannot be an argument.
    static BUDGET: RefCell<Budget> = RefCell::default();
}

impl Budget {
    /// Runs `work` with a new budget, unless it is part of another evaluation. A file that has used up its
    /// steps gets no more for the next host or environment.
    pub fn for_file<T>(file: &Path, work: impl FnOnce() -> T) -> T {
        if BUDGET.with_borrow(|budget| budget.file.is_some()) {
            return work();
        }
        BUDGET.with_borrow_mut(|budget| {
            budget.file = Some(file.to_owned());
            let is_spent = budget.exceeded.contains(&(file.to_owned(), Limit::Steps));
            budget.steps = if is_spent { usize::MAX } else { 0 };
        });
        let result = work();
        BUDGET.with_borrow_mut(|budget| budget.file = None);
        result
    }

    /// Returns whether the budget covers these steps.
    pub fn spend(steps: usize) -> bool {
        let is_covered = BUDGET.with_borrow_mut(|budget| {
            budget.steps = budget.steps.saturating_add(steps);
            budget.steps <= STEPS_MAX || budget.file.is_none()
        });
        Self::require(is_covered, Limit::Steps)
    }

    pub fn is_spent() -> bool {
        !Self::spend(0)
    }

    /// Runs `work` one level deeper, if the budget allows it.
    pub fn nested<T>(steps: usize, work: impl FnOnce() -> T) -> Option<T> {
        let depth = BUDGET.with_borrow(|budget| budget.depth);
        if !Self::spend(steps) || !Self::require(depth < DEPTH_MAX, Limit::Depth) {
            return None;
        }

        BUDGET.with_borrow_mut(|budget| budget.depth = depth + 1);
        let result = work();
        BUDGET.with_borrow_mut(|budget| budget.depth = depth);
        Some(result)
    }

    /// Runs `work`, unless it is already running for the same subject.
    pub fn without_cycle<T>(subject: impl Hash, work: impl FnOnce() -> T) -> Option<T> {
        let mut hasher = DefaultHasher::new();
        subject.hash(&mut hasher);
        let result = BUDGET.with_borrow_mut(|budget| budget.open.insert(hasher.finish())).then(work)?;
        BUDGET.with_borrow_mut(|budget| budget.open.remove(&hasher.finish()));
        Some(result)
    }

    /// Returns whether a size is within its limit, and records the limit otherwise.
    pub fn fits(size: usize, max: usize, unit: &'static str) -> bool {
        Self::require(size <= max, Limit::Size(max, unit))
    }

    /// Returns `is_within`, and records the limit if that is false.
    pub fn require(is_within: bool, limit: Limit) -> bool {
        if !is_within && let Some(file) = BUDGET.with_borrow(|budget| budget.file.clone()) {
            Self::record(&file, limit);
        }
        is_within
    }

    /// The first `max` items. It records the limit if there are more.
    pub fn take<T>(
        file: &Path,
        max: usize,
        unit: &'static str,
        items: impl IntoIterator<Item = T>,
    ) -> Vec<T> {
        let mut items = items.into_iter();
        let taken = items.by_ref().take(max).collect();
        if items.next().is_some() {
            Self::record(file, Limit::Count(max, unit));
        }
        taken
    }

    pub fn record(file: &Path, limit: Limit) {
        BUDGET.with_borrow_mut(|budget| budget.exceeded.insert((file.to_owned(), limit)));
    }

    /// The limits that were exceeded since the last call.
    pub fn take_exceeded() -> BTreeSet<(PathBuf, Limit)> {
        BUDGET.take().exceeded
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_list_that_is_cut_records_its_limit() {
        assert_eq!(Budget::take(Path::new("whole"), 2, "services", 0..2), [0, 1]);
        assert_eq!(Budget::take(Path::new("cut"), 2, "services", 0..3), [0, 1]);
        assert_eq!(Budget::take_exceeded(), [("cut".into(), Limit::Count(2, "services"))].into());
    }
}
