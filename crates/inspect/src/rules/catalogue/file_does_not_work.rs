//! The rule `file-does-not-work`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Unnoticed,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "One of your files does not work, even without a fault.",
    explanation: "A program refuses it in the drills, or Prometheus does not load or deliver your alerts.",
    example: "rule_files: [other.yml]",
    advice: "Correct the cause that the finding quotes.",
    checks: &[Check::One(without_receiver), Check::One(without_rules), Check::External(&[])],
};

fn without_receiver(context: &Context) -> Option<Finding> {
    let what = "Prometheus evaluates your alerts and names no Alertmanager, so it sends them to nobody.";
    Some(
        context
            .report_property(Property::NoAlertmanager, what)?
            .advising("Name one under `alerting.alertmanagers`."),
    )
}

fn without_rules(context: &Context) -> Option<Finding> {
    let what = "Prometheus loads none of the alerts about the cluster, so an outage pages nobody.";
    Some(
        context
            .report_property(Property::NoRuleFileLoaded, what)?
            .advising("Name their file under `rule_files`."),
    )
}
