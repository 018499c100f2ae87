//! Checks faults that limit the resources of a node: options that the kind supports, and possible amounts.

use super::link;
use crate::error_collector::{ErrorCollector, check_all};
use crate::raw::step::{RawFault, RawStep};
use crate::spanned::Spanned;
use crate::yaml::{Text, shorten};
use vaultquake_model::{ByteCount, Disk, FaultKind, Rate, ResourceFault, Span};

/// Below this range nothing would be written between two heartbeats. Above it the limit would have no effect.
const WRITES_PER_S: std::ops::RangeInclusive<f64> = 1.0..=10_000.0;
const CORES: std::ops::RangeInclusive<f64> = 0.01..=64.0;
/// The container engine refuses less.
const MEMORY_MIN: ByteCount = ByteCount(6 << 20);
/// A smaller shift cannot be told from the time that a response takes. A larger one would need other
/// certificates.
const SHIFT_S: std::ops::RangeInclusive<u64> = 10..=24 * 60 * 60;

/// Outer `None`: an error was found. Inner `None`: a fault without a resource limit.
pub(crate) fn check(
    checker: &mut ErrorCollector,
    line: &Spanned<RawStep>,
    given: &RawFault,
) -> Option<Option<ResourceFault>> {
    let raw = &line.value.options;
    let fault = given.kind;
    let options = [
        ("writes", &raw.writes, FaultKind::SlowDisk),
        ("cpus", &raw.cpus, FaultKind::LimitCpu),
        ("memory", &raw.memory, FaultKind::LimitMemory),
        ("by", &raw.by, FaultKind::Clock),
    ];
    check_all(&options, |(key, text, owner)| {
        checker.belongs(fault, key, text, &format!("`{key}` belongs to `{owner}` only"))
    })?;
    let mut needs = |key: &str, example: &str| {
        let help = format!("add the limit, such as `{key}: {example}`");
        checker.reject(line, format!("`{fault}` needs `{key}`"), help)
    };
    let strain = match fault {
        FaultKind::FillAudit => ResourceFault::FullDisk(Disk::Audit),
        FaultKind::FillData => ResourceFault::FullDisk(Disk::Data),
        FaultKind::Disconnect => ResourceFault::NoNetwork,
        FaultKind::Degrade => {
            let Some(service) = link::slowed_service(given) else { return Some(None) };
            let Some(text) = &raw.delay else {
                let help = "add the delay, such as `delay: 1s`";
                return checker.reject(line, format!("`degrade: {service}` needs `delay`"), help);
            };
            ResourceFault::SlowAnswers { delay: link::delay(checker, text, &format!("pause: {service}"))? }
        }
        FaultKind::SlowDisk => {
            let Some(text) = &raw.writes else { return needs("writes", "20/s") };
            let is_possible = |writes: &Rate| WRITES_PER_S.contains(&writes.0) && writes.0.fract() == 0.0;
            let Some(writes) = text.value.parse().ok().filter(is_possible) else {
                let help = "use a whole number from 1/s to 10000/s, as the kernel requires, or 0/s for a disk that hangs";
                let message = format!("a disk cannot be limited to {}", shorten(&text.value));
                return checker.reject(text, message, help);
            };
            ResourceFault::SlowDisk { writes }
        }
        FaultKind::LimitCpu => {
            let Some(text) = &raw.cpus else { return needs("cpus", "0.1") };
            ResourceFault::Cpu { cores: checker.decimal(text, CORES)? }
        }
        FaultKind::LimitMemory => {
            let Some(text) = &raw.memory else { return needs("memory", "64MB") };
            let limit = checker.quantity::<ByteCount>(text)?;
            if limit < MEMORY_MIN {
                let help = format!("at least {MEMORY_MIN}: no container runs with less");
                return checker.reject(text, format!("a limit of {limit} is too low"), help);
            }
            ResourceFault::Memory { limit }
        }
        FaultKind::Clock => {
            let Some(text) = &raw.by else {
                let help = "add how far the clock is set ahead or back, such as `by: 5m` or `by: -5m`";
                return checker.reject(line, "`clock` needs `by`", help);
            };
            ResourceFault::Clock { by_s: shift_s(checker, text)? }
        }
        _ => return Some(None),
    };
    Some(Some(strain))
}

/// Seconds, negative for a clock that is set back.
fn shift_s(checker: &mut ErrorCollector, text: &Text) -> Option<i64> {
    let value = text.value.trim();
    let (is_back, size) = match value.strip_prefix('-') {
        Some(size) => (true, size),
        None => (false, value),
    };
    let size =
        size.parse::<Span>().ok().filter(|size| size.0.subsec_nanos() == 0).map(|size| size.0.as_secs());
    let Some(size_s) = size.filter(|size_s| SHIFT_S.contains(size_s)) else {
        let help =
            "write whole seconds from 10s to 24h, with a minus sign to set the clock back: `5m`, `-5m`";
        return checker.reject(text, "a clock cannot be shifted by this", help);
    };
    Some(if is_back { -(size_s as i64) } else { size_s as i64 })
}
