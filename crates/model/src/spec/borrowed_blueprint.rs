//! Whose promises a run with the user's files has.

use crate::{Deployment, Deviation, Objective, Scenario};

impl Objective {
    /// The source of a limit that the user has not promised.
    pub const DEFAULT_SOURCE: &'static str = "the scenario's default";
}

impl Scenario {
    /// Call it after the scenario has got a configuration, a snapshot or rules.
    pub fn note_own_files(&mut self) {
        let Deployment { config, from_snapshot, rules, .. } = &self.deployment;
        let has_own_files = config.is_some() || *from_snapshot || !rules.files.is_empty();
        self.deployment.borrows_blueprint = has_own_files && self.blueprint_file.is_none();
    }

    /// Whether only a borrowed blueprint has this objective.
    fn is_borrowed(&self, id: &str) -> bool {
        self.deployment.borrows_blueprint
            && !self.replaced.objectives.contains_key(id)
            && self.blueprint.objectives.iter().any(|objective| objective.id == id)
    }

    /// Whether the metric is measured, but its limit is not the user's and decides nothing.
    pub fn is_unpromised(&self, id: &str) -> bool {
        self.is_borrowed(id) && !self.expects(id)
    }

    /// Where the limit of an objective comes from.
    pub fn source_of_limit<'o>(&self, objective: &'o Objective) -> &'o str {
        if self.is_borrowed(&objective.id) { Objective::DEFAULT_SOURCE } else { &objective.source }
    }

    /// The blueprint's differences from its document, without those about what the user's files decide.
    pub fn deviations_that_apply(&self) -> Vec<Deviation> {
        let deployment = &self.deployment;
        let decided: &[&str] = match (deployment.from_snapshot, &deployment.config) {
            _ if deployment.borrows_blueprint => return Vec::new(),
            (true, None) => &["seal", "audit"],
            (true, Some(_)) => &["seal", "audit", "tls"],
            (false, Some(_)) => &["seal", "tls"],
            (false, None) => &[],
        };
        let applies = |it: &&Deviation| !decided.iter().any(|word| it.tested.to_lowercase().contains(word));
        self.blueprint.deviations.iter().filter(applies).cloned().collect()
    }
}
