//! Checks a blueprint: known kinds, possible thresholds, existing policies.

use super::{audit, mount, objective, rule};
use crate::error_collector::{ErrorCollector, check_all, optional};
use crate::raw::blueprint::{RawAppRole, RawBlueprint, RawPolicy, RawSeal, RawTls};
use crate::spanned::Spanned;
use crate::yaml::Text;
use vaultquake_model::{AppRole, Blueprint, Deviation, Policy, RuleExtras, Seal, SealKind, Span, Tls};

pub(crate) fn check(checker: &mut ErrorCollector, raw: &RawBlueprint) -> Option<(Blueprint, RuleExtras)> {
    let name = checker.kebab_case(&raw.name, "name");
    let summary = checker.not_blank(&raw.summary, "summary");
    let source = checker.not_blank(&raw.source, "source");
    let nodes = checker.number(&raw.nodes, 1..=9);
    let seal = seal(checker, &raw.seal);
    let tls = tls(checker, &raw.tls);
    let audit = audit::devices(checker, &raw.audit);
    let tenants = checker.number(&raw.tenants, 1..=1000);
    let mounts = mount::check(checker, &raw.mounts);
    let policies = policies(checker, &raw.policies);
    let approle = approle(checker, raw);
    let objectives = objective::check(checker, &raw.objectives, raw.source.value.trim());
    let rules = rule::of_blueprint(checker, raw);
    let failures = checker.decimal(&raw.assumed_failures_per_month, 0.0..=10_000.0);
    let deviations = check_all(&raw.deviations, |deviation| {
        let documented = checker.not_blank(&deviation.documented, "documented behaviour");
        let tested = checker.not_blank(&deviation.tested, "tested behaviour");
        let reason = checker.not_blank(&deviation.reason, "reason");
        Some(Deviation { documented: documented?, tested: tested?, why: reason? })
    });
    let blueprint = Blueprint {
        name: name?,
        summary: summary?,
        source: source?,
        nodes: nodes?,
        seal: seal?,
        tls: tls?,
        audit: audit?,
        tenants: tenants?,
        mounts: mounts?,
        policies: policies?,
        approle: approle?,
        objectives: objectives?,
        alerts: rules.alerts,
        assumed_failures_per_month: failures?,
        deviations: deviations?,
    };
    Some((blueprint, rules.extras))
}

fn seal(checker: &mut ErrorCollector, raw: &RawSeal) -> Option<Seal> {
    let kind = checker.one_of(&raw.kind, "seal", [("shamir", SealKind::Shamir)]);
    let shares = checker.number(&raw.shares, 1..=10);
    let threshold = checker.number(&raw.threshold, 1..=10);
    let kind = kind?;
    let shares = shares?;
    let threshold = threshold?;
    if threshold > shares || (threshold == 1 && shares > 1) {
        let help = "use 2 up to the number of shares; 1 is possible only with a single share";
        let message = format!("a threshold of {threshold} is not possible with {shares} shares");
        return checker.reject(&raw.threshold, message, help);
    }
    Some(Seal { kind, shares, threshold })
}

fn tls(checker: &mut ErrorCollector, raw: &RawTls) -> Option<Tls> {
    let min_version = match &raw.min_version {
        None => "tls13",
        Some(text) => checker.one_of(text, "TLS version", [("tls12", "tls12"), ("tls13", "tls13")])?,
    };
    Some(Tls { enabled: raw.enabled, min_version: min_version.to_string() })
}

fn policies(checker: &mut ErrorCollector, raw: &[RawPolicy]) -> Option<Vec<Policy>> {
    checker.no_duplicates(raw.iter().map(|policy| &policy.name), "policy");
    check_all(raw, |policy| {
        let name = template_name(checker, &policy.name, "policy name");
        let rules = checker.not_blank(&policy.rules, "policy");
        Some(Policy { name: name?, rules: rules? })
    })
}

/// A name that may contain `{tenant_id}`.
fn template_name(checker: &mut ErrorCollector, text: &Text, what: &str) -> Option<String> {
    let plain = Spanned::new(text.value.replace("{tenant_id}", "x"), text.referenced);
    checker.kebab_case(&plain, what).map(|_| text.value.clone())
}

fn approle(checker: &mut ErrorCollector, blueprint: &RawBlueprint) -> Option<AppRole> {
    let raw: &RawAppRole = &blueprint.approle;
    let mount = raw.mount.as_ref().map_or(Some("approle".to_string()), |text| mount::path(checker, text));
    let role = template_name(checker, &raw.role, "role name");
    let known: Vec<&str> = blueprint.policies.iter().map(|policy| policy.name.value.as_str()).collect();
    for text in &raw.policies {
        if !known.contains(&text.value.as_str()) {
            checker.unknown_word(text, "policy", &known);
        }
    }
    let token_ttl = checker.positive_span(&raw.token_ttl, "the token would expire immediately");
    let token_max_ttl = optional(&raw.token_max_ttl, |text| {
        checker.positive_span(text, "the token would expire immediately")
    });
    let token_ttl: Span = token_ttl?;
    let token_max_ttl: Option<Span> = token_max_ttl?;
    if let (Some(max), Some(text)) = (token_max_ttl, &raw.token_max_ttl)
        && max < token_ttl
    {
        let help = "make it at least as long, or remove it";
        checker.error(text, format!("the maximum of {max} is shorter than the default of {token_ttl}"), help);
    }
    let policies = raw.policies.iter().map(|text| text.value.clone()).collect();
    Some(AppRole { mount: mount?, role: role?, policies, token_ttl, token_max_ttl })
}
