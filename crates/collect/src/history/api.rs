//! The query API of Prometheus.

use reqwest::Url;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;
use vaultquake_client::external_http;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const RESPONSE_WITHIN: Duration = Duration::from_secs(30);

pub type Labels = BTreeMap<String, String>;

pub struct Prometheus {
    http: reqwest::Client,
    url: Url,
    user: Option<String>,
    token: Option<String>,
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
    pub fn new(url: &str, user: Option<String>, token: Option<String>) -> Result<Self> {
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
        let http = external_http::client(roots)?.redirect(reqwest::redirect::Policy::none());
        Ok(Self { http: http.timeout(RESPONSE_WITHIN).build()?, url, user, token })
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
        let response = request
            .send()
            .await
            .map_err(|error| format!("it does not respond: {}", external_http::reason(&error)))?;
        let (status, mut body) =
            (response.status().as_u16(), response.json::<Value>().await.unwrap_or_default());
        match (status, body["error"].as_str()) {
            (200, _) if body["status"] == "success" => Ok(body["data"].take()),
            (401 | 403, _) => bail!(
                "it refuses the request; set PROMETHEUS_TOKEN, and PROMETHEUS_USER if that is a password"
            ),
            (_, Some(error)) => bail!("it refuses a query: {error}"),
            _ => bail!(
                "the response (status {status}) is not that of Prometheus; name the URL that precedes \
                 /api/v1"
            ),
        }
    }

    pub async fn labels(&self, selector: &str, from: i64, until: i64) -> Result<Vec<Labels>> {
        Ok(serde_json::from_value(
            self.get("series", ("match[]", selector), &[("start", from), ("end", until)]).await?,
        )?)
    }

    pub async fn range(&self, query: &str, from: i64, until: i64, step: i64) -> Result<Vec<Series>> {
        let data = self
            .get("query_range", ("query", query), &[("start", from), ("end", until), ("step", step)])
            .await?;
        Ok(Vec::deserialize(&data["result"])?)
    }

    /// The samples as they were scraped.
    pub async fn last_hour(&self, selector: &str, until: i64) -> Result<Vec<Series>> {
        let data = self.get("query", ("query", &format!("{selector}[1h]")), &[("time", until)]).await?;
        Ok(Vec::deserialize(&data["result"])?)
    }
}
