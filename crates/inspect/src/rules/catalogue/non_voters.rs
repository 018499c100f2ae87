//! The rule `non-voters`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "A member does not vote.",
    explanation: "It cannot take over, and does not count for the quorum. So non-voters in a second region \
                  keep a copy of the data, but no service.",
    example: "{ id: d, votes: false }",
    advice: "To survive the loss of a site, spread the voters over three. If the member should vote, see \
             `operator raft autopilot state` for why it is not promoted.",
    checks: &[Check::One(check)],
};

fn check(context: &Context) -> Option<Finding> {
    context.record.map_or_else(|| of_files(context), |record| of_record(context, record))
}

fn of_files(context: &Context) -> Option<Finding> {
    let location = context.location_of_non_voters()?;
    if context.is_community_vault() {
        let what = "Vault's community edition lets no node join without a vote, so these servers never become \
                    members.";
        return Some(context.report(what.to_owned(), location));
    }
    let nodes = context.nodes();
    let voters = context.voting_nodes();
    let what = format!(
        "Only {voters} of the {nodes} servers can lead. After the loss of {}, as with their region, no \
         non-voter takes over, and writes stop until a person brings voters back.",
        counted(voters.div_ceil(2).into(), "voter")
    );
    Some(context.report(what, location))
}

fn of_record(context: &Context, record: &Record) -> Option<Finding> {
    let names: Vec<_> =
        record.members.iter().filter(|member| !member.votes).map(|member| &*member.id).collect();
    if names.is_empty() {
        return None;
    }
    let location = api_location(record.listed_by.as_ref()?);
    Some(context.report(
        format!("Not every member votes, and one that does not cannot take over: {}.", names.join(", ")),
        &location,
    ))
}
