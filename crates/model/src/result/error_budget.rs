//! A promise of availability as the seconds that a month may lose. Runs, nights and assessments all calculate
//! with it.

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ErrorBudget {
    pub target_percent: f64,
}

impl ErrorBudget {
    pub const MONTH_S: f64 = 30.0 * 86_400.0;
    /// How often the leader is cut off from its peers, unless the user says otherwise.
    pub const PARTITIONS_PER_MONTH: f64 = 0.25;

    pub fn month_s(self) -> f64 {
        Self::MONTH_S * (1.0 - self.target_percent / 100.0)
    }

    /// How many events of this cost fit into a month. `None` if they cost nothing.
    pub fn allows(self, cost_s: f64) -> Option<f64> {
        if cost_s > 0.0 { Some(self.month_s() / cost_s) } else { None }
    }

    /// The availability of a month that loses so many seconds.
    pub fn availability_percent(lost_s: f64) -> f64 {
        (100.0 * (1.0 - lost_s / Self::MONTH_S)).max(0.0)
    }
}
