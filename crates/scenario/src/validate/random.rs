//! Checks `random`: possible faults, useful weights, ranges in order, and targets that leave a majority if
//! the quorum must be kept.

use super::timeline::STEPS_MAX;
use crate::error_collector::ErrorCollector;
use crate::raw::RawRandom;
use crate::schema_values::AIMS;
use crate::spanned::Spanned;
use crate::yaml::{Text, shorten};
use std::collections::BTreeMap;
use vaultquake_model::{FaultKind, Quorum, RandomFaults, Span, SpanRange, Target};

const WEIGHT_MAX: u16 = 1000;
/// A smaller cluster has no majority without one of its nodes.
const NODES_MIN: u8 = 3;

/// Outer `None`: an error was found.
pub(crate) fn check(
    checker: &mut ErrorCollector,
    raw: Option<&Spanned<RawRandom>>,
    has_timeline: bool,
    nodes: Option<u8>,
) -> Option<Option<RandomFaults>> {
    let Some(spanned) = raw else { return Some(None) };
    let raw = &spanned.value;
    if has_timeline {
        let help = "remove one of them: the random faults become the timeline";
        return checker.reject(spanned, "`random` cannot be combined with `timeline`", help);
    }
    let lasting = checker.positive_span(&raw.lasting, "add the time during which faults start, such as 60s");
    let every = range(checker, &raw.every, "such as 5s to 12s");
    let lasts = range(checker, &raw.lasts, "a fault that is healed at once proves nothing");
    let quorum = match &raw.quorum {
        None => Some(Quorum::default()),
        Some(text) => checker.variant(text, "rule for the quorum", &Quorum::ALL, Quorum::name),
    };
    let faults = weighted(checker, &raw.faults, "faults", fault_named);
    let targets = match &raw.targets {
        None => Some(vec![(Target::Leader, 1), (Target::Follower, 1)]),
        Some(raw) => weighted(checker, raw, "targets", aim_named),
    };
    let lasting = lasting?;
    let every = every?;
    let lasts = lasts?;
    let quorum = quorum?;
    let random = RandomFaults { lasting, every, lasts, faults: faults?, targets: targets?, quorum };
    let fits = not_too_many(checker, raw, &random)
        & check_targets(checker, raw, &random)
        & leaves_a_majority(checker, spanned, &random, nodes);
    if fits { Some(Some(random)) } else { None }
}

/// `5s to 12s`, or `8s` for a fixed duration.
fn range(checker: &mut ErrorCollector, text: &Text, reason_against_zero: &str) -> Option<SpanRange> {
    let part = |piece: &str| Spanned::new(piece.trim().to_owned(), text.referenced);
    let (from, to) = text.value.split_once(" to ").unwrap_or((&text.value, &text.value));
    let from = checker.positive_span(&part(from), reason_against_zero)?;
    let to = checker.quantity::<Span>(&part(to))?;
    if to < from {
        let help = format!("put the shorter time first: `{to} to {from}`");
        return checker.reject(text, format!("the range from {from} to {to} is empty"), help);
    }
    Some(SpanRange { from, to })
}

/// A map of words to weights. Its keys have no position of their own, so errors point at the weight.
fn weighted<T>(
    checker: &mut ErrorCollector,
    raw: &Spanned<BTreeMap<String, Text>>,
    key: &str,
    named: impl Fn(&mut ErrorCollector, &str, &Text) -> Option<T>,
) -> Option<Vec<(T, u16)>> {
    let read = |checker: &mut ErrorCollector, word: &String, text: &Text| {
        let named = named(checker, word, text);
        let weight = checker.number(text, 0..=WEIGHT_MAX);
        Some((named?, weight?))
    };
    let all: Vec<Option<(T, u16)>> = raw.value.iter().map(|(word, text)| read(checker, word, text)).collect();
    let all: Vec<(T, u16)> = all.into_iter().collect::<Option<_>>()?;
    let possible: Vec<_> = all.into_iter().filter(|(_, weight)| *weight > 0).collect();
    if possible.is_empty() {
        let help = match key {
            "faults" => "give at least one a weight, such as `faults: { kill: 3, pause: 1 }`",
            _ => {
                "give at least one a weight, such as `targets: { leader: 1, follower: 1 }`, or remove \
                 `targets`"
            }
        };
        return checker.reject(raw, format!("`{key}` has no entry with a weight above 0"), help);
    }
    Some(possible)
}

fn fault_named(checker: &mut ErrorCollector, word: &str, spanned: &Text) -> Option<FaultKind> {
    let found = FaultKind::CATALOGUE.iter().copied().find(|kind| kind.name() == word);
    let kinds = RandomFaults::POSSIBLE.iter().map(|kind| kind.name());
    match found {
        Some(kind) if RandomFaults::POSSIBLE.contains(&kind) => return Some(kind),
        Some(kind) => {
            let help = format!(
                "it needs more than a target and a time; possible kinds: {}",
                crate::suggest::list(kinds)
            );
            checker.error(spanned, format!("`{kind}` cannot be a random fault"), help);
        }
        None => {
            let message = format!("unknown fault `{}`", shorten(word));
            checker.error(spanned, message, crate::suggest::suggest(word, kinds));
        }
    }
    None
}

fn aim_named(checker: &mut ErrorCollector, word: &str, spanned: &Text) -> Option<Target> {
    if AIMS.contains(&word) {
        return Some(Target::from(word));
    }
    let message = format!("unknown target `{}`", shorten(word));
    checker.reject(spanned, message, crate::suggest::suggest(word, AIMS))
}

fn not_too_many(checker: &mut ErrorCollector, raw: &RawRandom, random: &RandomFaults) -> bool {
    let most = random.lasting.0.as_secs_f64() / random.every.from.0.as_secs_f64();
    if most < STEPS_MAX as f64 {
        return true;
    }
    let help = format!(
        "at most {STEPS_MAX} are possible in a file; use `vaultquake run --for` or `--repeat` for more"
    );
    checker.error(&raw.every, format!("up to {:.0} faults in {}", most + 1.0, random.lasting), help);
    false
}

/// Only the leader can step down, and only a single node can be a bridge.
fn check_targets(checker: &mut ErrorCollector, raw: &RawRandom, random: &RandomFaults) -> bool {
    let mut fine = true;
    for (kind, _) in &random.faults {
        if possible_aims(random, *kind).next().is_none() {
            let help = format!("possible values: {}", crate::suggest::choice(drawable(*kind), None));
            let spanned = &raw.faults.value[kind.name()];
            checker.error(spanned, format!("`{kind}` supports none of the targets"), help);
            fine = false;
        }
    }
    fine
}

fn drawable(kind: FaultKind) -> impl Iterator<Item = &'static str> {
    kind.aims().words.iter().copied().filter(|word| AIMS.contains(word))
}

/// The targets, with their weights, that this kind of fault supports.
pub(crate) fn possible_aims(random: &RandomFaults, kind: FaultKind) -> impl Iterator<Item = &(Target, u16)> {
    random.targets.iter().filter(move |(target, _)| drawable(kind).any(|word| Target::from(word) == *target))
}

fn leaves_a_majority(
    checker: &mut ErrorCollector,
    spanned: &Spanned<RawRandom>,
    random: &RandomFaults,
    nodes: Option<u8>,
) -> bool {
    if random.quorum == Quorum::MayBreak {
        return true;
    }
    if let Some(nodes) = nodes.filter(|nodes| *nodes < NODES_MIN) {
        let message = format!("a cluster with {nodes} nodes has no majority if one of them fails");
        checker.error(spanned, message, "write `quorum: may-break`, or use a blueprint with three nodes");
        return false;
    }
    let Some(targets) = &spanned.value.targets else { return true };
    let mut fine = true;
    for word in ["majority", "all"] {
        if let Some(text) = targets.value.get(word).filter(|text| text.value.trim() != "0") {
            let message = format!("`{word}` breaks the quorum, which must be kept");
            checker.error(
                text,
                message,
                "write `quorum: may-break`, or use the targets `leader` and `follower`",
            );
            fine = false;
        }
    }
    fine
}
