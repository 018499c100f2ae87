//! Creating a configuration: the response, and the one place where it is stored.

use super::add;
use super::service_client::value;
use crate::predicates::is_time;
use crate::{Cases, Checked, Response};
use reqwest::Method;
use serde_json::{Value, json};

pub fn register(cases: &mut Cases) {
    let meaning = "a creation returns the configuration as version 1, with its creation and update times";
    add(cases, "config-service/create/answers-as-documented", meaning, |service| async move {
        let value = value("plain");
        let created = service.create("retries", &value, false).await?;
        created.succeeds()?.has("/key", "retries")?.has("/value", value)?.has("/is_encrypted", false)?;
        created.has("/environment", service.environment.as_str())?;
        created.has("/service_name", service.service_name.as_str())?.has("/version", 1)?;
        has_times(&created)
    });
    let meaning = "the response to creating an encrypted configuration contains its value";
    add(cases, "config-service/create/encrypted-value-returned", meaning, |service| async move {
        let value = value("secret");
        let created = service.create("api_key", &value, true).await?;
        created.succeeds()?.has("/value", value.as_str())?.has("/is_encrypted", true)?.has("/version", 1)?;
        Ok(())
    });
    for (id, meaning, is_encrypted) in [
        (
            "config-service/create/plain-stored-at-the-documented-path",
            "an unencrypted configuration is stored at {mount}/data/{environment}/{service_name}/{key}",
            false,
        ),
        (
            "config-service/create/encrypted-stored-at-the-documented-path",
            "an encrypted configuration is stored at {mount}/data/{environment}/{service_name}/{key}",
            true,
        ),
    ] {
        add(cases, id, meaning, move |service| async move {
            let value = value("value");
            service.quietly().create("api_key", &value, is_encrypted).await?.succeeds()?;
            let stored = service.stored("api_key").await?;
            stored.is(200)?.that("/data/data", "contains the value", |data| has_leaf(data, &value))?;
            Ok(())
        });
    }
    let meaning = "a creation stores one secret with one version in the cluster, and nothing else";
    add(cases, "config-service/create/stored-nowhere-else", meaning, |service| async move {
        service.quietly().create("api_key", &value("secret"), true).await?.succeeds()?;
        let mount = service.kv_path("metadata", "")?;
        let of_environment = mount.trim_end_matches('/').rsplit_once('/').map_or("", |(start, _)| start);
        let services = service.ctx.list(of_environment).await?;
        services.is(200)?.has("/data/keys", json!([format!("{}/", service.service_name)]))?;
        let keys = service.ctx.list(mount.trim_end_matches('/')).await?;
        keys.is(200)?.has("/data/keys", json!(["api_key"]))?;
        service.stored_versions("api_key").await?.is(200)?.has("/data/current_version", 1)?;
        Ok(())
    });
    let meaning = "the same key in another service is a separate configuration";
    add(cases, "config-service/create/services-are-apart", meaning, |service| async move {
        let other = service.of_another();
        let ours = value("ours");
        let theirs = value("theirs");
        service.quietly().create("api_key", &ours, false).await?.succeeds()?;
        other.get("api_key").await?.is(404)?;
        other.quietly().create("api_key", &theirs, false).await?.succeeds()?;
        service.get("api_key").await?.is(200)?.has("/value", ours)?;
        other.get("api_key").await?.is(200)?.has("/value", theirs)?;
        Ok(())
    });
    for (field, id, meaning) in [
        (
            "value",
            "config-service/create/without-a-value-refused",
            "a creation without a value is refused and creates nothing",
        ),
        (
            "service_name",
            "config-service/create/without-a-service-refused",
            "a creation without a service name is refused and creates nothing",
        ),
    ] {
        add(cases, id, meaning, move |service| async move {
            let mut body = service.creation("half", &value("half"), false);
            if let Some(body) = body.as_object_mut() {
                body.remove(field);
            }
            service.will_make("half");
            let refused = service.ask(Method::POST, "", Some(&body)).await?;
            refused.is_one_of(&[400, 422])?;
            service.get("half").await?.is(404)?;
            Ok(())
        });
    }
    let meaning = "a key cannot write into the path of another service";
    add(cases, "config-service/create/stays-in-its-path", meaning, |service| async move {
        let ours = value("ours");
        let theirs = value("theirs");
        let other = service.of_another();
        other.quietly().create("api_key", &theirs, false).await?.succeeds()?;
        let leads_out = format!("../{}/api_key", other.service_name);
        // The service may refuse this key, or store it under exactly this name. Both are correct.
        service.quietly().create(&leads_out, &ours, false).await?;
        other.get("api_key").await?.is(200)?.has("/value", theirs)?.has("/version", 1)?;
        Ok(())
    });
}

/// Expects both times, in the document's format.
pub fn has_times(response: &Response) -> Checked {
    for time in ["/created_at", "/updated_at"] {
        response.that(time, "is a time like 2024-01-01T00:00:00Z", is_time)?;
    }
    Ok(())
}

/// Whether any field contains this text. The document says where the secret is stored, but not how its fields
/// are named.
pub fn has_leaf(data: &Value, text: &str) -> bool {
    match data {
        Value::String(there) => there.contains(text),
        Value::Array(items) => items.iter().any(|item| has_leaf(item, text)),
        Value::Object(fields) => fields.values().any(|field| has_leaf(field, text)),
        _ => false,
    }
}
