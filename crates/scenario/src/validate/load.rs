//! Checks loads: known words, possible rates, no duplicates, at most one ramp.

use super::{program, request, request_conflicts, token_ttl};
use crate::error_collector::{ErrorCollector, node_ids, words_or_nodes};
use crate::raw::{RawLoad, RawRamp, RawRate};
use crate::spanned::Spanned;
use crate::yaml::{Text, shorten};
use serde_saphyr::Location;
use std::collections::HashMap;
use vaultquake_model::{
    Arrivals, Blueprint, Connections, Load, LoadOptions, Rate, RatePlan, Route, Span, Workload,
};

/// The harness cannot send more from one machine. Above this rate it would measure itself.
const TOTAL_RATE_MAX: f64 = 50_000.0;
const STAGES_MAX: usize = 500;
const ROUTES: [&str; 4] = ["leader", "any", "standby", "healthy"];
const SERVICES: &str = "`service:ID` goes through the load balancer with this id in `balancers`, or in \
                        `services` of the attach file, or through an Agent or Proxy in `clients`; \
                        Kubernetes has `service:active`, `service:standby` and `service:all`";

pub(crate) fn check(
    checker: &mut ErrorCollector,
    raw: &Spanned<Vec<Spanned<RawLoad>>>,
    blueprint: Option<&Blueprint>,
) -> Option<Vec<Load>> {
    let help = "write at least one line such as `- { workload: kv2.read, route: any, rate: 150/s }`";
    checker.not_empty(raw, "load", help)?;
    no_line_twice(checker, &raw.value);
    let lines = raw.value.iter().map(|line| {
        let mut load = load(checker, &line.value, blueprint)?;
        load.options = request::check(checker, &line.value, &mut load)?;
        Some(load)
    });
    let lines: Vec<_> = lines.collect();
    let loads: Vec<Load> = lines.into_iter().collect::<Option<_>>()?;
    check_requests(checker, &raw.value, &loads, blueprint);
    token_ttl::one_for_each_workload(checker, &raw.value, &loads);
    check_revocations(checker, &raw.value, &loads);

    let total: f64 = loads.iter().map(|load| load.rate.highest()).sum();
    if total > TOTAL_RATE_MAX {
        return checker.reject(
            raw,
            format!("all loads together send {total:.0} requests per second"),
            format!(
                "above about {TOTAL_RATE_MAX:.0}/s the results would show the limits of this machine; use \
                 lower rates"
            ),
        );
    }
    let is_ramp = |line: &&Spanned<RawLoad>| matches!(line.value.rate.value, RawRate::Ramp(_));
    if let Some(second) = raw.value.iter().filter(is_ramp).nth(1) {
        let help =
            "use a fixed rate for one of them: with two ramps, it is unclear which one caused a failure";
        return checker.reject(&second.value.rate, "only one load can have a ramp", help);
    }
    Some(loads)
}

/// What the lines' own requests and sizes mean for the other lines.
fn check_requests(
    checker: &mut ErrorCollector,
    lines: &[Spanned<RawLoad>],
    loads: &[Load],
    blueprint: Option<&Blueprint>,
) {
    let mut secret_size = None;
    let mut named = HashMap::new();
    for (line, load) in lines.iter().zip(loads) {
        let options = &load.options;
        let Some(request) = &options.request else {
            if options.size.is_some_and(|size| *secret_size.get_or_insert(size) != size) {
                let help = "all KV loads share their secrets; give `size` once, or use `workload: request`";
                checker.error(line, "the load's secrets can have only one size", help);
            }
            continue;
        };
        let site = line.value.from.as_ref().map(|site| &site.value);
        if let Some(earlier) =
            named.insert((load.workload, &load.route, &options.name, site), line.referenced)
        {
            let message = format!("`{}` via `{}` appears twice", load.workload, load.route);
            checker.error(line, message, format!("give it another `name` than line {}", earlier.line()));
        }
        let setup = request.setup.iter().map(|setup| (&setup.write, true));
        let mut paths = request.with_effects().map(|it| (&it.path, !it.method.reads())).chain(setup);
        let conflict =
            paths.find_map(|(path, changes)| request_conflicts::conflict(path, changes, blueprint?, loads));
        if let Some((message, help)) = conflict {
            checker.error(line, message, help);
        }
    }
}

/// Without `blueprint`, because it has errors, every engine and every node id is accepted.
fn load(checker: &mut ErrorCollector, raw: &RawLoad, blueprint: Option<&Blueprint>) -> Option<Load> {
    let workload = checker.variant(&raw.workload, "workload", Workload::CATALOGUE, Workload::name);
    if let (Some(blueprint), Some(engine)) = (blueprint, workload.and_then(Workload::engine)) {
        let mut mounted: Vec<&str> = blueprint.in_use().map(|mount| mount.engine.name()).collect();
        mounted.dedup();
        if !mounted.contains(&engine) {
            let message = format!("the blueprint `{}` has no engine `{engine}`", blueprint.name);
            let has = crate::suggest::list(mounted);
            let help =
                format!("it has {has}; use another blueprint, such as `workflow`, or another workload");
            checker.error(&raw.workload, message, help);
        }
    }
    if workload == Some(Workload::CertLogin) && blueprint.is_some_and(|blueprint| !blueprint.tls.enabled) {
        let help = "clients show their certificate in the handshake; use a blueprint with TLS";
        checker.error(&raw.workload, "`cert.login` needs TLS", help);
    }
    let workload = workload.and_then(|workload| in_the_mount(checker, &raw.workload, workload, blueprint));
    let route = route(checker, &raw.route, blueprint.map(|blueprint| blueprint.nodes));
    let rate = match &raw.rate.value {
        RawRate::Fixed(text) => {
            let text = Spanned::new(text.clone(), raw.rate.referenced);
            checker.quantity(&text).map(RatePlan::Constant)
        }
        RawRate::Ramp(raw) => ramp(checker, raw),
    };
    let known = [("constant", Arrivals::Constant), ("poisson", Arrivals::Poisson)];
    let arrivals = match &raw.arrivals {
        None => Some(Arrivals::default()),
        Some(text) => checker.one_of(text, "kind of arrivals", known),
    };
    let connections = connections(checker, raw.connections.as_ref(), workload);
    let program = program::check(checker, raw, workload, rate.as_ref());
    let workload = workload?;
    let route = route?;
    let rate = rate?;
    let arrivals = arrivals?;
    let connections = connections?;
    let program = program?;
    Some(Load { workload, route, rate, arrivals, connections, program, options: LoadOptions::default() })
}

/// The version of the blueprint's KV mount decides which requests are sent, so that a scenario works with
/// either.
fn in_the_mount(
    checker: &mut ErrorCollector,
    text: &Text,
    workload: Workload,
    blueprint: Option<&Blueprint>,
) -> Option<Workload> {
    let Some((path, kv)) = blueprint.and_then(Blueprint::kv) else { return Some(workload) };
    let there = workload.in_kv_version(kv.version);
    if there.is_none() {
        let message =
            format!("`{workload}` is not possible: the KV mount `{path}` has version {}", kv.version);
        let help =
            "it supports `kv1.read` and `kv1.write`; use another workload, or a blueprint with `version: 2`";
        checker.error(text, message, help);
    }
    there
}

fn connections(
    checker: &mut ErrorCollector,
    text: Option<&Text>,
    workload: Option<Workload>,
) -> Option<Connections> {
    let Some(text) = text else { return Some(Connections::default()) };
    if workload == Some(Workload::Program) {
        let help = "remove it: programs open their own connections";
        return checker.reject(text, "the workload `program` does not support `connections`", help);
    }
    checker.variant(text, "kind of connections", &Connections::ALL, Connections::name)
}

/// Each revocation needs a certificate that was issued before.
fn check_revocations(checker: &mut ErrorCollector, lines: &[Spanned<RawLoad>], loads: &[Load]) {
    let rate_of = |op| -> f64 {
        let of_op = loads.iter().filter(|load| load.workload == op);
        of_op.map(|load| load.rate.highest()).sum()
    };
    let issued = rate_of(Workload::PkiIssue);
    let revoked = rate_of(Workload::PkiRevoke);
    let revoking = loads.iter().position(|load| load.workload == Workload::PkiRevoke);
    if revoked > issued
        && let Some(line) = revoking.map(|index| &lines[index])
    {
        let message = format!("{revoked}/s certificates are revoked, but only {issued}/s are issued");
        let help = format!("add a load such as `{{ workload: pki.issue, route: any, rate: {revoked}/s }}`");
        checker.error(line, message, help);
    }
}

/// Without `nodes`, because the blueprint has errors, every node id is accepted.
fn route(checker: &mut ErrorCollector, text: &Text, nodes: Option<u8>) -> Option<Route> {
    let word = text.value.as_str();
    let is_known = ROUTES.contains(&word) || Route::named(word).is_some_and(|route| route.is_service());
    if is_known || nodes.is_none_or(|nodes| node_ids(nodes).iter().any(|id| id == word)) {
        return Some(Route::from(word));
    }
    let mut help = words_or_nodes(word, &ROUTES, nodes.unwrap_or_default());
    if Route::named(word).is_none() {
        help += &format!("; {SERVICES}");
    }
    checker.reject(text, format!("unknown route `{}`", shorten(word)), help)
}

fn ramp(checker: &mut ErrorCollector, raw: &RawRamp) -> Option<RatePlan> {
    let from = checker.quantity::<Rate>(&raw.from);
    let to = checker.quantity::<Rate>(&raw.to);
    let growth = growth(checker, &raw.step);
    let every = checker.quantity::<Span>(&raw.every);
    let from = from?;
    let to = to?;
    let growth = growth?;
    let every = every?;
    if to <= from {
        let message = format!("the ramp goes from {from} to {to}");
        return checker.reject(&raw.to, message, "`to` must be more than `from`");
    }
    let stages = stages(from, to, growth);
    if stages.len() < 2 {
        let step = shorten(&raw.step.value);
        let message = format!("a step of {step} is more than the whole ramp");
        return checker.reject(&raw.step, message, "make it smaller");
    }
    if every < Span::from_secs(1) {
        let help = "a stage needs a few hundred requests; use at least 1s";
        return checker.reject(&raw.every, format!("stages of {every} are too short"), help);
    }
    if stages.len() > STAGES_MAX {
        let help = format!("at most {STAGES_MAX} are allowed; make `step` larger");
        return checker.reject(&raw.step, format!("this ramp has more than {STAGES_MAX} stages"), help);
    }
    Some(RatePlan::Ramp { stages, every })
}

/// How the rate grows from one stage to the next.
#[derive(Clone, Copy)]
enum Growth {
    By(Rate),
    Times(f64),
}

/// `150/s`, or `x1.5`.
fn growth(checker: &mut ErrorCollector, text: &Text) -> Option<Growth> {
    let Some(factor) = text.value.trim().strip_prefix(['x', '×']) else {
        return checker.quantity::<Rate>(text).map(Growth::By);
    };
    let factor = factor.trim().parse().ok().filter(|factor| (1.05..=10.0).contains(factor));
    if factor.is_none() {
        let message = format!("`{}` is not a valid growth factor", shorten(&text.value));
        checker.error(text, message, "write for example x1.5: more than x1.05, at most x10");
    }
    factor.map(Growth::Times)
}

/// Returns one stage too many if the ramp exceeds the maximum, so that the caller can report it.
fn stages(from: Rate, to: Rate, growth: Growth) -> Vec<Rate> {
    let nth = |n: usize| match growth {
        Growth::By(step) => from.0 + step.0 * n as f64,
        // Rounded to whole requests per second, which are easier to read.
        Growth::Times(factor) => (from.0 * factor.powi(n as i32)).round(),
    };
    // The last step may exceed `to` slightly because of rounding.
    (0..=STAGES_MAX).map(nth).take_while(|rate| *rate <= to.0 + 1e-9).map(Rate).collect()
}

fn no_line_twice(checker: &mut ErrorCollector, lines: &[Spanned<RawLoad>]) {
    let mut first: HashMap<(&str, &str, Option<&str>), Location> = HashMap::new();
    // Requests have names, and are compared once their workloads are known.
    for line in lines.iter().filter(|line| line.value.path.is_none()) {
        let workload = line.value.workload.value.as_str();
        let route = line.value.route.value.as_str();
        // In one mount, the names of both KV versions mean the same.
        let what = workload.strip_prefix("kv1.").or(workload.strip_prefix("kv2.")).unwrap_or(workload);
        let site = line.value.from.as_ref().map(|site| site.value.as_str());
        if let Some(earlier) = first.insert((what, route, site), line.referenced) {
            checker.error(
                line,
                format!("`{}` via `{}` appears twice", shorten(workload), shorten(route)),
                format!(
                    "add its rate to line {}: reports distinguish loads by workload and route",
                    earlier.line()
                ),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ramp_has_as_many_stages_as_fit() {
        let count = |from, to, growth| stages(Rate(from), Rate(to), growth).len();
        assert_eq!(count(500.0, 12_000.0, Growth::By(Rate(500.0))), 24);
        assert_eq!(count(1.0, 2.0, Growth::By(Rate(1.0))), 2);
        assert_eq!(count(0.1, 0.4, Growth::By(Rate(0.1))), 4);
        assert_eq!(stages(Rate(100.0), Rate(500.0), Growth::Times(2.0)), [100.0, 200.0, 400.0].map(Rate));
        assert_eq!(count(1.0, 50_000.0, Growth::By(Rate(0.1))), STAGES_MAX + 1);
    }
}
