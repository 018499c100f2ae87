//! The account behind a verdict: everything in its scope ends as shown harmless, shown harmful or undecided.
//!
//! A verdict that is derived from an account cannot rest on silence, because an item that nothing decided
//! still counts.

use crate::{Verdict, counted, thousands};
use serde::{Deserialize, Serialize};

/// Collect it from one verdict for each item in the scope, not from the findings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    pub harmless: u64,
    pub harmful: u64,
    pub undecided: u64,
}

impl Account {
    pub fn add(&mut self, verdict: Verdict, items: u64) {
        match verdict {
            Verdict::Pass => self.harmless += items,
            Verdict::Fail => self.harmful += items,
            Verdict::Inconclusive => self.undecided += items,
        }
    }

    pub fn total(self) -> u64 {
        self.harmless + self.harmful + self.undecided
    }

    /// Passes only if there is an item, and every item was shown harmless.
    pub fn verdict(self) -> Verdict {
        match self {
            Self { harmful: 1.., .. } => Verdict::Fail,
            Self { undecided: 0, harmless: 1.., .. } => Verdict::Pass,
            _ => Verdict::Inconclusive,
        }
    }

    /// What a headline must say, such as `2 of 7 outages are undecided`. `None` if everything was decided.
    pub fn undecided_clause(self, noun: &str) -> Option<String> {
        let verb = if self.undecided == 1 { "is" } else { "are" };
        if self.undecided == 0 {
            return None;
        }
        Some(format!("{} of {} {verb} undecided", thousands(self.undecided), counted(self.total(), noun)))
    }
}

impl FromIterator<Verdict> for Account {
    fn from_iter<I: IntoIterator<Item = Verdict>>(verdicts: I) -> Self {
        let mut account = Self::default();
        verdicts.into_iter().for_each(|verdict| account.add(verdict, 1));
        account
    }
}

#[cfg(test)]
mod tests {
    use super::Account;
    use crate::Verdict::{Fail, Inconclusive, Pass};

    #[test]
    fn only_a_scope_that_is_all_harmless_passes() {
        assert_eq!(Account::from_iter([Pass, Pass]).verdict(), Pass);
        assert_eq!(Account::from_iter([Pass, Inconclusive]).verdict(), Inconclusive);
        assert_eq!(Account::from_iter([Pass, Inconclusive, Fail]).verdict(), Fail);
        assert_eq!(Account::default().verdict(), Inconclusive);
    }

    #[test]
    fn what_is_undecided_is_reported() {
        let clause = |verdicts: &[_]| Account::from_iter(verdicts.to_vec()).undecided_clause("outage");
        assert_eq!(clause(&[Pass, Fail]), None);
        assert_eq!(clause(&[Fail, Inconclusive]).unwrap(), "1 of 2 outages is undecided");
    }
}
