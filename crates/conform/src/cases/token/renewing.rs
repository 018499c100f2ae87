//! Renewing tokens: up to a maximum, or forever.

use super::fixture::is_about;
use crate::predicates::integer_in;
use crate::{Cases, Source};
use serde_json::json;
use std::time::{Duration, Instant};

const SOURCE: Source = Source::Workflow;

pub fn register(cases: &mut Cases) {
    let meaning = "renewing a token restores its full TTL";
    cases.add("token/renew/gives-its-ttl-back", SOURCE, meaning, |ctx| async move {
        let holder = ctx.holder(json!({ "policies": [ctx.minimal_policy().await?], "ttl": "8s" })).await?;
        ctx.eventually(Duration::from_secs(4), || async {
            let looked = holder.look_at_itself().await?;
            looked.is(200)?.that("/data/ttl", "is below 7 s", integer_in(0..7)).map(drop)
        })
        .await?;
        holder.operator("renew").await?.is(200)?.has("/auth/lease_duration", 8)?;
        let looked = holder.look_at_itself().await?;
        looked.is(200)?.that("/data/ttl", "is 7 s or more", integer_in(7..=8))?;
        Ok(())
    });
    let meaning = "the `default` policy lets a token renew itself for the time that it requests";
    cases.add("token/renew/by-itself", SOURCE, meaning, |ctx| async move {
        let holder = ctx.holder(json!({ "policies": [ctx.minimal_policy().await?], "ttl": "1h" })).await?;
        let renewed = holder.ctx.post("auth/token/renew-self", json!({ "increment": "2h" })).await?;
        renewed.is(200)?.has("/auth/lease_duration", 7200)?.has("/auth/renewable", true)?;
        let looked = holder.look_at_itself().await?;
        looked.is(200)?.that("/data/ttl", "is about two hours", is_about(7200))?;
        Ok(())
    });
    let meaning = "a token can be renewed by its accessor, and the response does not contain the token";
    cases.add("token/renew/by-accessor", SOURCE, meaning, |ctx| async move {
        let holder = ctx.holder(json!({ "policies": [ctx.minimal_policy().await?], "ttl": "1h" })).await?;
        let renewed = holder.operator_by_accessor("renew").await?;
        renewed.is(200)?.has("/auth/lease_duration", 3600)?.lacks("/auth/client_token")?;
        Ok(())
    });
    let meaning = "with `explicit_max_ttl`, a token cannot be renewed beyond that time, even by an operator";
    cases.add("token/renew/capped-by-its-maximum", SOURCE, meaning, |ctx| async move {
        let policy = ctx.minimal_policy().await?;
        let settings = json!({ "policies": [policy], "ttl": "1h", "explicit_max_ttl": "2h" });
        let holder = ctx.holder(settings).await?;
        let renewed = holder.renew_by(5 * 3600).await?;
        renewed.is(200)?.that("/auth/lease_duration", "is about two hours", is_about(7200))?;
        holder.look_at_itself().await?.is(200)?.has("/data/explicit_max_ttl", 7200)?;
        Ok(())
    });
    let meaning = "a token created as not renewable cannot be renewed, and keeps its TTL";
    cases.add("token/renew/not-renewable-refused", SOURCE, meaning, |ctx| async move {
        let policy = ctx.minimal_policy().await?;
        let settings = json!({ "policies": [policy], "ttl": "1h", "renewable": false });
        let holder = ctx.holder(settings).await?;
        holder.renew_by(7200).await?.is(400)?.error_has("not renewable")?.lacks("/auth")?;
        let looked = holder.look_at_itself().await?;
        looked.is(200)?.has("/data/renewable", false)?;
        looked.that("/data/ttl", "is about an hour", is_about(3600))?;
        Ok(())
    });
    let meaning =
        "`-period=24h` returns a 24-hour token, and each renewal resets it to 24 hours, whatever it requests";
    cases.add("token/periodic/as-documented", SOURCE, meaning, |ctx| async move {
        let policy = ctx.minimal_policy().await?;
        let made = ctx.create_token(json!({ "policies": [policy], "period": "24h" })).await?;
        made.is(200)?.has("/auth/lease_duration", 24 * 3600)?.has("/auth/renewable", true)?;
        let body = json!({ "token": made.text("/auth/client_token")?, "increment": "900h" });
        ctx.post("auth/token/renew", body.clone()).await?.is(200)?.has("/auth/lease_duration", 86_400)?;
        let looked = ctx.post("auth/token/lookup", body).await?;
        looked.is(200)?.has("/data/period", 86_400)?.has("/data/explicit_max_ttl", 0)?;
        Ok(())
    });
    let meaning = "a periodic token stays valid as long as it is renewed within each period";
    cases.add("token/periodic/outlives-its-period", SOURCE, meaning, |ctx| async move {
        let policy = ctx.minimal_policy().await?;
        let holder = ctx.holder(json!({ "policies": [policy], "period": "3s" })).await?;
        let began = Instant::now();
        while began.elapsed() < Duration::from_millis(3_200) {
            let run_down = || async {
                let looked = holder.ctx.quietly().get("auth/token/lookup-self").await?;
                looked.is(200)?.that("/data/ttl", "is below 2 s", |ttl| ttl.as_i64() < Some(2)).map(drop)
            };
            ctx.quietly().eventually(Duration::from_secs(3), run_down).await?;
            holder.operator("renew").await?.is(200)?.has("/auth/lease_duration", 3)?;
        }
        let looked = holder.look_at_itself().await?;
        looked.is(200)?.that("/data/ttl", "is at most 3 s", integer_in(0..=3))?;
        Ok(())
    });
    let meaning = "a periodic token that is not renewed expires after its period";
    cases.add("token/periodic/dies-unrenewed", SOURCE, meaning, |ctx| async move {
        let policy = ctx.minimal_policy().await?;
        let holder = ctx.holder(json!({ "policies": [policy], "period": "3s" })).await?;
        holder.lives().await?;
        ctx.eventually(Duration::from_secs(7), || holder.is_dead()).await
    });
}
