//! What an objective or invariant says about itself. Validation, plans, the judge and reports read it from
//! here.

use super::features::ScenarioFeatures;
use super::scenario_requirements::Precondition;
use crate::{BackendKind, Scenario, Unit};

pub struct Criterion {
    /// The name in scenario files and results. It never changes.
    pub id: &'static str,
    /// The heading in reports.
    pub title: &'static str,
    /// What the invariant says, or how the objective is measured.
    pub meaning: &'static str,
    /// The units in which an objective can be promised.
    pub units: &'static [Unit],
    /// What a scenario needs to expect it. The first that is missing is reported.
    pub requires: &'static [Precondition],
    pub applies: Applies,
    /// A restore takes back acknowledged changes, which it would report.
    pub invalidated_by_restore: bool,
    /// Why it cannot be judged on the copy of a snapshot.
    pub not_on_a_copy: Option<&'static str>,
    /// A miss proves nothing if other programs used most of the machine.
    pub depends_on_host_speed: bool,
    /// The limit of the objective comes from the scenario, so no blueprint has to promise it.
    pub limit_from_scenario: bool,
}

pub(super) const READS_AUDIT_FILES: Option<&str> =
    Some("the copy has the audit devices of its cluster, whose entries are discarded");
pub(super) const SEARCHES_FOR_SECRETS: Option<&str> =
    Some("the search needs the keys in a file, and those of a copy stay in memory");

/// Which runs produce data for a criterion that their scenario does not expect.
pub enum Applies {
    /// The runs that could expect it.
    IfPossible,
    /// The runs with these preconditions, which are weaker than `requires`.
    With(&'static [Precondition]),
    When(fn(&Scenario, BackendKind) -> bool),
    /// None: the data is only collected on request.
    IfExpected,
    /// No run can measure it. The text says what tests it instead.
    Never(&'static str),
}

impl Criterion {
    pub(super) const DEFAULT: Self = Self {
        id: "",
        title: "",
        meaning: "",
        units: &[],
        requires: &[],
        applies: Applies::IfPossible,
        invalidated_by_restore: false,
        not_on_a_copy: None,
        depends_on_host_speed: false,
        limit_from_scenario: false,
    };

    /// Why a scenario cannot expect it.
    pub fn missing(&self, features: &ScenarioFeatures) -> Option<&'static Precondition> {
        first_missing(self.requires, features)
    }

    /// What tests it if no run can. Empty for all others.
    pub fn tested_by(&self) -> &'static str {
        if let Applies::Never(instead) = self.applies { instead } else { "" }
    }

    /// Whether a run of the scenario should produce data for it.
    pub fn is_exercised(&self, scenario: &Scenario, backend: BackendKind) -> bool {
        let has = |preconditions| first_missing(preconditions, &ScenarioFeatures::new(scenario)).is_none();
        match self.applies {
            _ if self.not_on_a_copy.is_some() && scenario.deployment.from_snapshot => false,
            Applies::IfPossible => has(self.requires),
            Applies::With(preconditions) => has(preconditions),
            Applies::When(applies) => applies(scenario, backend),
            Applies::IfExpected => scenario.expects(self.id),
            Applies::Never(_) => false,
        }
    }
}

fn first_missing(all: &'static [Precondition], features: &ScenarioFeatures) -> Option<&'static Precondition> {
    all.iter().find(|precondition| (precondition.is_missing)(features))
}

/// Declares an enum of ids with the fields of each [`Criterion`]. Fields that are left out have their
/// default.
macro_rules! criteria {
    ($(#[$doc:meta])* $name:ident: $($variant:ident { $($field:ident: $value:expr,)* })*) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $name {
            $($variant,)*
        }

        impl $name {
            pub const ALL: [Self; [$(stringify!($variant)),*].len()] = [$(Self::$variant,)*];

            pub const fn criterion(self) -> &'static Criterion {
                match self {
                    $(Self::$variant => &const { Criterion { $($field: $value,)* ..Criterion::DEFAULT } },)*
                }
            }

            pub const fn name(self) -> &'static str {
                self.criterion().id
            }

            pub fn from_name(name: &str) -> Option<Self> {
                Self::ALL.into_iter().find(|id| id.name() == name)
            }
        }
    };
}
pub(super) use criteria;
