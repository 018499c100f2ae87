//! The health checks of the balancers of AWS, Azure and Google Cloud, with the defaults of providers and
//! clouds.

use super::uncertainties::made_uncertain;
use crate::intake::terraform::{Resource, Stack, Uncertainty, Value};
use crate::intake::{CheckProtocol, Fact, HealthCheck, Route, SourceLocation};
use std::ops::RangeInclusive;
use std::str::FromStr;
use vaultquake_model::Span;

/// What a balancer does for one port of the machines.
pub struct Backend {
    pub port: Option<u16>,
    pub checked_port: Option<u16>,
    pub route: Fact<Route>,
}

impl Backend {
    pub fn check(&self) -> Option<&HealthCheck> {
        if let Some(Route::Balanced { check, .. }) = self.route.value() { check.as_ref() } else { None }
    }

    pub fn checks_one_of(&self, ports: &[u16]) -> bool {
        self.checked_port.is_none_or(|port| ports.contains(&port))
    }

    pub fn checks_server(&self) -> bool {
        self.check().is_some_and(|check| check.path.starts_with("/v1/sys/"))
    }
}

/// Empty if the resource is no balancer.
pub fn backends(resource: &Resource, stack: &Stack) -> Vec<Backend> {
    let values = &resource.values;
    let reader = || Reader::new(resource);
    match resource.kind.as_str() {
        "aws_lb_target_group" | "aws_alb_target_group" => vec![reader().target_group(values)],
        "aws_elb" => {
            values.all("listener").iter().map(|listener| reader().classic(values, listener)).collect()
        }
        "azurerm_lb_rule" => vec![reader().azure(values, "probe_id", stack)],
        "azurerm_application_gateway" => values
            .all("backend_http_settings")
            .iter()
            .map(|settings| reader().gateway(values, settings))
            .collect(),
        "google_compute_backend_service"
        | "google_compute_region_backend_service"
        | "google_compute_target_pool" => {
            vec![reader().google(resource, "health_checks", stack)]
        }
        _ => Vec::new(),
    }
}

/// The check by which a scale set of Azure repairs its machines.
pub fn of_scale_set(group: &Resource, stack: &Stack) -> Backend {
    Reader::new(group).azure(&group.values, "health_probe_id", stack)
}

/// The health check of a managed instance group of Google Cloud.
pub fn of_instance_group(group: &Resource, stack: &Stack) -> Backend {
    Reader::new(group).google(group, "auto_healing_policies.health_check", stack)
}

/// Collects the doubts about the options that it reads.
struct Reader {
    location: SourceLocation,
    uncertainty: Uncertainty,
}

impl Reader {
    fn new(resource: &Resource) -> Self {
        Self { location: resource.location.clone(), uncertainty: resource.uncertainty() }
    }

    fn target_group(mut self, group: &Value) -> Backend {
        let traffic = self.text(group, "protocol", "TCP").to_uppercase();
        let is_http = traffic.starts_with("HTTP");
        // The provider's defaults hold inside the block, and those of AWS without it.
        let has_block = group.get("health_check").is_some();
        let block = &self.block(group, "health_check");
        let usual_protocol = if has_block || is_http { "HTTP" } else { "TCP" };
        let check = HealthCheck {
            protocol: protocol(&self.text(block, "protocol", usual_protocol)),
            path: self.text(block, "path", "/"),
            statuses: self.statuses(block, "matcher", if is_http { 200..=200 } else { 200..=399 }),
            interval: self.seconds(block, "interval", 30),
            timeout: self.seconds(block, "timeout", if traffic == "HTTP" { 6 } else { 10 }),
            unhealthy_after: self.option(block, "unhealthy_threshold", if has_block { 3 } else { 2 }),
            healthy_after: self.option(block, "healthy_threshold", if has_block { 3 } else { 5 }),
            fails_open: true,
            closes_connections: is_http
                || self.option(group, "target_health_state.enable_unhealthy_connection_termination", true),
        };
        let name = if is_http { "an AWS application load balancer" } else { "an AWS network load balancer" };
        self.finish(name, Some(check), group.get("port"), block.get("port"))
    }

    fn classic(mut self, balancer: &Value, listener: &Value) -> Backend {
        let block = &self.block(balancer, "health_check");
        let target = self.text(block, "target", "TCP:");
        let (scheme, rest) = target.split_once(':').unwrap_or_default();
        let (checked_port, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let check = HealthCheck {
            protocol: protocol(scheme),
            path: path.to_owned(),
            statuses: vec![200..=200],
            interval: self.seconds(block, "interval", 30),
            timeout: self.seconds(block, "timeout", 5),
            unhealthy_after: self.option(block, "unhealthy_threshold", 2),
            healthy_after: self.option(block, "healthy_threshold", 10),
            fails_open: false,
            closes_connections: protocol(&self.text(listener, "lb_protocol", "TCP")) != CheckProtocol::Tcp
                || !self.option(balancer, "connection_draining", false),
        };
        self.finish(
            "an AWS classic load balancer",
            Some(check),
            listener.get("instance_port"),
            Some(checked_port.into()),
        )
    }

    fn azure(mut self, rule: &Value, argument: &str, stack: &Stack) -> Backend {
        let probe = self.referred(rule, argument, "lb_probe", stack);
        let check = probe.as_ref().map(|probe| {
            let interval = self.seconds(probe, "interval_in_seconds", 15);
            // Azure ignores `number_of_probes`.
            let threshold = self.option(probe, "probe_threshold", 1);
            HealthCheck {
                protocol: protocol(&self.text(probe, "protocol", "Tcp")),
                path: self.text(probe, "request_path", "/"),
                statuses: vec![200..=200],
                interval,
                timeout: Span(interval.0.min(Span::from_secs(30).0)),
                unhealthy_after: threshold,
                healthy_after: threshold,
                fails_open: false,
                closes_connections: false,
            }
        });
        self.finish(
            "an Azure load balancer",
            check,
            rule.get("backend_port"),
            probe.and_then(|probe| probe.get("port")),
        )
    }

    fn gateway(mut self, gateway: &Value, settings: &Value) -> Backend {
        let probe = &settings.get("probe_name").map_or_else(no_block, |name| {
            let mut named = gateway.all("probe");
            named.retain(|probe| probe.get("name").is_some_and(|given| given.written() == name.written()));
            if named.len() == 1 { named.remove(0) } else { Default::default() }
        });
        self.move_to(probe);
        if probe.get("match.body").is_some() {
            self.uncertainty.get_or_insert("its probe also looks at the body of the answer".into());
        }
        let traffic = self.text(settings, "protocol", "Http");
        let check = HealthCheck {
            protocol: protocol(&self.text(probe, "protocol", &traffic)),
            path: self.text(probe, "path", "/"),
            statuses: self.statuses(probe, "match.status_code", 200..=399),
            interval: self.seconds(probe, "interval", 30),
            timeout: self.seconds(probe, "timeout", 30),
            unhealthy_after: self.option(probe, "unhealthy_threshold", 3),
            healthy_after: 1,
            fails_open: false,
            closes_connections: true,
        };
        self.finish("an Azure application gateway", Some(check), settings.get("port"), probe.get("port"))
    }

    fn google(mut self, Resource { kind, values, .. }: &Resource, argument: &str, stack: &Stack) -> Backend {
        const NAME: &str = "a Google Cloud load balancer";
        const PERSISTENCE: &str = "connection_tracking_policy.connection_persistence_on_unhealthy_backends";
        let is_proxy = kind == "google_compute_backend_service"
            || self.text(values, "load_balancing_scheme", "INTERNAL").ends_with("MANAGED");
        let Some(health) = &self.referred(values, argument, "health_check", stack) else {
            return self.finish(NAME, None, None, None);
        };
        let of_scheme = |scheme| Some((scheme, health.get(&format!("{scheme}_health_check"))?));
        // A legacy check has no block, and has its protocol in its type.
        let is_legacy_https = self
            .referred(values, argument, "https_health_check", stack)
            .is_some_and(|check| !check.is_unknown());
        let legacy = (if is_legacy_https { "https" } else { "http" }, health.clone());
        let (scheme, block) =
            ["tcp", "ssl", "http", "https", "http2"].into_iter().find_map(of_scheme).unwrap_or(legacy);
        if block.get("response").is_some() {
            self.uncertainty.get_or_insert("its health check also looks at the body of the answer".into());
        }
        let check = HealthCheck {
            protocol: protocol(scheme),
            path: self.text(&block, "request_path", "/"),
            statuses: vec![200..=200],
            interval: self.seconds(health, "check_interval_sec", 5),
            timeout: self.seconds(health, "timeout_sec", 5),
            unhealthy_after: self.option(health, "unhealthy_threshold", 2),
            healthy_after: self.option(health, "healthy_threshold", 2),
            fails_open: !is_proxy && !self.option(values, "failover_policy.drop_traffic_if_unhealthy", false),
            closes_connections: is_proxy && self.text(values, "protocol", "HTTP").starts_with("HTTP")
                || self.text(values, PERSISTENCE, "") == "NEVER_PERSIST",
        };
        let is_fixed = block.text_at("port_specification").is_none_or(|how| how == "USE_FIXED_PORT");
        let checked_port = if is_fixed && block.get("port_name").is_none() {
            block
                .get("port")
                .unwrap_or_else(|| if matches!(scheme, "http" | "tcp") { "80" } else { "443" }.into())
        } else {
            named_port(block.text_at("port_name").or(values.text_at("port_name")), stack)
        };
        self.finish(NAME, Some(check), Some(checked_port.clone()), Some(checked_port))
    }

    fn note(&mut self, uncertainty: Uncertainty) {
        self.uncertainty = self.uncertainty.take().or(uncertainty);
    }

    fn move_to(&mut self, block: &Value) {
        if let Some(location) = &block.location {
            self.location.clone_from(location);
        }
    }

    fn block(&mut self, outer: &Value, name: &str) -> Value {
        let block = outer.get(name).unwrap_or_else(|| no_block().made_uncertain(&outer.uncertainty_at(name)));
        self.move_to(&block);
        block
    }

    /// The result is unknown if the reference cannot be followed, and `None` if there is none.
    fn referred(&mut self, outer: &Value, name: &str, kind: &str, stack: &Stack) -> Option<Value> {
        self.note(outer.uncertainty_at(name));
        let reference = outer.get(name)?;
        let is_managed =
            stack.named_by(&reference, kind).iter().any(|check| !check.kind.starts_with("data."));
        let found = match stack.follow(&reference, kind) {
            Some(found) if is_managed => found,
            _ => Default::default(),
        };
        self.move_to(&found);
        Some(found)
    }

    fn option<T: FromStr>(&mut self, block: &Value, name: &str, default: T) -> T {
        let Some(value) = block.get(name) else {
            self.note(block.uncertainty_at(name));
            return default;
        };
        let parsed = value.parsed();
        self.note(parsed.as_ref().map_or_else(|| undecided(name), |_| value.any_uncertainty()));
        parsed.unwrap_or(default)
    }

    fn text(&mut self, block: &Value, name: &str, default: &str) -> String {
        self.option(block, name, default.to_owned())
    }

    fn seconds(&mut self, block: &Value, name: &str, default: u16) -> Span {
        Span::from_secs(self.option(block, name, default).max(1).into())
    }

    fn statuses(
        &mut self,
        block: &Value,
        name: &str,
        default: RangeInclusive<u16>,
    ) -> Vec<RangeInclusive<u16>> {
        let values = block.all(name);
        let range = |text: &str| {
            let (from, to) = text.split_once('-').unwrap_or((text, text));
            Some(from.trim().parse().ok()?..=to.trim().parse().ok()?)
        };
        let written = values.iter().map(Value::written).collect::<Vec<_>>().join(",");
        let ranges: Option<Vec<_>> = written.split(',').map(range).collect();
        if ranges.is_none() && !values.is_empty() {
            self.note(undecided(name));
        }
        self.note(values.iter().find_map(Value::any_uncertainty));
        ranges.unwrap_or_else(|| vec![default])
    }

    fn finish(
        mut self,
        name: &str,
        mut check: Option<HealthCheck>,
        port: Option<Value>,
        checked_port: Option<Value>,
    ) -> Backend {
        let [port, checked_port] = [port, checked_port].map(|port| {
            let port = port?;
            self.note(port.text().map_or_else(|| undecided("port"), |_| port.any_uncertainty()));
            port.parsed::<u16>().filter(|port| *port != 0)
        });
        if port.zip(checked_port).is_some_and(|(port, checked)| port != checked) {
            self.uncertainty =
                Some("its health check asks another port, where another program may answer".into());
        }
        if let Some(check) = &mut check {
            check.path = if check.protocol == CheckProtocol::Tcp {
                String::new()
            } else {
                without_secrets(&check.path)
            };
        }
        let route = Route::Balanced { name: name.to_owned(), check };
        Backend {
            port,
            checked_port: checked_port.or(port),
            route: made_uncertain(Fact::Read(route, self.location), &self.uncertainty),
        }
    }
}

fn undecided(option: &str) -> Uncertainty {
    Some(format!("no file decides its `{option}`").into())
}

fn no_block() -> Value {
    Value::map::<String>([])
}

/// The port is unknown unless the instance groups agree on it.
fn named_port(name: Option<String>, stack: &Stack) -> Value {
    let all = stack.resources.iter().flat_map(|group| group.values.all("named_port"));
    let mut ports = all.filter(|port| port.text_at("name") == name).filter_map(|port| port.get("port"));
    ports.next().filter(|first| ports.all(|other| other.text() == first.text())).unwrap_or_default()
}

fn protocol(name: &str) -> CheckProtocol {
    match name.to_lowercase().as_str() {
        "http" => CheckProtocol::Http,
        "https" | "http2" => CheckProtocol::Https,
        _ => CheckProtocol::Tcp,
    }
}

/// Keeps only the parameters that a server can heed: statuses and switches.
fn without_secrets(path: &str) -> String {
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    let is_heeded = |parameter: &&str| {
        let (name, value) = parameter.split_once('=').unwrap_or((parameter, ""));
        (name.ends_with("ok") || name.ends_with("code")) && value.len() <= "false".len()
    };
    let query = query.split('&').filter(is_heeded).collect::<Vec<_>>().join("&");
    format!("/{}?{query}", path.trim_start_matches('/')).trim_end_matches('?').to_owned()
}
