//! Checks a timeline: one fault per step, a suitable target, possible times, and no two faults on one node at
//! the same time.

use super::{corruption, link, maintenance, members, resource_fault, target};
use crate::error_collector::{ErrorCollector, check_all, node_ids, words_or_nodes};
use crate::raw::step::{RawAim, RawFault, RawOptions, RawStep};
use crate::spanned::Spanned;
use crate::yaml::shorten;
use std::time::Duration;
use vaultquake_model::{Aim, FaultKind, HandOver, NodeId, NodeIds, Span, Step, Target, TargetSeal, When};

const EXPIRE_TTL_MAX: Span = Span::from_secs(5 * 60);
const REPEATS_MAX: u16 = 100;
/// A smaller cluster has no minority: losing any node breaks the quorum.
const NODES_MIN_FOR_MINORITY: u8 = 3;
pub(crate) const STEPS_MAX: usize = 100;
const STORM_MAX: u32 = 20_000;
/// After a network fault is healed, probe packets check the links.
const LINKS_PROVEN_WITHIN: Duration = Duration::from_secs(5);

/// Returns the steps sorted by time.
pub(crate) fn check(
    checker: &mut ErrorCollector,
    raw: &[Spanned<RawStep>],
    nodes: Option<u8>,
) -> Option<Vec<Step>> {
    if let Some(excess) = raw.get(STEPS_MAX) {
        let message = format!("more than {STEPS_MAX} steps");
        return checker.reject(excess, message, "split the scenario, or use `times`");
    }
    let all = members::with_joining(nodes, raw);
    let steps = check_all(raw, |line| step(checker, line, all))?;
    let mut placed: Vec<(&Spanned<RawStep>, Step)> = raw.iter().zip(steps).collect();
    placed.sort_by_key(|(_, step)| step.at);
    // Nobody knows how long these take, so what follows them waits.
    let is_operation = |step: &Step| {
        step.aim.is_some() || matches!(step.fault, FaultKind::MigrateSeal | FaultKind::ForceRestore)
    };
    for (_, step) in placed.iter_mut().skip_while(|(_, step)| !is_operation(step)).skip(1) {
        if step.when.is_due() {
            step.when = When::Whole;
        }
    }
    no_overlap(checker, &placed);
    members::check(checker, &placed, nodes);
    Some(placed.into_iter().map(|(_, step)| step).collect())
}

fn step(checker: &mut ErrorCollector, line: &Spanned<RawStep>, nodes: Option<u8>) -> Option<Step> {
    let raw = &line.value.options;
    let at = checker.quantity::<Span>(&raw.at);
    let jitter = checker.span_or(raw.jitter.as_ref(), Span::default());
    let given = fault(checker, line)?;
    let fault = given.kind;
    let target = target(checker, given, nodes);
    let heal_after = heal_after(checker, line, fault, target.as_ref());
    let ttl = ttl(checker, line, fault, target.as_ref());
    let count = count(checker, line, fault);
    let link = link::check(checker, line, given, nodes);
    let strain = resource_fault::check(checker, line, given);
    let rest = rest(checker, raw, target.as_ref());
    let hand_over = hand_over(checker, raw, fault);
    let when = when(checker, raw);
    let to = successor(checker, raw, fault, nodes)?;
    let to_seal = target_seal(checker, line, fault)?;
    let renewed_on_disk =
        switch(checker, fault, "renewed_on_disk", raw.renewed_on_disk.as_ref())?.unwrap_or(false);
    let restart_sealed = switch(checker, fault, "restart_sealed", raw.restart_sealed.as_ref())?;
    let source_runs = switch(checker, fault, "source_runs", raw.source_runs.as_ref())?.unwrap_or(false);
    let corruption = corruption::check(checker, raw, given, nodes)?;
    let at = at?;
    let jitter = jitter?;
    let target = target?;
    let heal_after = heal_after?;
    let ttl = ttl?;
    let link = link?;
    let strain = strain?;
    let rest = rest?;
    let hand_over = hand_over?;
    let when = when?;
    let count = count?;
    link::flap_fits(checker, raw, link.as_ref(), heal_after)?;
    let heal_on_failover = heal_on_failover(checker, raw, fault, &target, heal_after)?;
    let plain = Step::plain(at, fault, target, heal_after);
    let mut step = Step {
        jitter,
        ttl,
        link,
        strain,
        rest,
        hand_over,
        when,
        count,
        corruption,
        to,
        to_seal,
        renewed_on_disk,
        restart_sealed,
        source_runs,
        heal_on_failover,
        ..plain
    };
    maintenance::add_options(checker, raw, &mut step)?;
    (step.times, step.every) = repetition(checker, raw, &step)?;
    if let Some(text) = &raw.aim {
        step.aim = Some(checker.variant(text, "moment", &Aim::ALL, Aim::name)?);
        if step.times > 1 {
            checker.error(text, "a step with `aim` cannot be repeated", "write it several times");
        }
    }
    Some(step)
}

/// The fault of a step. Each step must have exactly one.
fn fault<'r>(checker: &mut ErrorCollector, line: &'r Spanned<RawStep>) -> Option<&'r RawFault> {
    match &line.value.faults[..] {
        [only] => Some(only),
        [] => {
            let kinds = FaultKind::CATALOGUE.iter().copied().map(FaultKind::name);
            let help = format!(
                "add the kind of fault and its target, such as `kill: leader`; possible kinds: {}",
                crate::suggest::list(kinds)
            );
            checker.reject(line, "this step has no fault", help)
        }
        [first, second, ..] => {
            let message = format!("this step has two faults: `{}` and `{}`", first.kind, second.kind);
            checker.reject(&second.aim, message, "use a separate step for each, with its own `at`")
        }
    }
}

fn target(checker: &mut ErrorCollector, given: &RawFault, nodes: Option<u8>) -> Option<Target> {
    let fault = given.kind;
    let text = &given.aim;
    let word = match &text.value {
        RawAim::Word(word) => word.as_str(),
        RawAim::List(list) => return target::several(checker, given, list, nodes),
        RawAim::Map(_) => return Some(Target::Named),
    };
    if fault == FaultKind::Join {
        // `members` checks the id.
        return Some(Target::from(word));
    }
    let allowed = fault.aims().words;
    if allowed.contains(&word) {
        let target = Target::from(word);
        if let Some(nodes) = nodes.filter(|nodes| *nodes < NODES_MIN_FOR_MINORITY)
            && target == Target::Minority
        {
            let message = format!("a blueprint of {nodes} nodes has no minority that it can lose");
            let help = "aim at `leader`, or take a blueprint of three nodes or more";
            return checker.reject(text, message, help);
        }
        return Some(target);
    }
    let takes_nodes = matches!(fault.aims().nodes, NodeIds::One | NodeIds::Several);
    let is_node = |nodes| node_ids(nodes).iter().any(|id| id == word);
    let is_word = Target::is_word(word);
    if takes_nodes && !is_word && nodes.is_none_or(is_node) {
        return Some(Target::from(word));
    }
    let help = match (takes_nodes, nodes) {
        (true, Some(nodes)) => words_or_nodes(word, allowed, nodes),
        _ => format!("possible values: {}", crate::suggest::choice(allowed.iter().copied(), None)),
    };
    let message = if is_word || (!takes_nodes && nodes.is_some_and(is_node)) {
        format!("`{fault}` does not support the target `{word}`")
    } else {
        format!("unknown target `{}`", shorten(word))
    };
    checker.reject(text, message, help)
}

/// Outer `None`: an error was found. Inner `None`: it is not healed.
fn heal_after(
    checker: &mut ErrorCollector,
    line: &Spanned<RawStep>,
    fault: FaultKind,
    target: Option<&Target>,
) -> Option<Option<Span>> {
    match &line.value.options.heal_after {
        Some(text) if fault.is_one_shot() => {
            let help = format!("remove `heal_after`: after `{fault}` there is nothing to heal");
            checker.reject(text, format!("`{fault}` takes no `heal_after`"), help)
        }
        Some(text) => checker
            .positive_span(text, "a fault that is healed at once proves nothing; write for example 15s")
            .map(Some),
        None if fault.is_one_shot() => Some(None),
        None if fault.may_stay_down() && target.is_none_or(members::may_stay_down) => Some(None),
        None if fault.heals_itself_after().is_some() => Some(fault.heals_itself_after()),
        None => {
            let help = "add when it is healed, such as `heal_after: 15s`: only single nodes that are killed \
                        or stopped may stay down";
            checker.reject(line, format!("`{fault}` needs `heal_after`"), help)
        }
    }
}

/// Outer `None`: an error was found.
fn rest(checker: &mut ErrorCollector, raw: &RawOptions, target: Option<&Target>) -> Option<Option<Span>> {
    match (&raw.rest, target) {
        (None, _) => Some(None),
        (Some(text), Some(other)) if *other != Target::Each && raw.when.is_none() => {
            let help = "with several steps, set the time between them with `at`, or add `when: whole`";
            let message = format!("`rest` works only with the target `each`, not with `{other}`");
            checker.reject(text, message, help)
        }
        (Some(text), _) => {
            checker.positive_span(text, "leave it out if the next node may follow immediately").map(Some)
        }
    }
}

/// `None`: an error was found.
fn when(checker: &mut ErrorCollector, raw: &RawOptions) -> Option<When> {
    let Some(text) = &raw.when else { return Some(When::Due) };
    checker.variant(text, "state to wait for", &When::ASKED, When::name)
}

/// Outer `None`: an error was found.
fn successor(
    checker: &mut ErrorCollector,
    raw: &RawOptions,
    fault: FaultKind,
    nodes: Option<u8>,
) -> Option<Option<NodeId>> {
    if fault == FaultKind::MigrateSeal {
        return Some(None);
    }
    let Some(text) = &raw.to else { return Some(None) };
    checker.belongs(fault, "to", &raw.to, "`to` belongs to `step-down` and `migrate-seal`")?;
    let ids = node_ids(nodes?);
    checker
        .one_of(text, "node", ids.iter().map(|id| (id.as_str(), id.as_str())))
        .map(|id| Some(NodeId::new(id)))
}

/// Outer `None`: an error was found.
fn target_seal(
    checker: &mut ErrorCollector,
    line: &Spanned<RawStep>,
    fault: FaultKind,
) -> Option<Option<TargetSeal>> {
    match &line.value.options.to {
        _ if fault != FaultKind::MigrateSeal => Some(None),
        Some(text) => checker.variant(text, "seal", &TargetSeal::ALL, TargetSeal::name).map(Some),
        None => checker.reject(line, "`migrate-seal` needs `to`", "add the new seal, such as `to: transit`"),
    }
}

/// `None`: an error was found.
fn switch(
    checker: &mut ErrorCollector,
    fault: FaultKind,
    name: &str,
    given: Option<&Spanned<bool>>,
) -> Option<Option<bool>> {
    let Some(flag) = given else { return Some(None) };
    if !fault.takes(name) {
        let owner = FaultKind::CATALOGUE.iter().find(|kind| kind.takes(name))?;
        let message = format!("`{fault}` takes no `{name}`");
        return checker.reject(flag, message, format!("it belongs to `{owner}`"));
    }
    Some(Some(flag.value))
}

fn heal_on_failover(
    checker: &mut ErrorCollector,
    raw: &RawOptions,
    fault: FaultKind,
    target: &Target,
    heal_after: Option<Span>,
) -> Option<bool> {
    let given = raw.heal_on_failover.as_ref();
    switch(checker, fault, "heal_on_failover", given)?;
    let Some(flag) = given.filter(|flag| flag.value) else { return Some(false) };
    if *target != Target::Leader {
        let message = format!("`heal_on_failover` does not fit the target `{target}`");
        checker.error(flag, message, "use `kill: leader`, or remove `heal_on_failover`");
    } else if heal_after.is_none() {
        let help = "add the longest wait for a failover, such as `heal_after: 50s`";
        checker.error(flag, "`heal_on_failover` needs `heal_after`", help);
    } else {
        return Some(true);
    }
    None
}

/// Outer `None`: an error was found.
fn hand_over(checker: &mut ErrorCollector, raw: &RawOptions, fault: FaultKind) -> Option<Option<HandOver>> {
    let Some(text) = &raw.hand_over else {
        return Some(fault.installs().map(|_| HandOver::default()));
    };
    let help = "`hand_over` belongs to `upgrade` and `downgrade`; elsewhere use `stop: leader` or \
                    `step-down: leader`";
    checker.belongs(fault, "hand_over", &raw.hand_over, help)?;
    checker.variant(text, "way to hand over", &HandOver::ALL, HandOver::name).map(Some)
}

/// Outer `None`: an error was found.
fn count(checker: &mut ErrorCollector, line: &Spanned<RawStep>, fault: FaultKind) -> Option<Option<u32>> {
    match (&line.value.options.count, fault.takes("count")) {
        (None, false) => Some(None),
        (None, true) => {
            checker.reject(line, "`storm` needs `count`", "add the number, such as `count: 10000`")
        }
        (Some(text), false) => {
            checker.reject(text, format!("`{fault}` takes no `count`"), "`count` belongs to `storm` only")
        }
        (Some(text), true) if line.value.aims_at("leases").next().is_some() => {
            super::fill::number_below_a_fill(checker, text, STORM_MAX, "leases").map(Some)
        }
        (Some(text), true) => checker.number(text, 1..=STORM_MAX).map(Some),
    }
}

/// Outer `None`: an error was found.
fn ttl(
    checker: &mut ErrorCollector,
    line: &Spanned<RawStep>,
    fault: FaultKind,
    target: Option<&Target>,
) -> Option<Option<Span>> {
    let raw = &line.value.options;
    if raw.ttl.is_none() && fault == FaultKind::Storm {
        return Some(None);
    }
    match (&raw.ttl, fault == FaultKind::Expire || target == Some(&Target::Leases)) {
        (None, false) => Some(None),
        (None, true) => {
            let help = "add the TTL to test, such as `ttl: 5s`; reports show it next to the promise";
            checker.reject(line, "`expire` needs `ttl`", help)
        }
        (Some(text), false) => checker.reject(
            text,
            format!("`{fault}` takes no `ttl`"),
            "`ttl` belongs to `expire` and `storm: leases`",
        ),
        (Some(text), true) => {
            let ttl = checker.quantity::<Span>(text)?;
            let is_whole = ttl.0.subsec_nanos() == 0 && !ttl.0.is_zero();
            if !is_whole || ttl > EXPIRE_TTL_MAX {
                let help = if is_whole && fault == FaultKind::Storm {
                    format!(
                        "a storm ends within {EXPIRE_TTL_MAX}; `fill` creates leases that outlast the run"
                    )
                } else {
                    format!("write whole seconds, from 1s to {EXPIRE_TTL_MAX}: servers count in seconds")
                };
                return checker.reject(text, format!("a TTL of {ttl} is not possible here"), help);
            }
            Some(Some(ttl))
        }
    }
}

/// The number of repetitions and the time between them.
fn repetition(checker: &mut ErrorCollector, raw: &RawOptions, step: &Step) -> Option<(u16, Span)> {
    let times = match &raw.times {
        None => 1,
        Some(text) => checker.number(text, 1..=REPEATS_MAX)?,
    };
    match (&raw.times, &raw.every) {
        (Some(text), _) if times > 1 && step.target == Target::Each => {
            let help = "the end of a round is not known in advance; use `vaultquake run --repeat`";
            checker.reject(text, "`each` cannot be repeated", help)
        }
        (Some(text), None) if times > 1 => {
            checker.reject(text, "`times` needs `every`", "add the time between them, such as `every: 30s`")
        }
        (_, Some(every)) if times == 1 => {
            let help = "add the number of times, such as `times: 3`, or remove `every`";
            checker.reject(every, "`every` needs `times`", help)
        }
        (_, None) => Some((times, Span::default())),
        (_, Some(text)) => {
            let every = checker.positive_span(text, "there must be time between repetitions")?;
            let taken = Span(hold_length(step) + step.jitter.0);
            if every <= taken {
                let help = format!("one repetition takes up to {taken}; make `every` longer than that");
                let message = format!("`{}` starts again before it is healed", step.fault);
                return checker.reject(text, message, help);
            }
            Some((times, every))
        }
    }
}

fn hold_length(step: &Step) -> Duration {
    step.heal_after.or(step.ttl).unwrap_or_default().0 + step.rest.unwrap_or_default().0
}

/// The end of the last repetition, from the start of the timeline. For `each` this is the minimum, because
/// the waiting times between the nodes are not known.
pub(crate) fn end_of(step: &Step, nodes: u8) -> Span {
    let rounds = if step.target == Target::Each { u32::from(nodes) } else { 1 };
    let repeats = u32::from(step.times.saturating_sub(1));
    Span(step.at.0 + step.jitter.0 + step.every.0 * repeats + hold_length(step) * rounds)
}

/// Maximum length of the whole timeline.
pub(crate) fn length(timeline: &[Step], nodes: u8) -> Span {
    timeline.iter().map(|step| end_of(step, nodes)).max().unwrap_or_default()
}

/// Two faults may overlap only if both name a node id, because one fault can change which node `leader` is.
fn no_overlap(checker: &mut ErrorCollector, placed: &[(&Spanned<RawStep>, Step)]) {
    for (index, (line, later)) in placed.iter().enumerate() {
        let conflict = placed[..index].iter().find(|(_, earlier)| overlap(earlier, later));
        let Some((earlier_line, earlier)) = conflict else { continue };
        let location = format!("line {}", earlier_line.referenced.line());
        let message = format!(
            "`{}: {}` may start while `{}: {}` ({location}) is still active",
            later.fault, later.target, earlier.fault, earlier.target
        );
        let help = if !earlier.when.is_due() {
            "the start of the other is not known in advance; let this one wait too, with `when: whole`"
        } else if may_enclose(earlier, later) && later.target != Target::Each {
            "let it begin after the other has begun and end before the other is healed, or start it after that"
        } else if earlier.target == Target::Each {
            "the end of `each` is not known in advance; put it last, or in a separate scenario"
        } else if earlier.target == Target::Storage || later.target == Target::Storage {
            "a fault of the storage affects every node; start the next fault after its end"
        } else if earlier.fault.is_of_links() || later.fault.is_of_links() {
            "a network fault affects every node; start the next fault at least 5s after its end"
        } else {
            "start it after the other is healed, or give each a different node id as its target"
        };
        checker.error(line, message, help);
    }
}

/// Whether `b`, the later step, could start too early.
fn overlap(a: &Step, b: &Step) -> bool {
    // It waits until all earlier faults are over.
    if !b.when.is_due() {
        return false;
    }
    if a.fault.is_of_credentials() || b.fault.is_of_credentials() {
        return false;
    }
    // A service beside the cluster and the cluster itself may be disturbed at the same time, but each only
    // once. The storage counts as part of the cluster, because no node can be healed without it.
    let is_beside = |step: &Step| step.target.is_external_service() && step.target != Target::Storage;
    if (is_beside(a) || is_beside(b)) && a.target != b.target {
        return false;
    }
    // A network fault affects the links of every node, and no other fault may disturb its proof.
    let of_links = a.fault.is_of_links() || b.fault.is_of_links();
    // No role means a node that has not joined yet.
    if b.fault == FaultKind::Join && a.when.is_due() && !of_links {
        return false;
    }
    let of_a = a.target.node_ids();
    let of_b = b.target.node_ids();
    let are_named = !of_a.is_empty() && !of_b.is_empty();
    if are_named && !of_links && of_a.iter().all(|node| !of_b.contains(node)) {
        return false;
    }
    windows(a).any(|(a_start, a_end)| {
        // A node has to report its time when its clock is set, and when it is set right.
        let is_inside =
            |start, end| may_enclose(a, b) && a_start + a.jitter.0 < start && end < a_end - a.jitter.0;
        windows(b).any(|(b_start, b_end)| a_start <= b_end && b_start <= a_end && !is_inside(b_start, b_end))
    })
}

/// Whether `inner` may begin and end while `outer` lasts.
fn may_enclose(outer: &Step, inner: &Step) -> bool {
    matches!(outer.fault, FaultKind::Clock | FaultKind::DrainBalancer)
        && outer.when.is_due()
        && inner.fault != outer.fault
        && !inner.stays_down()
}

/// The time windows in which the repetitions affect their nodes.
fn windows(step: &Step) -> impl Iterator<Item = (Duration, Duration)> {
    (0..u32::from(step.times)).map(|repeat| {
        let start = step.at.0 + step.every.0 * repeat;
        let end = match step.target {
            Target::Each => Duration::MAX,
            _ if !step.when.is_due() => Duration::MAX,
            _ if step.fault.is_of_links() && !step.target.is_external_service() => {
                start + step.jitter.0 + hold_length(step) + LINKS_PROVEN_WITHIN
            }
            _ => start + step.jitter.0 + hold_length(step),
        };
        (start, end)
    })
}
