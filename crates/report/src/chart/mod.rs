//! Charts as inline SVG, without scripts, fonts or other files. Each chart is drawn in a wide and a narrow
//! version, because a wide chart is unreadable on a phone. Charts compute nothing except what they draw.

mod axis;
mod buckets;
mod budget_shares;
mod credentials;
mod error_budget;
mod failover_phases;
mod growth;
mod latency_limit;
mod legend;
mod load_panels;
mod node_roles;
pub mod palette;
mod percentiles;
mod ramp;
mod scale;
pub mod svg;
mod timeline;
mod trend;
mod violation_history;

pub use budget_shares::{BudgetShare, budget_shares};
pub use error_budget::budget;
pub use failover_phases::anatomy;
pub use growth::growth;
pub use palette::style_sheet;
pub use percentiles::percentiles;
pub use ramp::{knee, ramp};
pub use timeline::{is_crowded, seconds_per_point, timeline};
pub use trend::trend_line;
pub use violation_history::operations;

/// The width for which a chart is drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Size {
    Wide,
    Narrow,
}

impl Size {
    pub fn width(self) -> f64 {
        match self {
            Size::Wide => 880.0,
            Size::Narrow => 340.0,
        }
    }

    /// Chooses one of two values by the size.
    pub fn pick<T>(self, wide: T, narrow: T) -> T {
        match self {
            Size::Wide => wide,
            Size::Narrow => narrow,
        }
    }

    /// A part of all ids in the drawing, so that the two versions of a chart have different ones.
    pub fn id(self, chart: &str) -> String {
        format!("{chart}-{}", self.pick("w", "n"))
    }
}
