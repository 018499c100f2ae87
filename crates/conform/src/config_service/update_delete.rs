//! Updates, switching encryption on and off, and deletions.

use super::add;
use super::create::has_leaf;
use super::service_client::{says, value};
use crate::{CaseError, Cases, Checked, Response};
use serde_json::json;
use std::time::Duration;

/// An event must be published within this time.
const EVENT_WITHIN: Duration = Duration::from_secs(5);

pub fn register(cases: &mut Cases) {
    updates(cases);
    flips(cases);
    removals(cases);
}

fn updates(cases: &mut Cases) {
    let meaning = "an update returns the new value as version 2, and so does a later read";
    add(cases, "config-service/update/new-value-and-version", meaning, |service| async move {
        let before = value("before");
        let after = value("after");
        let quiet = service.quietly();
        let created_at = quiet.create("api_key", &before, true).await?.succeeds()?.text("/created_at")?;
        let updated = service.update("api_key", &after, true).await?;
        updated.succeeds()?.has("/value", after.as_str())?.has("/version", 2)?;
        let read = service.get("api_key").await?;
        read.is(200)?.has("/value", after.as_str())?.has("/version", 2)?;
        read.has("/created_at", created_at.as_str())?;
        read.that("/updated_at", "is not earlier than the creation", |updated| {
            let time = |text: &str| text.parse::<jiff::Timestamp>().ok();
            updated.as_str().and_then(time).zip(time(&created_at)).is_some_and(|(new, old)| new >= old)
        })?;
        Ok(())
    });
    let meaning = "each update increases the version by one";
    add(cases, "config-service/update/version-counts-up", meaning, |service| async move {
        service.quietly().create("retries", &value("first"), false).await?.succeeds()?;
        for version in 2..=5 {
            let updated = service.update("retries", &value("next"), false).await?;
            updated.succeeds()?.has("/version", version)?;
        }
        service.get("retries").await?.is(200)?.has("/version", 5)?;
        Ok(())
    });
    let meaning = "the cluster's versioning keeps the value from before an update";
    add(cases, "config-service/update/versions-are-kept-in-the-cluster", meaning, |service| async move {
        let before = value("before");
        let after = value("after");
        service.quietly().create("api_key", &before, true).await?.succeeds()?;
        service.quietly().update("api_key", &after, true).await?.succeeds()?;
        let old = service.stored_version("api_key", 1).await?;
        old.is(200)?.that("/data/data", "contains the first value", |data| has_leaf(data, &before))?;
        let new = service.stored("api_key").await?;
        new.is(200)?.that("/data/data", "contains the second value", |data| has_leaf(data, &after))?;
        new.has("/data/metadata/version", 2)?;
        Ok(())
    });
}

fn flips(cases: &mut Cases) {
    for (id, meaning, from) in [
        (
            "config-service/flip/to-plain",
            "an update with is_encrypted=false makes an encrypted configuration unencrypted",
            true,
        ),
        (
            "config-service/flip/to-encrypted",
            "an update with is_encrypted=true makes an unencrypted configuration encrypted",
            false,
        ),
    ] {
        add(cases, id, meaning, move |service| async move {
            let after = value("after");
            service.quietly().create("api_key", &value("before"), from).await?.succeeds()?;
            let flipped = service.update("api_key", &after, !from).await?;
            flipped.succeeds()?.has("/is_encrypted", !from)?.has("/value", after.as_str())?;
            let read = service.get("api_key").await?;
            read.is(200)?.has("/is_encrypted", !from)?.has("/value", after.as_str())?.has("/version", 2)?;
            Ok(())
        });
    }
}

fn removals(cases: &mut Cases) {
    let meaning = "a deleted configuration returns 404 and is not listed";
    add(cases, "config-service/delete/is-gone", meaning, |service| async move {
        service.quietly().create("api_key", &value("value"), false).await?.succeeds()?;
        service.quietly().get("api_key").await?.succeeds()?;
        service.delete("api_key").await?.succeeds()?;
        service.get("api_key").await?.is(404)?;
        service.list("").await?.is(200)?.has("/total", 0)?.has("/items", json!([]))?;
        Ok(())
    });
    let meaning = "no version of a deleted configuration can be read from the cluster";
    add(cases, "config-service/delete/removed-from-the-cluster", meaning, |service| async move {
        service.quietly().create("api_key", &value("first"), true).await?.succeeds()?;
        service.quietly().update("api_key", &value("second"), true).await?.succeeds()?;
        service.delete("api_key").await?.succeeds()?;
        for version in [1, 2] {
            let old = service.stored_version("api_key", version).await?;
            old.is(404)?.lacks("/data/data")?;
        }
        service.stored("api_key").await?.is(404)?.lacks("/data/data")?;
        Ok(())
    });
    let meaning = "after a deletion, the same key can be created with another value";
    add(cases, "config-service/delete/can-be-created-again", meaning, |service| async move {
        let after = value("after");
        service.quietly().create("api_key", &value("before"), false).await?.succeeds()?;
        service.quietly().get("api_key").await?.succeeds()?;
        service.delete("api_key").await?.succeeds()?;
        service.create("api_key", &after, false).await?.succeeds()?.has("/value", after.as_str())?;
        service.get("api_key").await?.is(200)?.has("/value", after.as_str())?;
        Ok(())
    });
    let meaning = "a deletion publishes an event that does not contain the value";
    add(cases, "config-service/delete/event-published", meaning, |service| async move {
        service.under_test.redis()?;
        if !service.under_test.events_in_redis {
            let missing = "the channel of its events, which is Kafka in the document: use --events-in-redis \
                           if they are published in its Redis";
            return Err(CaseError::NotJudged(missing.into()));
        }
        let value = value("value");
        let key = service.ctx.name("event-key");
        service.quietly().create(&key, &value, false).await?.succeeds()?;
        let watch = service.listen().await?;
        service.delete(&key).await?.succeeds()?;
        let events = service
            .ctx
            .eventually(EVENT_WITHIN, async || {
                let published = watch.published().into_iter();
                let texts = published.map(|(_, payload)| String::from_utf8_lossy(&payload).into_owned());
                let about: Vec<_> = texts.filter(|text| text.contains(&key)).collect();
                let events = service.ctx.seen("events", json!({ "about_the_key": about }));
                events.that("/about_the_key", "reports a deletion", |about| {
                    about.to_string().to_lowercase().contains("delete")
                })?;
                Ok(events)
            })
            .await?;
        without(&events, &value)
    });
}

fn without(events: &Response, value: &str) -> Checked {
    events
        .that("/about_the_key", "does not contain the value", |about| !about.to_string().contains(value))?;
    says(events, &["about_the_key"])?;
    Ok(())
}
