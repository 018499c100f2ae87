//! The rule `nodes-go-together`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Bars,
    summary: "One change takes half of the machines or more away at once.",
    explanation: "Terraform and scaling groups know nothing of Raft. This follows the providers' sources, \
                  and was tried on no cloud.",
    example: "count = 3\nami   = data.aws_ami.newest.id",
    advice: "Replace them one at a time, each after the one before votes.",
    checks: &[Check::One(check)],
};

const STOP_ROLLING: &str = "Set `roll_instances_when_required = false` in the provider's \
                            `features.virtual_machine_scale_set`, which leaves running machines as they are.";

fn check(context: &Context) -> Option<Finding> {
    let MassReplacement { by, argument, machines, store, location } =
        context.details.mass_replacement.as_ref()?;
    let nodes = u32::from(context.nodes()).max(*machines);
    let (harm, effect) = match store {
        StoreFate::Kept => (Harm::Outage, "which costs the quorum"),
        StoreFate::LeftOnOldDisk => {
            (Harm::NeedsPerson, "and the store stays on their old disks until a person attaches those")
        }
        StoreFate::Deleted if *machines == nodes => {
            (Harm::LosesData, "and the store is deleted with their disks")
        }
        StoreFate::Deleted => (Harm::NeedsPerson, "and without their disks the quorum does not come back"),
    };
    let mut what = if *by == Replacer::Reimaging {
        format!(
            "After a change of `{argument}`, the provider by default reimages every machine of the scale \
             set in turn without a health check, {effect}."
        )
    } else {
        format!(
            "Through `{argument}`, one change takes {machines} of the {nodes} machines away at once, \
             {effect}."
        )
    };
    if let Replacer::Terraform { lifts_protection: true, .. } = by {
        what += " Your version of the provider turns `disable_api_termination` off to do so.";
    }
    let first_step: &str = match by {
        Replacer::Terraform { changed, .. } => {
            &format!("Add `{changed}` to `ignore_changes`, which leaves running machines as they are.")
        }
        Replacer::AutomaticUpgrade => &format!(
            "{STOP_ROLLING} Only then is `Manual` safe. A change of `upgrade_mode` can replace the whole \
             scale set, so move the nodes to a new one."
        ),
        Replacer::Group => "Let no change replace or remove machines by itself.",
        Replacer::Reimaging => STOP_ROLLING,
    };
    Some(context.report(what, location).with_harm(harm).advising(format!("{first_step} {}", RULE.advice)))
}
