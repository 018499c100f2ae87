//! Which values Redis may hold, and that the cache never brings back an older value.

use super::add;
use super::concurrent_clients::{Writes, numbered, race};
use super::service_client::{Service, value};
use crate::predicates::integer_in;
use crate::{Cases, Checked};
use std::time::Duration;

/// The service may fill the cache after it has responded.
const CACHED_WITHIN: Duration = Duration::from_secs(2);
const READERS: usize = 6;
const ROUNDS: u64 = 25;

pub fn register(cases: &mut Cases) {
    let meaning = "an unencrypted value is in Redis after it was read";
    add(cases, "config-service/cache/plain-is-cached", meaning, |service| async move {
        let value = value("plain");
        service.quietly().create("retries", &value, false).await?.succeeds()?;
        cached(&service, "retries", &value).await
    });
    let meaning =
        "creating, reading, updating or deleting an encrypted configuration never sends its value to Redis";
    add(cases, "config-service/cache/encrypted-is-never-told", meaning, |service| async move {
        service.under_test.redis()?;
        let watch = service.listen().await?;
        let canary = value("secret");
        let quiet = service.quietly();
        quiet.create("api_key", &format!("{canary}-1"), true).await?.succeeds()?;
        for _ in 0..3 {
            quiet.get("api_key").await?.succeeds()?;
        }
        quiet.list("").await?.succeeds()?;
        quiet.update("api_key", &format!("{canary}-2"), true).await?.succeeds()?;
        for _ in 0..3 {
            quiet.get("api_key").await?.succeeds()?;
        }
        quiet.delete("api_key").await?.succeeds()?;
        service.in_redis(&canary).await?.has("/holds", false)?;
        let heard = service.heard(watch, &canary).await?;
        heard.has("/sent", false)?.that("/bytes", "is above 0, so the recording worked", integer_in(1..))?;
        Ok(())
    });
    let meaning = "when a configuration becomes encrypted, Redis holds neither its old nor its new value";
    add(cases, "config-service/cache/flip-to-encrypted-leaves-redis", meaning, |service| async move {
        let before = value("before");
        let after = value("after");
        service.quietly().create("api_key", &before, false).await?.succeeds()?;
        cached(&service.quietly(), "api_key", &before).await?;
        let watch = service.listen().await?;
        service.quietly().update("api_key", &after, true).await?.succeeds()?;
        service.in_redis(&before).await?.has("/holds", false)?;
        service.quietly().get("api_key").await?.succeeds()?;
        service.in_redis(&after).await?.has("/holds", false)?;
        service.heard(watch, &after).await?.has("/sent", false)?;
        Ok(())
    });
    let meaning = "when a configuration is no longer encrypted, its value is in Redis after it was read";
    add(cases, "config-service/cache/flip-to-plain-may-be-cached", meaning, |service| async move {
        let before = value("before");
        let after = value("after");
        service.quietly().create("api_key", &before, true).await?.succeeds()?;
        service.quietly().update("api_key", &after, false).await?.succeeds()?;
        cached(&service, "api_key", &after).await?;
        service.in_redis(&before).await?.has("/holds", false)?;
        Ok(())
    });
    let meaning = "after an update, Redis does not hold the old value and the service does not return it";
    add(cases, "config-service/cache/update-takes-the-old-value-out", meaning, |service| async move {
        let before = value("before");
        let after = value("after");
        service.quietly().create("retries", &before, false).await?.succeeds()?;
        cached(&service.quietly(), "retries", &before).await?;
        service.quietly().update("retries", &after, false).await?.succeeds()?;
        service.in_redis(&before).await?.has("/holds", false)?;
        for _ in 0..3 {
            service.get("retries").await?.is(200)?.has("/value", after.as_str())?.has("/version", 2)?;
        }
        Ok(())
    });
    let meaning = "after a deletion, Redis does not hold the value and the service does not return it";
    add(cases, "config-service/cache/delete-takes-the-value-out", meaning, |service| async move {
        let value = value("plain");
        service.quietly().create("retries", &value, false).await?.succeeds()?;
        cached(&service.quietly(), "retries", &value).await?;
        service.quietly().delete("retries").await?.succeeds()?;
        service.in_redis(&value).await?.has("/holds", false)?;
        service.get("retries").await?.is(404)?;
        Ok(())
    });
    add(
        cases,
        "config-service/cache/no-old-value-among-readers",
        "under concurrent reads, no read that begins after an acknowledged update returns an older value",
        |service| among_readers(service, Writes::Updates),
    );
    add(
        cases,
        "config-service/cache/nothing-deleted-comes-back-among-readers",
        "under concurrent reads, no read that begins after an acknowledged deletion returns the value",
        |service| among_readers(service, Writes::DeletionsAndCreations),
    );
}

/// Expects the value in Redis soon after a read.
async fn cached(service: &Service, key: &str, value: &str) -> Checked {
    service.under_test.redis()?;
    service
        .ctx
        .eventually(CACHED_WITHIN, async || {
            service.quietly().get(key).await?.succeeds()?;
            service.in_redis(value).await?.has("/holds", true)?;
            Ok(())
        })
        .await
}

async fn among_readers(service: Service, writes: Writes) -> Checked {
    let canary = value("raced");
    service.quietly().create("raced", &numbered(&canary, 1), false).await?.succeeds()?;
    let raced = race(&service, "raced", &canary, writes, READERS, ROUNDS).await?;
    let seen = service.ctx.seen("reads during writes", raced.facts());
    seen.that("/reads", "is at least three per write", integer_in(3 * ROUNDS..))?;
    seen.has("/acknowledged", ROUNDS)?.lacks("/old")?.lacks("/from_nowhere")?;
    Ok(())
}
