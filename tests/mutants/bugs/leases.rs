//! Bugs in the expiry of leases. The lease in the scenario lasts five seconds.

use crate::request::{Asked, Kind};
use crate::state::{Answer, State, no_content, refused};
use std::sync::Arc;
use std::time::Duration;

/// The lease in the request, if the request goes to the faulty node.
fn asked_of_culprit(asked: &Asked, ctx: &State) -> Option<String> {
    let is_it = asked.kind == Kind::LookUpLease && asked.node == ctx.culprit();
    if is_it { asked.json()["lease_id"].as_str().map(str::to_owned) } else { None }
}

pub async fn forgotten(asked: Asked, ctx: Arc<State>) -> Answer {
    let answer = ctx.forward(&asked).await?;
    let Some(lease) = asked_of_culprit(&asked, &ctx) else { return Some(answer) };
    if answer.status == 200 {
        ctx.keep(&lease, &answer);
        return Some(answer);
    }
    // A standby that does not know the lease yet gives the same answer as one on which it has expired.
    let Some(alive) = ctx.kept(&lease) else { return Some(answer) };
    let is_over = ctx.since(&format!("the end of {lease}")) > Duration::from_secs(3);
    Some(if is_over { answer } else { alive })
}

pub async fn dropped(asked: Asked, ctx: Arc<State>) -> Answer {
    if let Some(lease) = asked_of_culprit(&asked, &ctx)
        && ctx.since(&lease) > Duration::from_millis(2_500)
    {
        return Some(refused(400, "invalid lease"));
    }
    ctx.forward(&asked).await
}

/// The revocation is acknowledged, but the lease continues.
pub async fn revocation_forgotten(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.kind == Kind::RevokeLease { Some(no_content()) } else { ctx.forward(&asked).await }
}
