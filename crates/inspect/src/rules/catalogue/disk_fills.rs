//! The rule `disk-fills`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "A disk with the store or the audit log is at least 80 % full, or will be full soon.",
    explanation: "A leader with a full disk stops serving, and no other node need take over.",
    example: "{ path: /data, used_mib: 900, free_mib: 100 }",
    advice: "Enlarge the disk. Delete no file of the store.",
    checks: &[Check::Many(check), Check::External(&[])],
};

const FILLING_PERCENT: f64 = 80.0;
const FULL_PERCENT: f64 = 95.0;

fn check(context: &Context) -> Vec<Finding> {
    let Some(record) = context.record else { return Vec::new() };
    let disks = record.nodes.iter().flat_map(|node| node.disks.iter().map(move |disk| (node, disk)));
    disks
        .filter_map(|(node, disk)| {
            let percent = Some(disk.used_percent()).filter(|percent| *percent >= FILLING_PERCENT)?;
            let (harm, holds) = match record.content_of(node, disk) {
                Some(content) if percent >= FULL_PERCENT => (Harm::NeedsPerson, format!("holds {content}")),
                Some(content) => (Harm::Outage, format!("holds {content}")),
                None if node.store.as_ref().is_some_and(|store| store.starts_with("/dev")) => return None,
                None if record.may_need(node, disk) => (Harm::Outage, "may hold the store".to_owned()),
                None => return None,
            };
            let what = format!(
                "The disk {} of {} {holds}, and is {percent:.0} % full.",
                disk.path.display(),
                node.node
            );
            Some(context.report(what, &api_location("sys/host-info")).with_harm(harm))
        })
        .collect::<Vec<_>>()
}
