//! Checks network faults: options that the kind supports, quantities that can be measured, existing nodes.

use super::storage;
use crate::error_collector::{ErrorCollector, check_all, node_ids, optional, words_or_nodes};
use crate::raw::step::{RawAim, RawFault, RawOptions, RawStep};
use crate::spanned::Spanned;
use crate::yaml::{Text, shorten};
use vaultquake_model::{
    Between, ByteRate, Cut, FaultKind, Grudge, Impairment, LinkFault, NodeId, Shape, Share, Span,
};

/// Longer than every timeout of the servers. The effect would be that of a cut.
const DELAY_MAX: Span = Span::from_secs(10);
/// With a shorter period, half of it would be over before probe packets could confirm it.
const FLAP_MIN: Span = Span::from_secs(2);

/// Outer `None`: an error was found. Inner `None`: not a network fault.
pub(crate) fn check(
    checker: &mut ErrorCollector,
    line: &Spanned<RawStep>,
    given: &RawFault,
    nodes: Option<u8>,
) -> Option<Option<LinkFault>> {
    let raw = &line.value.options;
    let fault = given.kind;
    let aim = &given.aim;
    let belongs = "belongs to `degrade` only";
    let to_cuts = "belongs to faults that cut the network, such as `isolate: leader`";
    let options = [
        ("between", &raw.between, to_cuts),
        ("how", &raw.how, to_cuts),
        ("flap", &raw.flap, to_cuts),
        ("delay", &raw.delay, belongs),
        ("spread", &raw.spread, belongs),
        ("loss", &raw.loss, belongs),
        ("bandwidth", &raw.bandwidth, belongs),
    ];
    check_all(&options, |(key, text, help)| checker.belongs(fault, key, text, &format!("`{key}` {help}")))?;
    let shape = match fault {
        FaultKind::Isolate if aim.value.is("all") => Shape::Apart,
        FaultKind::Isolate => Shape::Group,
        FaultKind::CannotHear => Shape::Deaf,
        FaultKind::CannotSpeak => Shape::Mute,
        FaultKind::Bridge => Shape::Bridge,
        FaultKind::Ring => Shape::Ring,
        FaultKind::Partition => Shape::Grudge(grudge(checker, aim, nodes)?),
        FaultKind::Degrade => Shape::Every,
        _ => return Some(None),
    };
    if fault == FaultKind::Degrade {
        if let Some(service) = slowed_service(given) {
            return if service_takes(checker, raw, service) { Some(None) } else { None };
        }
        let impairment = impairment(checker, line)?;
        return Some(Some(LinkFault { shape, between: Between::Peers, impairment, flap: None }));
    }
    let between = between(checker, raw, fault);
    let cut = how(checker, raw);
    let flap = flap(checker, raw);
    let between = storage::links(checker, raw, (fault, aim.value.is("storage")), between?);
    let impairment = Impairment { cut: Some(cut?), ..Impairment::default() };
    Some(Some(LinkFault { shape, between: between?, impairment, flap: flap? }))
}

/// The service beside the cluster that a `degrade` aims at, if it aims at one.
pub(crate) fn slowed_service(given: &RawFault) -> Option<&'static str> {
    ["kms", "storage"]
        .into_iter()
        .find(|service| given.kind == FaultKind::Degrade && given.aim.value.is(service))
}

/// The link to a service is not part of the network between nodes. It can only be slowed.
fn service_takes(checker: &mut ErrorCollector, raw: &RawOptions, service: &str) -> bool {
    let mut fits = true;
    for (key, text) in [("spread", &raw.spread), ("loss", &raw.loss), ("bandwidth", &raw.bandwidth)] {
        if let Some(text) = text {
            let help = "set only the delay, such as `delay: 1s`";
            checker.error(text, format!("`degrade: {service}` takes no `{key}`"), help);
            fits = false;
        }
    }
    fits
}

/// `cut` names the fault to use instead of an endless delay.
pub(crate) fn delay(checker: &mut ErrorCollector, text: &Text, cut: &str) -> Option<Span> {
    let delay = checker.positive_span(text, "use a delay such as 50ms")?;
    if delay > DELAY_MAX {
        let help =
            format!("at most {DELAY_MAX}; a longer delay looks like a cut, for which there is `{cut}`");
        return checker.reject(text, format!("a delay of {delay} is too long"), help);
    }
    Some(delay)
}

fn between(checker: &mut ErrorCollector, raw: &RawOptions, fault: FaultKind) -> Option<Between> {
    let Some(text) = &raw.between else { return Some(Between::default()) };
    let known = [Between::Peers, Between::Clients, Between::Both, Between::Storage]
        .map(|between| (between.name(), between));
    let between = checker.one_of(text, "kind of link", known)?;
    if between.clients() && matches!(fault, FaultKind::Bridge | FaultKind::Ring | FaultKind::Partition) {
        let help = "to cut off clients, use `isolate`";
        return checker.reject(text, format!("`{fault}` works only between nodes"), help);
    }
    Some(between)
}

fn how(checker: &mut ErrorCollector, raw: &RawOptions) -> Option<Cut> {
    let known = [("black-hole", Cut::BlackHole), ("reject", Cut::Reject)];
    raw.how.as_ref().map_or(Some(Cut::default()), |text| checker.one_of(text, "way to cut", known))
}

/// Outer `None`: an error was found.
fn flap(checker: &mut ErrorCollector, raw: &RawOptions) -> Option<Option<Span>> {
    let Some(text) = &raw.flap else { return Some(None) };
    let flap = checker.quantity::<Span>(text)?;
    if flap < FLAP_MIN {
        let help = format!("use at least {FLAP_MIN}, so that probe packets can confirm each half");
        return checker.reject(text, format!("a period of {flap} is too short"), help);
    }
    Some(Some(flap))
}

/// `None`: an error was found.
pub(crate) fn flap_fits(
    checker: &mut ErrorCollector,
    raw: &RawOptions,
    link: Option<&LinkFault>,
    heal_after: Option<Span>,
) -> Option<()> {
    if let (Some(text), Some(flap), Some(heal_after)) =
        (&raw.flap, link.and_then(|link| link.flap), heal_after)
        && heal_after <= flap
    {
        let help =
            format!("the fault is healed after {heal_after}; make `heal_after` longer than one period");
        return checker.reject(text, format!("a period of {flap} does not fit into `heal_after`"), help);
    }
    Some(())
}

fn impairment(checker: &mut ErrorCollector, line: &Spanned<RawStep>) -> Option<Impairment> {
    let raw = &line.value.options;
    if [&raw.delay, &raw.loss, &raw.bandwidth].iter().all(|text| text.is_none()) {
        match &raw.spread {
            Some(spread) => {
                let help = "add the delay that it varies, such as `delay: 50ms`";
                checker.error(spread, "`spread` needs `delay`", help);
            }
            None => checker.error(
                line,
                "`degrade` needs `delay`, `loss` or `bandwidth`",
                "add at least one of them, such as `delay: 50ms` or `bandwidth: 1MB/s`",
            ),
        }
        return None;
    }
    let delay = optional(&raw.delay, |text| delay(checker, text, "isolate"));
    let spread = optional(&raw.spread, |text| checker.quantity::<Span>(text));
    let loss = optional(&raw.loss, |text| {
        let share = checker.quantity::<Share>(text)?;
        if share.0 <= 0.0 || share.0 >= 1.0 {
            let help = "use a share between 0% and 100%; to lose everything, use a fault that cuts the \
                        network, such as `isolate`";
            return checker.reject(text, format!("a loss of {share} does not degrade a link"), help);
        }
        Some(share.0)
    });
    let bandwidth = optional(&raw.bandwidth, |text| checker.quantity::<ByteRate>(text).map(|rate| rate.0));
    let delay = delay?;
    let spread = spread?;
    let loss = loss?;
    let bytes_per_s = bandwidth?;
    let delay = delay.unwrap_or_default();
    let spread = spread.unwrap_or_default();
    if let (Some(text), true) = (&raw.spread, spread > delay) {
        let help = format!("packets cannot arrive before they are sent; use at most {delay}");
        let message = format!("a spread of {spread} is larger than the delay of {delay}");
        return checker.reject(text, message, help);
    }
    Some(Impairment { cut: None, delay, spread, loss: loss.unwrap_or_default(), bytes_per_s })
}

/// Without `nodes`, because the blueprint has errors, every node id is accepted.
fn grudge(checker: &mut ErrorCollector, raw: &Spanned<RawAim>, nodes: Option<u8>) -> Option<Grudge> {
    let RawAim::Map(map) = &raw.value else { return None };
    let example = "list the nodes from which a node receives nothing, such as `partition: { n1: [n2, n3] }`";
    let exists = |word: &str| nodes.is_none_or(|nodes| node_ids(nodes).iter().any(|id| id == word));
    let unknown = |word: &str| format!("unknown node `{}`", shorten(word));
    let help = |word: &str| words_or_nodes(word, &[], nodes.unwrap_or_default());
    let mut fine = true;
    for (deaf, silenced) in map {
        if !exists(deaf) {
            checker.error(raw, unknown(deaf), help(deaf));
            fine = false;
        }
        checker.no_duplicates(silenced, "node");
        for speaker in silenced {
            if !exists(&speaker.value) {
                checker.error(speaker, unknown(&speaker.value), help(&speaker.value));
                fine = false;
            } else if speaker.value == *deaf {
                let help = "remove it from the list";
                checker.error(speaker, format!("{deaf} cannot be cut off from itself"), help);
                fine = false;
            }
        }
    }
    if map.values().all(Vec::is_empty) {
        return checker.reject(raw, "this partition cuts nothing", example);
    }
    let node = |id: &String| NodeId::new(id.as_str());
    let entry = |(deaf, silenced): (&String, &Vec<Text>)| {
        (node(deaf), silenced.iter().map(|speaker| node(&speaker.value)).collect())
    };
    if fine { Some(map.iter().map(entry).collect()) } else { None }
}
