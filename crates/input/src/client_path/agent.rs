//! The configuration of an Agent or Proxy without a host of its own: the user's retries, back-off, cache and
//! intervals, with the address, login and template of the run. The commands of the user's templates must not
//! run.

use super::rewritten::{ConfigError, left_out};
use crate::hcl::Hcl;
use serde_json::{Value, json};
use vaultquake_model::{ClientKind, RunningClient, Span};

pub const ROLE_ID_FILE: &str = "role-id";
pub const SECRET_ID_FILE: &str = "secret-id";
/// The token for the method `token_file`.
pub const LOGIN_TOKEN_FILE: &str = "login-token";
/// Where a client keeps its current token.
pub const TOKEN_FILE: &str = "token";
/// Where a client delivers the secret.
pub const SECRET_FILE: &str = "secret";

const INTERVAL: &str = "static_secret_render_interval";
/// The Agent's own default.
const INTERVAL_DEFAULT: Span = Span::from_secs(5 * 60);
const WITHOUT_A_FILE: &str =
    "api_proxy { use_auto_auth_token = true }\ntemplate_config { static_secret_render_interval = \"1s\" }";
/// The injector lets the Agent end when a template fails for good.
const IN_A_POD: &str = "api_proxy { use_auto_auth_token = true }\ntemplate_config { \
                        static_secret_render_interval = \"1s\" exit_on_retry_failure = true }";

/// For each block: the keys that are kept, and those that the run sets or that have a row of their own.
const TOP: Keys = (
    &["disable_idle_connections", "disable_keep_alives", "log_level"],
    &[
        "api_proxy",
        "auto_auth",
        "cache",
        "exit_after_auth",
        "listener",
        "template",
        "template_config",
        "vault",
    ],
);
const VAULT: Keys = (&["retry"], &["address", "ca_cert", "ca_path"]);
const AUTO_AUTH: Keys = (&["enable_reauth_on_new_credentials"], &["method", "sink", "sinks"]);
const METHOD: Keys = (&["exit_on_err", "max_backoff", "min_backoff"], &["config", "mount_path", "type"]);
const APPROLE: Keys =
    (&["remove_secret_id_file_after_reading"], &["role_id_file_path", "secret_id_file_path"]);
const API_PROXY: Keys = (&["enforce_consistency", "use_auto_auth_token", "when_inconsistent"], &[]);
const CACHE: Keys = (
    &[
        "cache_static_secrets",
        "disable_caching_dynamic_secrets",
        "enforce_consistency",
        "static_secret_token_capability_refresh_behavior",
        "static_secret_token_capability_refresh_interval",
        "use_auto_auth_token",
        "when_inconsistent",
    ],
    &[],
);
const TEMPLATE_CONFIG: Keys =
    (&["exit_on_retry_failure", "lease_renewal_threshold", "max_connections_per_host"], &[INTERVAL]);
const TEMPLATE: Keys = (&["error_on_missing_key", "wait"], &["contents", "destination", "perms", "source"]);

type Keys = (&'static [&'static str], &'static [&'static str]);

#[derive(Default)]
pub struct AgentAddresses<'a> {
    /// The URL of a node or a balancer.
    pub upstream: &'a str,
    /// As `host:port`.
    pub listen: &'a str,
    /// Below `auth/`.
    pub auth_mount: &'a str,
    pub secret_path: &'a str,
    /// The role of a client in a pod.
    pub role: &'a str,
    /// The options of the block `vault` that the connection needs, such as `ca_cert`.
    pub connection: &'a [(&'a str, Value)],
}

#[derive(Debug)]
pub struct AgentConfig {
    pub text: String,
    /// How it differs from the user's file.
    pub changes: Vec<String>,
    /// Whether it adds its own token to requests that have none.
    pub adds_token: bool,
    /// Whether it is given a token instead of logging in.
    pub needs_token: bool,
    pub render_interval: Span,
}

pub fn agent_config(client: &RunningClient, at: &AgentAddresses) -> Result<AgentConfig, ConfigError> {
    let default = if client.in_pod { IN_A_POD } else { WITHOUT_A_FILE };
    let file = parse(client.config.as_ref().map_or(default, |config| &config.text))?;
    let mut out = Rewriting { changes: Vec::new(), left_out: Vec::new() };
    out.changes.push("the address, the listener, the sink and the templates are those of the run".to_owned());
    let mut text = out.kept("", &[&file], TOP);
    let retry = out.kept("vault.", &file.all("vault"), VAULT);
    let connection: String = at.connection.iter().map(|(key, value)| format!("{key} = {value}\n")).collect();
    text += &format!("vault {{\naddress = {}\n{connection}{retry}}}\n", json!(at.upstream));
    text += &format!("listener \"tcp\" {{\naddress = {}\ntls_disable = true\n}}\n", json!(at.listen));
    let (auto_auth, needs_token) = out.auto_auth(&file.all("auto_auth"), at, client.in_pod);
    text += &auto_auth;
    let mut adds_token = false;
    for (name, keys) in [("api_proxy", API_PROXY), ("cache", CACHE)] {
        let blocks = file.all(name);
        if !blocks.is_empty() {
            text += &format!("{name} {{\n{}}}\n", out.kept(&format!("{name}."), &blocks, keys));
            adds_token |= scalar(&blocks, "use_auto_auth_token").is_some_and(is_on);
        }
    }
    let mut render_interval = Span::default();
    if client.kind == ClientKind::Agent {
        render_interval = out.interval(&file, client.render_interval)?;
        let template = out.template(&file, render_interval, at);
        // The template of the run must not end an Agent that has none.
        let has_none = client.config.is_some() && file.get("template").or(file.get("env_template")).is_none();
        let applies =
            |line: &&str| client.in_pod || !has_none || !line.starts_with("\"exit_on_retry_failure");
        text.extend(template.split_inclusive('\n').filter(applies));
    }
    let mut changes = out.changes;
    changes.extend(left_out(&out.left_out));
    changes.retain(|_| client.config.is_some());
    Ok(AgentConfig { text, changes, adds_token, needs_token, render_interval })
}

fn parse(text: &str) -> Result<Hcl, ConfigError> {
    let file = Hcl::parse(text)
        .map_err(|error| ConfigError::new(error.line, error.why, "it must be HCL or JSON"))?;
    if ["auto_auth", "api_proxy", "cache"].iter().all(|key| file.all(key).is_empty()) {
        let help = "name the configuration of an Agent or Proxy, or remove `config`";
        return Err(ConfigError::new(0, "it has no `auto_auth`, `api_proxy` or `cache`", help));
    }
    if scalar(&[&file], "exit_after_auth").is_some_and(is_on) {
        let help = "a client must keep running: use a copy without it";
        return Err(ConfigError::new(0, "`exit_after_auth` ends it after its first login", help));
    }
    Ok(file)
}

struct Rewriting {
    changes: Vec<String>,
    left_out: Vec<String>,
}

impl Rewriting {
    /// The kept attributes of the blocks, as text.
    fn kept(&mut self, prefix: &str, blocks: &[&Hcl], (kept, replaced): Keys) -> String {
        let mut text = String::new();
        for (key, value) in blocks.iter().flat_map(|block| block.attributes()) {
            if kept.contains(&key) {
                text += &attribute(key, value);
            } else if !replaced.contains(&key) {
                self.left_out.push(format!("{prefix}{key}"));
            }
        }
        text
    }

    /// The block, and whether its method needs a token.
    fn auto_auth(&mut self, blocks: &[&Hcl], at: &AgentAddresses, in_pod: bool) -> (String, bool) {
        let method = blocks.iter().flat_map(|block| block.all("method")).next().map(typed);
        let (kind, method) = method.map_or(("none", Vec::new()), |(kind, block)| (kind, vec![block]));
        let settings: Vec<_> = method.iter().flat_map(|method| method.all("config")).collect();
        let needs_token = kind == "token_file" && !in_pod;
        let mount = json!(format!("auth/{}", at.auth_mount));
        let approle = format!(
            "type = \"approle\"\nmount_path = {mount}\nconfig = {{\nrole_id_file_path = {ROLE_ID_FILE:?}\n\
             secret_id_file_path = {SECRET_ID_FILE:?}\n"
        );
        let login = match kind {
            _ if in_pod => {
                let change = format!("it logs in with its service account; the file's method is {kind}");
                if kind != "kubernetes" {
                    self.changes.push(change);
                }
                format!(
                    "type = \"kubernetes\"\nmount_path = {mount}\nconfig = {{\nrole = {}\n",
                    json!(at.role)
                )
            }
            "token_file" => {
                format!("type = \"token_file\"\nconfig = {{\ntoken_file_path = {LOGIN_TOKEN_FILE:?}\n")
            }
            "approle" => approle + &self.kept("auto_auth.method.config.", &settings, APPROLE),
            other => {
                self.changes.push(format!("it logs in by AppRole; the file's method is {other}"));
                approle
            }
        };
        let options = self.kept("auto_auth.method.", &method, METHOD);
        let more = self.kept("auto_auth.", blocks, AUTO_AUTH);
        let sink = format!("sink {{\ntype = \"file\"\nconfig = {{\npath = {TOKEN_FILE:?}\n}}\n}}\n");
        (format!("auto_auth {{\n{more}method {{\n{options}{login}}}\n}}\n{sink}}}\n"), needs_token)
    }

    fn interval(&mut self, file: &Hcl, asked: Option<Span>) -> Result<Span, ConfigError> {
        let interval = match scalar(&file.all("template_config"), INTERVAL) {
            None => INTERVAL_DEFAULT,
            Some(value) => {
                let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
                let unread = |_| {
                    ConfigError::new(0, format!("`{INTERVAL}` is no duration"), "write for example \"10s\"")
                };
                text.parse().or_else(|_| format!("{text}s").parse()).map_err(unread)?
            }
        };
        if let Some(asked) = asked.filter(|asked| *asked != interval) {
            self.changes.push(format!("`{INTERVAL}` is {interval}, tested at {asked}"));
        }
        Ok(asked.unwrap_or(interval))
    }

    /// One template, with the options of the user's first.
    fn template(&mut self, file: &Hcl, interval: Span, at: &AgentAddresses) -> String {
        let config = self.kept("template_config.", &file.all("template_config"), TEMPLATE_CONFIG);
        let templates = file.all("template").into_iter().flat_map(|template| match template {
            Hcl::List(templates) => templates.iter().collect(),
            template => vec![template],
        });
        let options: Vec<_> =
            templates.map(|template| self.kept("template.", &[template], TEMPLATE)).collect();
        let contents = json!(format!(
            "{{{{ with secret {} }}}}{{{{ .Data | toJSON }}}}{{{{ end }}}}",
            json!(at.secret_path)
        ));
        format!(
            "template_config {{\n{INTERVAL} = \"{}ms\"\n{config}}}\n\
             template {{\ncontents = {contents}\ndestination = {SECRET_FILE:?}\nperms = \"0600\"\n{}}}\n",
            interval.0.as_millis(),
            options.first().map_or("", String::as_str)
        )
    }
}

/// The type and the body of `method "approle" { … }` or `method { type = "approle" … }`.
fn typed(block: &Hcl) -> (&str, &Hcl) {
    match (scalar(&[block], "type").and_then(Value::as_str), block.attributes().first()) {
        (Some(kind), _) => (kind, block),
        (None, Some((label, body))) => (label, body),
        (None, None) => ("none", block),
    }
}

fn scalar<'h>(blocks: &[&'h Hcl], key: &str) -> Option<&'h Value> {
    blocks.iter().flat_map(|block| block.all(key)).flat_map(Hcl::scalars).last()
}

fn is_on(value: &Value) -> bool {
    *value == true || *value == "true" || *value == "force"
}

fn attribute(key: &str, value: &Hcl) -> String {
    match (value, value.attributes()) {
        (Hcl::Scalar(value), _) => format!("{} = {value}\n", json!(key)),
        (Hcl::List(_), inner) if inner.is_empty() => format!("{} = {}\n", json!(key), json!(value.scalars())),
        (_, inner) => {
            let inner: String = inner.into_iter().map(|(key, value)| attribute(key, value)).collect();
            format!("{} {{\n{inner}}}\n", json!(key))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::ConfigFile;
    use vaultquake_model::testing::running_client;

    fn rewritten(text: &str) -> Result<AgentConfig, ConfigError> {
        let config = Some(ConfigFile { path: "agent.hcl".into(), text: text.to_owned() });
        let at = AgentAddresses { upstream: "https://n:1", ..AgentAddresses::default() };
        agent_config(&RunningClient { config, ..running_client("app") }, &at)
    }

    #[test]
    fn behaviour_is_kept_and_nothing_reaches_the_outside() {
        let hcl = r#"pid_file = "outside"
            vault { address = "https://outside" retry { num_retries = 3 } }
            auto_auth { method "aws" { max_backoff = "9s" config = { role = "outside" } }
                        sink "file" { config = { path = "outside" } } }
            cache { use_auto_auth_token = "force" persist { path = "outside" } }
            telemetry { statsd_address = "outside" }
            template_config { exit_on_retry_failure = true static_secret_render_interval = 7 }
            template { source = "outside" destination = "outside" command = "outside" wait { min = "2s" } }"#;
        let json = r#"{ "pid_file": "outside", "vault": [{ "address": "outside", "retry": [{ "num_retries": 3 }] }],
            "auto_auth": { "method": [{ "type": "aws", "max_backoff": "9s", "config": { "role": "outside" } }] },
            "cache": { "use_auto_auth_token": "force", "persist": { "path": "outside" } }, "telemetry": {},
            "template_config": { "exit_on_retry_failure": true, "static_secret_render_interval": "7s" },
            "template": [{ "command": "outside", "wait": { "min": "2s" } }, { "wait": { "min": "3s" } }] }"#;
        let config = rewritten(hcl).unwrap();
        assert!(!format!("{config:?}").contains("outside"), "{config:?}");
        for kept in
            ["\"num_retries\" = 3", "\"max_backoff\" = \"9s\"", "\"exit_on_retry_failure\" = true", "\"2s\""]
        {
            assert!(config.text.contains(kept), "{kept}: {}", config.text);
        }
        assert!(config.adds_token && config.render_interval == Span::from_secs(7));
        let listed = [
            "it logs in by AppRole; the file's method is aws",
            "left out: `pid_file`, `telemetry`, `cache.persist`, `template.command`",
        ];
        assert_eq!(config.changes[1..], listed);
        assert_eq!(rewritten(json).unwrap().text, config.text);
        Hcl::parse(&config.text).unwrap();
    }

    #[test]
    fn a_client_that_cannot_log_in_again_gets_no_login() {
        let config = rewritten("auto_auth { method { type = \"token_file\" } }").unwrap();
        assert!(config.needs_token && !config.text.contains("approle"), "{}", config.text);
        assert_eq!(config.render_interval, INTERVAL_DEFAULT);
    }

    #[test]
    fn a_pod_logs_in_with_its_service_account() {
        let connection = &[("tls_server_name", json!("a\"b"))];
        let at = AgentAddresses { auth_mount: "m", role: "r", connection, ..AgentAddresses::default() };
        let text = agent_config(&RunningClient { in_pod: true, ..running_client("app") }, &at).unwrap().text;
        for part in ["type = \"kubernetes\"", "role = \"r\"", r#"name = "a\"b""#, "exit_on_retry_failure"] {
            assert!(text.contains(part) && !text.contains("approle"), "{part}: {text}");
        }
        Hcl::parse(&text).unwrap();
    }

    #[test]
    fn other_files_are_refused() {
        for (text, reason) in
            [("storage \"raft\" {}", "no `auto_auth`"), ("cache {}\nexit_after_auth = true", "ends it")]
        {
            assert!(rewritten(text).unwrap_err().reason.contains(reason), "{text}");
        }
    }
}
