//! Reading configurations, one by one and as lists.

use super::add;
use super::create::has_times;
use super::service_client::{Service, value};
use crate::predicates::has_items;
use crate::{Cases, Checked};
use reqwest::Method;
use serde_json::{Value, json};

pub fn register(cases: &mut Cases) {
    one(cases);
    lists(cases);
}

fn one(cases: &mut Cases) {
    for (id, meaning, is_encrypted) in [
        (
            "config-service/get/plain-as-documented",
            "an unencrypted configuration is returned with its value, id 0, version and times",
            false,
        ),
        (
            "config-service/get/encrypted-as-documented",
            "an encrypted configuration is returned with its value, id 0, version and times",
            true,
        ),
    ] {
        add(cases, id, meaning, move |service| async move {
            let value = value("value");
            service.quietly().create("api_key", &value, is_encrypted).await?.succeeds()?;
            // The second response may come from the cache, and must be the same.
            for _ in 0..2 {
                let read = service.get("api_key").await?;
                read.is(200)?.has("/id", 0)?.has("/key", "api_key")?.has("/value", value.as_str())?;
                read.has("/environment", service.environment.as_str())?.has("/version", 1)?;
                read.has("/service_name", service.service_name.as_str())?;
                read.has("/is_encrypted", is_encrypted)?;
                has_times(&read)?;
            }
            Ok(())
        });
    }
    let meaning = "reading an unknown configuration returns 404";
    add(cases, "config-service/get/unknown-is-404", meaning, |service| async move {
        service.get("nowhere").await?.is(404)?;
        Ok(())
    });
    for (id, meaning, query) in [
        (
            "config-service/get/without-a-service-refused",
            "a read without a service name is refused and returns no value",
            "environment={environment}",
        ),
        (
            "config-service/get/without-an-environment-refused",
            "a read without an environment is refused and returns no value",
            "service_name=auth-service",
        ),
    ] {
        add(cases, id, meaning, move |service| async move {
            service.quietly().create("api_key", &value("value"), false).await?.succeeds()?;
            let query = query.replace("{environment}", &service.environment);
            let refused = service.ask(Method::GET, &format!("/api_key?{query}"), None).await?;
            refused.is_one_of(&[400, 404, 422])?.lacks("/value")?;
            Ok(())
        });
    }
    let meaning = "every read of an encrypted configuration returns the cluster's current value";
    add(cases, "config-service/get/encrypted-is-always-fresh", meaning, |service| async move {
        let before = value("before");
        let after = value("after");
        service.quietly().create("api_key", &before, true).await?.succeeds()?;
        service.get("api_key").await?.is(200)?.has("/value", before.as_str())?;
        change_in_cluster(&service, "api_key", &before, &after).await?;
        service.get("api_key").await?.is(200)?.has("/value", after.as_str())?.has("/version", 2)?;
        Ok(())
    });
}

/// Changes a value directly in the cluster. Everything else stays as the service wrote it.
async fn change_in_cluster(service: &Service, key: &str, before: &str, after: &str) -> Checked {
    let quiet = service.quietly();
    let data = quiet.stored(key).await?.is(200)?.value("/data/data")?;
    let data = replaced(data, before, after);
    quiet.ctx.post(&quiet.kv_path("data", key)?, json!({ "data": data })).await?.succeeds()?;
    Ok(())
}

fn replaced(data: Value, before: &str, after: &str) -> Value {
    match data {
        Value::String(text) => Value::String(text.replace(before, after)),
        Value::Array(items) => items.into_iter().map(|item| replaced(item, before, after)).collect(),
        Value::Object(fields) => {
            fields.into_iter().map(|(name, field)| (name, replaced(field, before, after))).collect()
        }
        other => other,
    }
}

fn lists(cases: &mut Cases) {
    let meaning =
        "a list returns each configuration in full, the total, and the defaults limit 50 and offset 0";
    add(cases, "config-service/list/answers-as-documented", meaning, |service| async move {
        let plain = value("plain");
        let secret = value("secret");
        service.quietly().create("a", &plain, false).await?.succeeds()?;
        service.quietly().create("b", &secret, true).await?.succeeds()?;
        let listed = service.list("").await?;
        listed.is(200)?.has("/total", 2)?.has("/limit", 50)?.has("/offset", 0)?;
        listed.that("/items", "has exactly the two configurations", |items| {
            holds_exactly(items, &[("a", &plain, false), ("b", &secret, true)])
        })?;
        Ok(())
    });
    let meaning = "every configuration in a list has id 0";
    add(cases, "config-service/list/ids-are-zero", meaning, |service| async move {
        service.quietly().create("a", &value("plain"), false).await?.succeeds()?;
        service.list("").await?.is(200)?.has("/items/0/id", 0)?;
        Ok(())
    });
    let meaning =
        "limit and offset return pages that together hold every configuration; each page has the total";
    add(cases, "config-service/list/limit-and-offset", meaning, |service| async move {
        let keys = ["a", "b", "c", "d", "e"];
        for key in keys {
            service.quietly().create(key, &value(key), false).await?.succeeds()?;
        }
        let mut seen = Vec::new();
        for (offset, length) in [(0, 2), (2, 2), (4, 1)] {
            let page = service.list(&format!("&limit=2&offset={offset}")).await?;
            page.is(200)?.has("/total", 5)?.has("/limit", 2)?.has("/offset", offset)?;
            page.that("/items", &format!("has {length} items"), has_items(length))?;
            let items = page.value("/items")?;
            let items = items.as_array().into_iter().flatten();
            seen.extend(items.filter_map(|item| item["key"].as_str().map(str::to_owned)));
        }
        seen.sort();
        service.ctx.seen("keys of all pages", json!({ "keys": seen })).has("/keys", json!(keys))?;
        Ok(())
    });
    let meaning = "a page beyond the end is empty and still has the total";
    add(cases, "config-service/list/beyond-the-end", meaning, |service| async move {
        service.quietly().create("a", &value("plain"), false).await?.succeeds()?;
        let page = service.list("&limit=10&offset=10").await?;
        page.is(200)?.has("/total", 1)?.has("/items", json!([]))?;
        Ok(())
    });
    let meaning = "a list for one service contains no configuration of another";
    add(cases, "config-service/list/only-of-that-service", meaning, |service| async move {
        let other = service.of_another();
        service.quietly().create("ours", &value("ours"), false).await?.succeeds()?;
        other.quietly().create("theirs", &value("theirs"), false).await?.succeeds()?;
        let listed = service.list("").await?;
        listed.is(200)?.has("/total", 1)?.has("/items/0/key", "ours")?;
        Ok(())
    });
}

/// Whether the list has exactly these items, in any order, each with its key, value and encryption.
fn holds_exactly(items: &Value, expected: &[(&str, &str, bool)]) -> bool {
    let Some(items) = items.as_array() else { return false };
    let is = |item: &Value, (key, value, is_encrypted): &(&str, &str, bool)| {
        item["key"] == *key
            && item["value"] == *value
            && item["is_encrypted"] == *is_encrypted
            && item["version"] == 1
    };
    items.len() == expected.len() && expected.iter().all(|one| items.iter().any(|item| is(item, one)))
}
