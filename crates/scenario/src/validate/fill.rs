//! Checks `fill`, and points to it where a scenario asks the load or a storm for a large store.

use crate::error_collector::ErrorCollector;
use crate::raw::fill::RawFill;
use crate::spanned::Spanned;
use crate::yaml::Text;
use vaultquake_model::{Fill, Span};

const COUNT_MAX: u32 = 5_000_000;
const TTL_MIN: Span = Span::from_secs(3600);

/// Outer `None`: an error was found.
pub(crate) fn check(checker: &mut ErrorCollector, raw: Option<&Spanned<RawFill>>) -> Option<Option<Fill>> {
    let Some(raw) = raw else { return Some(None) };
    let RawFill { secrets, leases, ttl: ttl_text, entities, mounts } = &raw.value;
    let limited = [
        (secrets, COUNT_MAX),
        (leases, COUNT_MAX),
        (entities, Fill::ENTITIES_MAX),
        (mounts, Fill::MOUNTS_MAX),
    ];
    let [secrets, leases, entities, mounts] =
        limited.map(|(text, max)| Some(checker.optional_number(text.as_ref(), 0..=max)?.unwrap_or(0)));
    let ttl = checker.span_or(ttl_text.as_ref(), Fill::TTL_MAX);
    let fill = Fill { secrets: secrets?, leases: leases?, ttl: ttl?, entities: entities?, mounts: mounts? };
    match ttl_text {
        _ if fill.counts() == [0; 4] => {
            checker.error(raw, "`fill` fills nothing", "add `secrets` or `leases`, such as `leases: 20000`")
        }
        Some(text) if fill.leases == 0 => {
            checker.error(text, "`ttl` is that of leases", "add `leases`, or remove it")
        }
        Some(text) if !(TTL_MIN..=Fill::TTL_MAX).contains(&fill.ttl) => {
            let help = "from 1h to 768h is allowed; leases that end during the run come from `storm: leases`";
            checker.error(text, format!("a TTL of {} is not possible here", fill.ttl), help)
        }
        _ => return Some(Some(fill)),
    }
    None
}

/// A number from 1 to `max`. `key` is the key of `fill` that allows more.
pub(crate) fn number_below_a_fill(
    checker: &mut ErrorCollector,
    text: &Text,
    max: u32,
    key: &str,
) -> Option<u32> {
    let more = text.value.trim().parse().ok().filter(|number: &u32| (max + 1..=COUNT_MAX).contains(number));
    let Some(number) = more else { return checker.number(text, 1..=max) };
    let help = format!(
        "for a large store, remove this and add `fill: {{ {key}: {number} }}` next to `blueprint`, or run \
         on a copy of your cluster with --snapshot"
    );
    checker.reject(text, format!("at most {max} {key} can be used during a run"), help)
}

#[cfg(test)]
mod tests {
    use crate::{Notes, as_file, scenario_from_text};
    use std::path::Path;

    fn parse(more: &str) -> Result<vaultquake_model::Scenario, String> {
        let text = format!(
            "name: x\nsummary: It holds.\nblueprint: alphapulse\nload: [{{ workload: kv2.write, route: \
             leader, rate: 9/s }}]\nexpect: [no-lost-writes]\n{more}\n"
        );
        scenario_from_text(Path::new("x.yaml"), &text).map_err(|errors| errors.to_string())
    }

    #[test]
    fn a_fill_is_written_as_it_was_read() {
        for fill in [
            "{ secrets: 1000000, leases: 200000, ttl: 768h }",
            "{ secrets: 5 }",
            "{ leases: 5 }",
            "{ entities: 2, mounts: 3 }",
        ] {
            let scenario = parse(&format!("fill: {fill}")).unwrap();
            assert!(scenario.deployment.fill.is_some());
            let text = as_file(&scenario, "", &Notes::default()).unwrap();
            assert_eq!(scenario_from_text(Path::new("x.yaml"), &text).unwrap(), scenario);
        }
    }

    #[test]
    fn mistakes_are_named_and_large_numbers_point_to_it() {
        for (line, expected) in [
            ("fill: {}", "fills nothing"),
            ("fill: { secrets: 5, ttl: 2h }", "add `leases`"),
            ("fill: { leases: 5, ttl: 769h }", "from 1h to 768h"),
            ("fill: { leases: 5000001 }", "from 0 to 5000000"),
            ("keys: 200000", "`fill: { secrets: 200000 }`"),
            ("timeline: [{ at: 0s, storm: leases, count: 200000 }]", "`fill: { leases: 200000 }`"),
            ("timeline: [{ at: 0s, storm: leases, count: 9, ttl: 768h }]", "`fill` creates"),
        ] {
            let errors = parse(line).unwrap_err();
            assert!(errors.contains(expected), "{errors}");
        }
    }
}
