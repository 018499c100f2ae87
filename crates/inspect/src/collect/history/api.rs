//! The query API of Prometheus.

use crate::collect::responses::items;
use reqwest::Url;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use vaultquake_client::external_http;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const RESPONSE_WITHIN: Duration = Duration::from_secs(30);
/// Azure refuses a query over more than 32 days.
const WINDOW_S: i64 = 30 * 86_400;
/// The beginnings of the warnings that report no missing data.
const HARMLESS: [&str; 2] = ["PromQL ", "No StoreAPIs matched"];

pub type Labels = BTreeMap<String, String>;

pub struct Prometheus {
    http: reqwest::Client,
    url: Url,
    user: Option<String>,
    token: Option<String>,
    tenant: Option<String>,
    was_partial: AtomicBool,
}

#[derive(Deserialize)]
pub struct Series {
    pub metric: Labels,
    values: Vec<(f64, String)>,
}

impl Series {
    /// Each with its time in seconds.
    pub fn points(&self) -> impl Iterator<Item = (i64, f64)> {
        self.values.iter().filter_map(|(time, value)| Some((time.round() as i64, value.parse().ok()?)))
    }
}

impl Prometheus {
    /// With a user, the token is a password.
    pub fn new(
        url: &str,
        user: Option<String>,
        token: Option<String>,
        tenant: Option<String>,
    ) -> Result<Self> {
        let url = Url::parse(url).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        let url = url.ok_or("this is no URL; write for example http://prometheus:9090")?;
        if !url.username().is_empty() || url.password().is_some() {
            bail!(
                "others can see a command line; put the credentials into PROMETHEUS_USER and \
                 PROMETHEUS_TOKEN"
            );
        }
        let mut roots = rustls::RootCertStore::empty();
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        let http = external_http::client(roots)?;
        Ok(Self {
            http: http.timeout(RESPONSE_WITHIN).build()?,
            url,
            user,
            token,
            tenant,
            was_partial: false.into(),
        })
    }

    /// Whether a response has warned that it may lack data.
    pub fn was_partial(&self) -> bool {
        self.was_partial.load(Ordering::Relaxed)
    }

    async fn get(&self, endpoint: &str, (name, query): (&str, &str), times: &[(&str, i64)]) -> Result<Value> {
        let mut url = self.url.clone();
        url.set_path(&format!("{}/api/v1/{endpoint}", self.url.path().trim_end_matches('/')));
        url.query_pairs_mut()
            .append_pair(name, query)
            .extend_pairs(times.iter().map(|(name, time)| (name, time.to_string())));
        let request = match &self.user {
            Some(user) => self.http.get(url).basic_auth(user, self.token.as_ref()),
            None => self.token.iter().fold(self.http.get(url), reqwest::RequestBuilder::bearer_auth),
        };
        let request =
            self.tenant.iter().fold(request, |request, tenant| request.header("X-Scope-OrgID", tenant));
        let response = request
            .send()
            .await
            .map_err(|error| format!("it does not respond: {}", external_http::reason(&error)))?;
        let status = response.status().as_u16();
        let mut body = response.json::<Value>().await.unwrap_or_default();
        let mut warnings = items(&body["warnings"]).iter().filter_map(Value::as_str);
        let warns = warnings.any(|warning| !HARMLESS.iter().any(|start| warning.starts_with(start)));
        self.was_partial.fetch_or(warns || body["isPartial"] == true, Ordering::Relaxed);
        match (status, body["error"].as_str()) {
            (200, _) if body["status"] == "success" => Ok(body["data"].take()),
            (401 | 403, _) => bail!(
                "it refuses the request; set PROMETHEUS_TENANT if it has tenants, PROMETHEUS_TOKEN if it needs \
                 a login, and PROMETHEUS_USER if that is a password"
            ),
            (429, _) => bail!("it limits the rate of queries (status 429); try again later"),
            (500.., None) => bail!("it is failing or overloaded (status {status}); try again later"),
            (_, Some(error)) => bail!("it refuses a query: {error}"),
            _ => bail!(
                "the response (status {status}) is not that of Prometheus; name the URL that precedes \
                 /api/v1"
            ),
        }
    }

    pub async fn labels(&self, selector: &str, from: i64, until: i64) -> Result<Vec<Labels>> {
        let mut all = Vec::new();
        for window in windows(from, until, 1) {
            all.extend(Vec::<Labels>::deserialize(
                self.get("series", ("match[]", selector), &window).await?,
            )?);
        }
        Ok(all)
    }

    /// Both times are rounded down to the step, as Thanos and VictoriaMetrics do. A long series comes in
    /// parts.
    pub async fn range(&self, query: &str, from: i64, until: i64, step: i64) -> Result<Vec<Series>> {
        let mut all = Vec::new();
        for [start, end] in windows(from, until, step) {
            let data = self.get("query_range", ("query", query), &[start, end, ("step", step)]).await?;
            all.extend(Vec::<Series>::deserialize(&data["result"])?);
        }
        Ok(all)
    }

    /// The samples as they were scraped.
    pub async fn last_hour(&self, selector: &str, until: i64) -> Result<Vec<Series>> {
        let data = self.get("query", ("query", &format!("{selector}[1h]")), &[("time", until)]).await?;
        Ok(Vec::deserialize(&data["result"])?)
    }
}

fn windows(from: i64, until: i64, step: i64) -> impl Iterator<Item = [(&'static str, i64); 2]> {
    let [from, until, length] = [from, until, WINDOW_S].map(|time| time / step * step);
    let starts = (from..=until).step_by((length + step) as usize);
    starts.map(move |start| [("start", start), ("end", until.min(start + length))])
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use vaultquake_client::testing::Scripted;

    #[test]
    fn windows_are_aligned_and_short_and_have_each_step_once() {
        let all: Vec<_> = windows(70, WINDOW_S + 250, 60).map(|[start, end]| (start.1, end.1)).collect();
        assert_eq!(all, [(60, WINDOW_S + 60), (WINDOW_S + 120, WINDOW_S + 240)]);
    }

    #[tokio::test]
    async fn a_warning_makes_the_history_partial() {
        for (warning, is_partial) in [("a store is down", true), ("PromQL info: no counter", false)] {
            let body = json!({ "status": "success", "data": [], "warnings": [warning] });
            let server = Scripted::start(move |_, _| Some((200, body.clone()))).await;
            let prometheus =
                Prometheus::new(&format!("{}/v1", server.endpoint.url), None, None, None).unwrap();
            prometheus.labels("up", 0, 1).await.unwrap();
            assert_eq!(prometheus.was_partial(), is_partial);
        }
    }
}
