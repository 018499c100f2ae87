//! The cluster behind the service is killed and restarted. This happens once, and all cases check the
//! recorded responses.

use super::add_alone;
use super::service_client::{Service, found, says, value};
use crate::predicates::integer_in;
use crate::redis::{RedisAddress, RedisSession, RedisWatch};
use crate::response_mutation::{Received, request_name};
use crate::service_under_test::ServiceUnderTest;
use crate::{CaseError, Cases, Checked, Response};
use reqwest::Method;
use serde_json::{Value, json};
use std::collections::HashMap;
use std::time::{Duration, Instant};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// The document gives no time. A warning after a minute would be useless.
const STATUS_WITHIN: Duration = Duration::from_secs(15);
const EVERY: Duration = Duration::from_millis(100);
const REFUSAL: [&str; 1] = ["Vault is not available"];

/// The values that only this outage uses.
struct Values {
    plain: String,
    secret: String,
    /// For writes that must fail.
    refused: String,
    refused_secret: String,
}

pub fn register(cases: &mut Cases) {
    for (id, meaning, response, phrase) in [
        (
            "config-service/unavailable/create-fails-as-documented",
            "while the cluster is down, a creation fails: \"Cannot create configuration: Vault is not \
             available\"",
            "create while away",
            "Cannot create configuration: ",
        ),
        (
            "config-service/unavailable/encrypted-create-fails-as-documented",
            "while the cluster is down, creating an encrypted configuration fails with the same error",
            "create encrypted while away",
            "Cannot create configuration: ",
        ),
        (
            "config-service/unavailable/update-fails-as-documented",
            "while the cluster is down, an update fails: \"Cannot update configuration: Vault is not \
             available\"",
            "update while away",
            "Cannot update configuration: ",
        ),
    ] {
        add_alone(cases, id, meaning, move |service| async move {
            let refused = seen(&service, response).await?;
            refused.is_one_of(&[500, 502, 503])?;
            let literal = format!("Cannot create/update configuration: {}", REFUSAL[0]);
            says(&refused, &[&format!("{phrase}{}", REFUSAL[0]), &literal])?;
            Ok(())
        });
    }
    for (id, meaning, response) in [
        (
            "config-service/unavailable/get-is-404",
            "while the cluster is down, reading an encrypted configuration returns 404",
            "get encrypted while away",
        ),
        (
            "config-service/unavailable/cached-get-is-404",
            "while the cluster is down, reading a cached configuration returns 404: there is no fallback",
            "get cached while away",
        ),
    ] {
        add_alone(cases, id, meaning, move |service| async move {
            seen(&service, response).await?.is(404)?.lacks("/value")?;
            Ok(())
        });
    }
    let meaning =
        "the status shows vault_enabled=false while the cluster is down, and true before and afterwards";
    add_alone(cases, "config-service/unavailable/status-tells", meaning, |service| async move {
        seen(&service, "status before").await?.is(200)?.has("/vault_enabled", true)?;
        seen(&service, "status while away").await?.is(200)?.has("/vault_enabled", false)?;
        seen(&service, "status afterwards").await?.is(200)?.has("/vault_enabled", true)?;
        Ok(())
    });
    let meaning =
        "writes refused during an outage are not in the cluster afterwards, and earlier data is unchanged";
    add_alone(
        cases,
        "config-service/unavailable/nothing-written-to-the-cluster",
        meaning,
        |service| async move {
            for response in ["stored new afterwards", "stored new encrypted afterwards"] {
                seen(&service, response).await?.is(404)?;
            }
            for response in
                ["stored plain afterwards", "stored encrypted afterwards", "stored kept afterwards"]
            {
                seen(&service, response).await?.is(200)?.has("/data/current_version", 1)?;
            }
            Ok(())
        },
    );
    let meaning = "the values of writes that are refused during an outage are never sent to Redis";
    add_alone(cases, "config-service/unavailable/nothing-written-to-redis", meaning, |service| async move {
        let redis = seen(&service, "redis").await?;
        redis.has("/sent_refused", false)?.has("/holds_refused", false)?;
        redis.that("/bytes", "is above 0, so the recording worked", integer_in(1..))?;
        Ok(())
    });
    let meaning = "no encrypted value is sent to Redis while the cluster is down or when it returns";
    add_alone(cases, "config-service/unavailable/encrypted-never-in-redis", meaning, |service| async move {
        seen(&service, "redis").await?.has("/sent_secret", false)?.has("/holds_secret", false)?;
        Ok(())
    });
    let meaning = "after an outage, each configuration is unchanged, and refused creations return 404";
    add_alone(cases, "config-service/unavailable/served-again-as-it-was", meaning, |service| async move {
        seen(&service, "get new afterwards").await?.is(404)?.lacks("/value")?;
        seen(&service, "get new encrypted afterwards").await?.is(404)?.lacks("/value")?;
        for (response, is_encrypted) in [("get plain afterwards", false), ("get encrypted afterwards", true)]
        {
            let read = seen(&service, response).await?;
            read.is(200)?.has("/version", 1)?.has("/is_encrypted", is_encrypted)?;
            read.has("/as_it_was", true)?;
        }
        Ok(())
    });
    let meaning = "while the cluster is down, a deletion fails and the configuration remains";
    add_alone(cases, "config-service/unavailable/delete-fails", meaning, |service| async move {
        seen(&service, "delete while away").await?.is_one_of(&[404, 500, 502, 503])?;
        seen(&service, "get kept afterwards").await?.is(200)?.has("/version", 1)?;
        Ok(())
    });
}

/// A recorded response, as if it had just arrived.
async fn seen(service: &Service, name: &'static str) -> Checked<Response> {
    let Service { under_test, environment, .. } = service;
    under_test.behind()?;
    let outage = under_test.outage.get_or_init(|| run_outage(under_test, environment)).await;
    let outage = outage.as_ref().map_err(CaseError::broken)?;
    let received =
        outage.get(name).ok_or_else(|| CaseError::broken(format!("`{name}` was not requested")))?;
    Ok(Response::new(request_name("outage:", name, "\u{0}"), received.clone(), service.ctx.recorder.clone()))
}

/// Sends the requests and records the responses.
struct Requester<'a> {
    service: &'a ServiceUnderTest,
    environment: &'a str,
    responses: HashMap<&'static str, Received>,
}

impl Requester<'_> {
    async fn ask(&mut self, name: &'static str, method: Method, key: &str, body: Option<Value>) -> &Received {
        let owner = format!("environment={}&service_name=outage-service", self.environment);
        let path = match (&method, key) {
            (_, "status") => "/status".to_owned(),
            (&Method::POST, _) => String::new(),
            _ => format!("/{key}?{owner}"),
        };
        let response = self.service.ask(method, &path, body.as_ref()).await;
        // Status 0 means that there was no response.
        let (status, body) = response.unwrap_or_else(|reason| (0, Value::String(reason)));
        self.keep(name, status, body)
    }

    fn keep(&mut self, name: &'static str, status: u16, body: Value) -> &Received {
        let received = Received { status, headers: Value::Null, body };
        self.responses.entry(name).insert_entry(received).into_mut()
    }

    async fn create(&mut self, name: &'static str, key: &str, value: &str, is_encrypted: bool) -> &Received {
        let body = json!({ "key": key, "value": value, "environment": self.environment,
                           "service_name": "outage-service", "is_encrypted": is_encrypted });
        self.ask(name, Method::POST, key, Some(body)).await
    }

    /// Polls the status until `vault_enabled` has this value, or the time is over.
    async fn await_status(&mut self, name: &'static str, enabled: bool, within: Duration) {
        let began = Instant::now();
        loop {
            let there = self.ask(name, Method::GET, "status", None).await.body["vault_enabled"] == enabled;
            if there || began.elapsed() >= within {
                return;
            }
            tokio::time::sleep(EVERY).await;
        }
    }
}

async fn run_outage(
    service: &ServiceUnderTest,
    environment: &str,
) -> Result<HashMap<&'static str, Received>> {
    let describe = |stop: CaseError| format!("{stop:?}");
    let behind = service.behind().map_err(describe)?;
    let _alone = service.disturbing.lock().await;
    let address = service.redis().map_err(describe)?.clone();
    let values = Values {
        plain: value("plain"),
        secret: value("secret"),
        refused: value("refused"),
        refused_secret: value("refused-secret"),
    };
    let mut requester = Requester { service, environment, responses: HashMap::new() };
    for (key, value, is_encrypted) in
        [("plain", &values.plain, false), ("encrypted", &values.secret, true), ("kept", &values.plain, false)]
    {
        let made = requester.create("prepare", key, value, is_encrypted).await;
        if !(200..300).contains(&made.status) {
            bail!("before the outage, creating {key} returned {}", made.status);
        }
        for _ in 0..2 {
            requester.ask("prepare", Method::GET, key, None).await;
        }
    }
    requester.ask("status before", Method::GET, "status", None).await;
    let watch = RedisWatch::begin(&address).await?;
    behind.take_away().await?;
    requests_during_outage(&mut requester, &values).await;
    // Always restored, because later cases need the cluster.
    behind.give_back(behind.cluster.nodes()).await?;
    requests_after_outage(&mut requester, &values).await?;
    let redis = redis_facts(watch, &address, &values).await?;
    requester.keep("redis", 0, redis);
    for key in ["plain", "encrypted", "kept"] {
        requester.ask("clean up", Method::DELETE, key, None).await;
    }
    Ok(requester.responses)
}

async fn requests_during_outage(requester: &mut Requester<'_>, values: &Values) {
    requester.await_status("status while away", false, STATUS_WITHIN).await;
    requester.create("create while away", "new", &values.refused, false).await;
    requester.create("create encrypted while away", "new-encrypted", &values.refused_secret, true).await;
    let change =
        |value: &str, is_encrypted: bool| Some(json!({ "value": value, "is_encrypted": is_encrypted }));
    requester.ask("update while away", Method::PUT, "plain", change(&values.refused, false)).await;
    let change = change(&values.refused_secret, true);
    requester.ask("update encrypted while away", Method::PUT, "encrypted", change).await;
    requester.ask("get encrypted while away", Method::GET, "encrypted", None).await;
    requester.ask("get cached while away", Method::GET, "kept", None).await;
    requester.ask("delete while away", Method::DELETE, "kept", None).await;
}

async fn requests_after_outage(requester: &mut Requester<'_>, values: &Values) -> Result<()> {
    requester.await_status("status afterwards", true, STATUS_WITHIN).await;
    for (name, key, was) in [
        ("get new afterwards", "new", None),
        ("get new encrypted afterwards", "new-encrypted", None),
        ("get plain afterwards", "plain", Some(&values.plain)),
        ("get encrypted afterwards", "encrypted", Some(&values.secret)),
        ("get kept afterwards", "kept", Some(&values.plain)),
    ] {
        let received = requester.ask(name, Method::GET, key, None).await;
        let status = received.status;
        let mut body = received.body.clone();
        if let (Some(was), Some(body)) = (was, body.as_object_mut()) {
            let as_it_was = body.get("value").is_some_and(|value| value == was.as_str());
            body.insert("as_it_was".to_owned(), as_it_was.into());
        }
        requester.keep(name, status, body);
    }
    let mount = requester.service.kv_mount.clone().ok_or("the service's mount in the cluster is unknown")?;
    for (name, key) in [
        ("stored new afterwards", "new"),
        ("stored new encrypted afterwards", "new-encrypted"),
        ("stored plain afterwards", "plain"),
        ("stored encrypted afterwards", "encrypted"),
        ("stored kept afterwards", "kept"),
    ] {
        let path = format!("{mount}/metadata/{}/outage-service/{key}", requester.environment);
        let behind = requester.service.behind().map_err(|stop| format!("{stop:?}"))?;
        let (status, body) = behind.ask_leader(&path).await?;
        requester.keep(name, status, body);
    }
    Ok(())
}

/// What Redis received since the start of the outage, and what it holds now.
async fn redis_facts(watch: RedisWatch, address: &RedisAddress, values: &Values) -> Result<Value> {
    let describe = |stop: CaseError| format!("{stop:?}");
    let heard = watch.end().await?;
    let stored = RedisSession::open(address).await?.everything().await?;
    let bytes = stored
        .into_iter()
        .flat_map(|stored| stored.parts.into_iter().chain([stored.key]))
        .collect::<Vec<_>>()
        .join(&b'\n');
    let any = |[one, other]: [&String; 2], bytes: &[u8]| -> Result<bool> {
        Ok(found(one, bytes).map_err(describe)? || found(other, bytes).map_err(describe)?)
    };
    let refused = [&values.refused, &values.refused_secret];
    let secret = [&values.secret, &values.refused_secret];
    Ok(json!({
        "sent_refused": any(refused, &heard.bytes)?,
        "holds_refused": any(refused, &bytes)?,
        "sent_secret": any(secret, &heard.bytes)?,
        "holds_secret": any(secret, &bytes)?,
        "bytes": heard.bytes.len(),
    }))
}
