//! The status endpoint, and the contradictions in the document. Both sentences of a contradiction are cases,
//! so every service has a known difference.

use super::add;
use super::service_client::value;
use crate::{CaseError, Cases};
use reqwest::Method;

pub fn register(cases: &mut Cases) {
    let meaning = "the status shows vault_enabled=true while the cluster is available";
    add(cases, "config-service/status/enabled-while-the-cluster-is-there", meaning, |service| async move {
        service.quietly().create("alive", &value("alive"), false).await?.succeeds()?;
        service.status().await?.is(200)?.has("/vault_enabled", true)?;
        Ok(())
    });
    let meaning = "the example of a creation shows id 1, although the notes give every configuration id 0";
    add(cases, "config-service/document/id-one-after-a-creation", meaning, |service| async move {
        service.create("api_key", &value("secret"), true).await?.succeeds()?.has("/id", 1)?;
        Ok(())
    });
    let meaning = "the example of a list shows id 1, although the notes give every configuration id 0";
    add(cases, "config-service/document/id-one-in-a-list", meaning, |service| async move {
        service.quietly().create("api_key", &value("secret"), true).await?.succeeds()?;
        service.list("").await?.is(200)?.has("/items/0/id", 1)?;
        Ok(())
    });
    let meaning = "changes are logged in PostgreSQL, although the document says that configurations have no \
                   entry there";
    add(cases, "config-service/document/history-in-postgresql", meaning, |service| async move {
        let secret = value("secret");
        service.quietly().create("api_key", &secret, true).await?.succeeds()?;
        let path = format!("/api_key/history?{}", service.owner());
        // The document does not say how to read the history. This is the most likely place.
        let response = service.quietly().ask(Method::GET, &path, None).await?;
        if response.status() == 404 || response.status() == 405 {
            return Err(CaseError::NotApplicable(format!(
                "the document says \"no PostgreSQL entry\" and \"logged in PostgreSQL history\", and does \
                 not say how to read it; GET /api/v1/config/api_key/history returned {}",
                response.status()
            )));
        }
        let history = service.ask(Method::GET, &path, None).await?;
        history.succeeds()?.that("", "contains no value", |body| !body.to_string().contains(&secret))?;
        Ok(())
    });
}
