//! `sys/health`, the endpoint for load balancers and probes.

use crate::{CaseContext, CaseError, Cases, Checked, Source, SpareConfig, Storage};
use serde_json::json;
use std::time::Instant;

/// The number of requests that are timed. Their median counts.
const TIMED: usize = 11;

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning =
        "the active node returns 200 to a health check: it is initialised, unsealed and not a standby";
    cases.add("sys/health/active-200", source, meaning, |ctx| async move {
        let health = ctx.anonymous().get("sys/health").await?;
        health.is(200)?.has("/initialized", true)?.has("/sealed", false)?.has("/standby", false)?;
        Ok(())
    });
    let meaning = "a standby returns 429 to a health check and reports that it is a standby";
    cases.add("sys/health/standby-429", source, meaning, |ctx| async move {
        for number in [0, 1] {
            let health = ctx.standby(number)?.anonymous().get("sys/health").await?;
            health.is(429)?.has("/standby", true)?.has("/sealed", false)?;
        }
        Ok(())
    });
    let meaning = "the liveness probe `sys/health?standbyok=true` gets 200 from every unsealed node";
    cases.add("sys/health/liveness-probe", source, meaning, |ctx| async move {
        let path = "sys/health?standbyok=true";
        ctx.anonymous().get(path).await?.is(200)?.has("/standby", false)?;
        for number in [0, 1] {
            ctx.standby(number)?.anonymous().get(path).await?.is(200)?.has("/standby", true)?;
        }
        Ok(())
    });
    let meaning = "the readiness probe `sys/health?standbyok=true&perfstandbyok=true` gets 200 from every \
                   unsealed node";
    cases.add("sys/health/readiness-probe", source, meaning, |ctx| async move {
        let path = "sys/health?standbyok=true&perfstandbyok=true";
        ctx.anonymous().get(path).await?.is(200)?.has("/sealed", false)?;
        for number in [0, 1] {
            ctx.standby(number)?.anonymous().get(path).await?.is(200)?.has("/sealed", false)?;
        }
        Ok(())
    });
    let meaning = "health checks, `GET /v1/sys/health`, return 200 OK on all nodes";
    cases.add("sys/health/ok-on-all-nodes", Source::AlphaPulse, meaning, |ctx| async move {
        ctx.anonymous().get("sys/health").await?.is(200)?;
        for number in [0, 1] {
            ctx.standby(number)?.anonymous().get("sys/health").await?.is(200)?;
        }
        Ok(())
    });
    let meaning = "an uninitialised server returns 501 to a health check";
    cases.add("sys/health/not-initialised-501", source, meaning, |ctx| async move {
        let server = ctx.spare(SpareConfig::new(Storage::Memory)).await?;
        let health = ctx.of(&server).get("sys/health").await?;
        health.is(501)?.has("/initialized", false)?.has("/sealed", true)?;
        Ok(())
    });
    let meaning = "a sealed server returns 503 to a health check";
    cases.add("sys/health/sealed-503", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Memory, 1, 1).await?;
        keyed.lab.get("sys/health").await?.is(503)?.has("/initialized", true)?.has("/sealed", true)?;
        Ok(())
    });
    let meaning = "the probes' parameters do not make a sealed server look healthy";
    cases.add("sys/health/probes-find-sealed", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Memory, 1, 1).await?;
        keyed.lab.get("sys/health?standbyok=true").await?.is(503)?;
        keyed.lab.get("sys/health?standbyok=true&perfstandbyok=true").await?.is(503)?;
        Ok(())
    });
    let meaning = "all nodes report the same cluster id in a health check";
    cases.add("sys/health/one-cluster", source, meaning, |ctx| async move {
        let cluster = ctx.quietly().get("sys/health").await?.text("/cluster_id")?;
        for number in [0, 1] {
            let health = ctx.standby(number)?.anonymous().get("sys/health").await?;
            health.has("/cluster_id", cluster.as_str())?;
        }
        Ok(())
    });
    cases.add(
        "sys/health/active-under-100-ms",
        Source::AlphaPulse,
        "the active node answers a health check in less than 100 ms",
        |ctx| async move { in_time(&ctx, 200).await },
    );
    cases.add(
        "sys/health/first-standby-under-100-ms",
        Source::AlphaPulse,
        "the first standby answers a health check in less than 100 ms",
        |ctx| async move { in_time(&ctx.standby(0)?, 429).await },
    );
    cases.add(
        "sys/health/second-standby-under-100-ms",
        Source::AlphaPulse,
        "the second standby answers a health check in less than 100 ms",
        |ctx| async move { in_time(&ctx.standby(1)?, 429).await },
    );
}

/// Expects a median below 100 ms. The median is used because other cases run on the same machine.
async fn in_time(ctx: &CaseContext, status: u16) -> Checked {
    let quiet = ctx.anonymous().quietly();
    let mut took_ms = Vec::new();
    for _ in 0..TIMED {
        let requested_at = Instant::now();
        quiet.get("sys/health").await?.is(status)?;
        took_ms.push(requested_at.elapsed().as_secs_f64() * 1e3);
    }
    took_ms.sort_by(f64::total_cmp);
    let median = took_ms.get(TIMED / 2).copied().ok_or_else(|| CaseError::broken("nothing was timed"))?;
    let seen = ctx.seen("health check", json!({ "median_ms": median }));
    seen.that("/median_ms", "is between 0 and 100", |ms| {
        ms.as_f64().is_some_and(|ms| ms > 0.0 && ms < 100.0)
    })?;
    Ok(())
}
