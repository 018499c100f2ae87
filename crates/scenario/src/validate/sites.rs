//! Checks the sites of a scenario, and resolves their names in targets and loads.

use super::members;
use crate::error_collector::ErrorCollector;
use crate::raw::RawScenario;
use crate::raw::step::RawAim;
use crate::spanned::Spanned;
use std::collections::BTreeSet;
use vaultquake_model::{FaultKind, NodeIds, Scenario, Sites, SitesError, StatedSites};

/// The sites of a described cluster replace those of the scenario. Outer `None`: an error was found.
pub(crate) fn read(
    checker: &mut ErrorCollector,
    raw: &RawScenario,
    of_cluster: Option<&StatedSites>,
) -> Option<Option<StatedSites>> {
    if let Some(sites) = of_cluster {
        return Some(Some(sites.clone()));
    }
    let Some(stated) = &raw.sites else { return Some(None) };
    or_report(checker, stated, StatedSites::from_json(&stated.value)).map(Some)
}

fn or_report<T, V>(
    checker: &mut ErrorCollector,
    at: &Spanned<V>,
    result: Result<T, SitesError>,
) -> Option<T> {
    match result {
        Ok(value) => Some(value),
        Err(SitesError { problem, help }) => checker.reject(at, problem, help),
    }
}

/// Replaces each site that a step names by its nodes. `step-down` hands over to the first of them.
pub(crate) fn resolve_targets(checker: &mut ErrorCollector, raw: &mut RawScenario, sites: &StatedSites) {
    for step in raw.timeline.iter_mut().flat_map(|timeline| &mut timeline.faults) {
        for fault in &mut step.value.faults {
            let RawAim::Word(word) = &fault.aim.value else { continue };
            let Some(nodes) = sites.members.get(word) else { continue };
            match &nodes[..] {
                [] => checker.error(
                    &fault.aim,
                    format!("the site `{word}` has no nodes"),
                    "aim at another site",
                ),
                [only] => fault.aim.value = RawAim::Word(only.clone()),
                several if fault.kind.aims().nodes == NodeIds::Several => {
                    let located = |node: &String| Spanned::new(node.clone(), fault.aim.referenced);
                    fault.aim.value = RawAim::List(several.iter().map(located).collect());
                }
                several => {
                    let problem =
                        format!("`{}` cannot hit the {} nodes of a site", fault.kind, several.len());
                    checker.error(&fault.aim, problem, "aim at one node, or at a role such as `leader`");
                }
            }
        }
        if step.value.aim(FaultKind::StepDown).is_some()
            && let Some(successor) = &mut step.value.options.to
            && let Some(first) = sites.members.get(&successor.value).and_then(|nodes| nodes.first())
        {
            successor.value.clone_from(first);
        }
    }
}

/// Compares the sites with the nodes and with the loads. Outer `None`: an error was found.
pub(crate) fn check(
    checker: &mut ErrorCollector,
    raw: &RawScenario,
    stated: Option<&StatedSites>,
    nodes: Option<u8>,
) -> Option<Option<Sites>> {
    let senders = || raw.load.value.iter().map(|line| line.value.from.as_ref());
    let Some(stated) = stated else {
        let Some(from) = senders().flatten().next() else { return Some(None) };
        let help = "add them, such as `sites: { east: [n1, n2], west: [n3], round_trip: 18ms }`";
        return checker.reject(from, "`from` names a site, and the cluster has none", help);
    };
    let mut are_known = true;
    for from in senders().flatten() {
        are_known &= or_report(checker, from, stated.check_is_site(&from.value)).is_some();
    }
    let placed = stated.place(nodes?, members::with_joining(nodes, raw.steps())?);
    let mut sites = match &raw.sites {
        Some(key) => or_report(checker, key, placed)?,
        None => or_report(checker, &raw.name, placed)?,
    };
    let named: BTreeSet<Option<&String>> = senders().map(|from| from.map(|from| &from.value)).collect();
    if let [Some(only)] = named.into_iter().collect::<Vec<_>>()[..]
        && stated.clients.is_none()
    {
        sites.clients.clone_from(only);
    }
    if are_known { Some(Some(sites)) } else { None }
}

/// Only a line that is not in the site of the other clients keeps its `from`.
pub(crate) fn put_in_place(raw: &RawScenario, sites: Sites, scenario: &mut Scenario) {
    for (load, line) in scenario.load.iter_mut().zip(&raw.load.value) {
        let from = line.value.from.as_ref().map(|from| from.value.clone());
        load.options.from = from.filter(|from| *from != sites.clients);
    }
    scenario.deployment.sites = Some(sites);
}

#[cfg(test)]
mod tests {
    use crate::emit::{Notes, as_file};
    use crate::scenario_from_text;
    use std::path::Path;
    use vaultquake_model::{NodeId, Scenario, Target};

    const SITES: &str = "sites: { east: [n1, n2], west: [n3], asia: [], round_trip: 18ms }\n";

    fn parse(loads: &[&str], more: &str) -> Result<Scenario, String> {
        let line = |keys: &&str| format!("  - {{ workload: kv2.write, route: leader, rate: 5/s{keys} }}\n");
        let loads: String = loads.iter().map(line).collect();
        let text = format!(
            "name: x\nsummary: It holds.\nblueprint: alphapulse\nexpect: [no-lost-writes]\nload:\n{loads}{more}"
        );
        scenario_from_text(Path::new("x.yaml"), &text).map_err(|errors| errors.to_string())
    }

    fn with_step(step: &str) -> Result<Scenario, String> {
        parse(&[""], &format!("{SITES}timeline: [{{ at: 0s, {step} }}]\n"))
    }

    #[test]
    fn a_site_is_a_target() {
        let target = |step| with_step(step).unwrap().timeline[0].target.clone();
        assert_eq!(target("kill: east, heal_after: 5s"), Target::from("n1+n2"));
        assert_eq!(target("isolate: west, heal_after: 5s"), Target::from("n3"));
        let successor = with_step("step-down: leader, to: west").unwrap().timeline[0].to.clone();
        assert_eq!(successor, Some(NodeId::new("n3")));
        assert!(
            with_step("kill: asia, heal_after: 5s").unwrap_err().contains("the site `asia` has no nodes")
        );
        assert!(with_step("bridge: east, heal_after: 5s").unwrap_err().contains("cannot hit the 2 nodes"));
    }

    #[test]
    fn clients_are_with_the_first_node_unless_all_loads_name_another_site() {
        let clients = |loads| parse(loads, SITES).unwrap().deployment.sites.unwrap().clients;
        assert_eq!(clients(&[""]), "east");
        assert_eq!(clients(&[", from: asia"]), "asia");
        assert!(!parse(&[", from: asia"], SITES).unwrap().has_clients_in_several_sites());
    }

    #[test]
    fn the_same_load_can_come_from_two_sites_and_is_written_as_it_is_read() {
        let scenario = parse(&[", from: east", ", from: asia"], SITES).unwrap();
        assert_eq!([scenario.site_of_load(0), scenario.site_of_load(1)], [Some("east"), Some("asia")]);
        assert_eq!(scenario.load_name(1), "kv2.write from asia via leader");
        let text = as_file(&scenario, "", &Notes::default()).unwrap();
        assert_eq!(scenario_from_text(Path::new("x.yaml"), &text).unwrap(), scenario);
    }

    #[test]
    fn a_load_needs_a_site_that_exists() {
        assert!(parse(&[", from: north"], SITES).unwrap_err().contains("there is no site `north`"));
        assert!(parse(&[", from: east"], "").unwrap_err().contains("the cluster has none"));
    }
}
