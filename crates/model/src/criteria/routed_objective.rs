//! Objectives that are promised for one route: the id of the objective, then the route, as in
//! `failover.mttr.service:haproxy`. Without a route the worst one counts.

use super::objectives::ObjectiveId;
use crate::{Load, Route};

#[derive(Clone, Debug, PartialEq)]
pub struct RoutedObjective {
    pub objective: ObjectiveId,
    pub route: Route,
}

impl RoutedObjective {
    /// The objectives that can name a route. Service levels name theirs after the operation.
    pub const OBJECTIVES: [ObjectiveId; 5] = [
        ObjectiveId::FailoverMttr,
        ObjectiveId::FailoverRto,
        ObjectiveId::UpgradeRolling,
        ObjectiveId::Availability,
        ObjectiveId::AuthSuccess,
    ];

    pub fn from_id(id: &str) -> Option<Self> {
        Self::OBJECTIVES.into_iter().find_map(|objective| {
            let route = Route::named(id.strip_prefix(objective.name())?.strip_prefix('.')?)?;
            Some(Self { objective, route })
        })
    }

    /// Whether it is measured by the requests of this load.
    pub fn includes(&self, load: &Load) -> bool {
        load.route == self.route
            && match self.objective {
                ObjectiveId::FailoverMttr => load.workload.stores_a_version(),
                ObjectiveId::AuthSuccess => load.workload.is_login(),
                _ => true,
            }
    }
}

impl ObjectiveId {
    /// The objective of an id, with or without a route.
    pub fn from_id(id: &str) -> Option<Self> {
        Self::from_name(id).or_else(|| RoutedObjective::from_id(id).map(|routed| routed.objective))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_route_follows_the_id_of_an_objective_that_is_measured_by_route() {
        let objective = ObjectiveId::FailoverMttr;
        let route = Route::Service("lb.example".into());
        assert_eq!(
            RoutedObjective::from_id("failover.mttr.service:lb.example"),
            Some(RoutedObjective { objective, route })
        );
        assert_eq!(ObjectiveId::from_id("availability.leader"), Some(ObjectiveId::Availability));
        for id in ["failover.mttr", "failover.mttr.haproxy", "failover.mttr.service:", "failover.rpo.leader"]
        {
            assert_eq!(RoutedObjective::from_id(id), None, "{id}");
        }
    }
}
