//! The route through Traefik, from labels, tags in Consul, or a dynamic configuration in YAML or TOML.

use crate::intake::address::{Address, names_the_server};
use crate::intake::operations::duration;
use crate::intake::shell::has_gap;
use crate::intake::yaml_tree::{self, Node};
use crate::intake::{CheckProtocol, Fact, HealthCheck, Located, Route, Source};
use std::collections::BTreeSet;
use vaultquake_model::Span;

const INTERVAL: Span = Span::from_secs(30);
const TIMEOUT: Span = Span::from_secs(5);

/// Under keys in lower case, such as `http.services.vault.loadbalancer.healthcheck.path`.
#[derive(Default)]
struct Options(Vec<(String, Located<String>)>);

/// The URLs of the servers and the route, if the text is a dynamic configuration with one service for the
/// cluster.
pub(crate) fn route_of_file(source: &Source) -> Option<(Vec<String>, Located<Route>)> {
    if !source.text.contains("loadBalancer") && !source.text.contains("loadbalancer") {
        return None;
    }
    let mut options = Options::default();
    yaml_tree::documents(source).iter().flatten().for_each(|document| options.add_yaml("", document));
    if options.services().is_empty() {
        options.add_toml(source);
    }
    let is_ours = |service: &&str| {
        let urls = options.urls(service);
        let has_port = |port| urls.iter().any(|url| Address::of(url).port == Some(port));
        let is_routed = options.0.iter().any(|(key, name)| {
            key.ends_with(".service")
                && service.ends_with(&format!(".{}", name.value.to_lowercase().trim_end_matches("@file")))
        });
        let has_routers = options.0.iter().any(|(key, _)| key.contains(".routers."));
        (is_routed || !has_routers)
            && !urls.is_empty()
            && !has_port(Address::API_PORT + 1)
            && (names_the_server(service) || has_port(Address::API_PORT))
    };
    let [service] = options.services().into_iter().filter(is_ours).collect::<Vec<_>>()[..] else {
        return None;
    };
    let urls = options.urls(service);
    // With such a name, DNS chooses the node.
    if urls.iter().any(|url| Address::of(url).is_a_service()) {
        return None;
    }
    let route = options.route(service)?;
    Some((urls, route))
}

/// From the labels or tags of a server, each as `key=value`.
pub(crate) fn route_of_labels(labels: &[Located<String>]) -> Fact<Route> {
    let options = Options::of_labels(labels);
    let is_off = options.0.iter().any(|(key, option)| key == "enable" && option.value != "true");
    let router = if is_off {
        None
    } else {
        options.0.iter().find(|(key, _)| key == "enable" || key.contains(".routers."))
    };
    let Some((_, Located { location, .. })) = router else { return Fact::Unknown };
    let unchecked = Fact::Read(Route::Balanced { name: "Traefik".into(), check: None }, location.clone());
    match options.services().into_iter().collect::<Vec<_>>()[..] {
        [] if options.0.iter().any(|(key, _)| key.starts_with("backend") || key.ends_with(".service")) => {
            unchecked.made_uncertain("its service is defined in a way that is not read")
        }
        [] => unchecked,
        [service] => options.route(service).into(),
        [service, ..] => {
            Fact::from(options.route(service)).made_uncertain("the server is in several services of Traefik")
        }
    }
}

/// Whether two containers are behind one service, which their labels must then name.
pub(crate) fn is_same_service(one: &[Located<String>], other: &[Located<String>]) -> bool {
    !Options::of_labels(one).services().is_disjoint(&Options::of_labels(other).services())
}

impl Options {
    fn of_labels(labels: &[Located<String>]) -> Self {
        let option = |label: &Located<String>| {
            let (key, value) = label.value.strip_prefix("traefik.")?.split_once('=')?;
            Some((key.to_lowercase(), Located { value: value.to_owned(), location: label.location.clone() }))
        };
        Self(labels.iter().filter_map(option).collect())
    }

    fn add_yaml(&mut self, path: &str, node: &Node) {
        let key = path.trim_start_matches('.').to_lowercase();
        self.0.extend(node.as_text().map(|text| (key, node.placed(text.to_owned()))));
        node.items().iter().for_each(|item| self.add_yaml(path, item));
        node.entries().iter().for_each(|(key, child)| self.add_yaml(&format!("{path}.{key}"), child));
    }

    /// Tables, and a scalar on each line.
    fn add_toml(&mut self, source: &Source) {
        let mut table = "";
        for (number, line) in (1..).zip(source.text.lines()) {
            let line = line.split('#').next().unwrap_or_default().trim();
            if line.starts_with('[') {
                table = line.trim_matches(['[', ']']);
            } else if let Some((key, value)) = line.split_once('=') {
                let value = value.trim().trim_matches(['"', '\'']).to_owned();
                self.0.push((
                    format!("{table}.{}", key.trim()).to_lowercase(),
                    Located { value, location: source.location(number) },
                ));
            }
        }
    }

    /// Such as `http.services.vault`.
    fn services(&self) -> BTreeSet<&str> {
        let before = self.0.iter().filter_map(|(key, _)| Some(key.split_once(".loadbalancer.")?.0));
        before
            .filter(|service| service.starts_with("http.services.") || service.starts_with("tcp.services."))
            .collect()
    }

    /// The options of a service whose keys begin like this.
    fn below(&self, service: &str, start: &str) -> impl Iterator<Item = &Located<String>> + use<'_> {
        let start = format!("{service}.loadbalancer.{start}");
        self.0.iter().filter(move |(key, _)| key.starts_with(&start)).map(|(_, option)| option)
    }

    fn urls(&self, service: &str) -> Vec<String> {
        self.below(service, "servers.url")
            .chain(self.below(service, "servers.address"))
            .map(|url| url.value.clone())
            .collect()
    }

    /// `None` if a value of its check cannot be read.
    fn route(&self, service: &str) -> Option<Located<Route>> {
        let checked = self.below(service, "healthcheck").next();
        let check = if checked.is_some() { Some(self.check(service)?) } else { None };
        let location = checked.or(self.below(service, "").next())?.location.clone();
        Some(Located { value: Route::Balanced { name: "Traefik".into(), check }, location })
    }

    /// One result drops a node or brings it back, and without a node Traefik answers 503.
    fn check(&self, service: &str) -> Option<HealthCheck> {
        let text = |key: &str| self.below(service, key).last().map(|option| option.value.as_str());
        let span = |key, default| text(key).map_or(Some(default), duration).filter(|span| !span.0.is_zero());
        let is_http = service.starts_with("http.");
        let protocol = match text("healthcheck.scheme").or(text("server.scheme")).or(text("servers.url")) {
            _ if !is_http => CheckProtocol::Tcp,
            Some(scheme) if has_gap(scheme.split(':').next()?) => return None,
            Some(scheme) if scheme.starts_with("https") => CheckProtocol::Https,
            _ => CheckProtocol::Http,
        };
        let statuses = text("healthcheck.status")
            .map_or(Some(200..=399), |status| status.parse().ok().map(|status| status..=status))?;
        Some(HealthCheck {
            protocol,
            path: if is_http {
                text("healthcheck.path").filter(|path| !has_gap(path))?.to_owned()
            } else {
                String::new()
            },
            statuses: is_http.then_some(statuses).into_iter().collect::<Vec<_>>(),
            interval: span("healthcheck.interval", INTERVAL)?,
            timeout: span("healthcheck.timeout", TIMEOUT)?,
            unhealthy_after: 1,
            healthy_after: 1,
            fails_open: false,
            closes_connections: is_http,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_formats_get_the_defaults_of_traefik() {
        let yaml = "http:\n  services:\n    safe:\n      loadBalancer:\n        servers: [{ url: \
                    'https://a:8200' }]\n        healthCheck: { path: /v1/sys/health }";
        let toml = "[[http.services.safe.loadBalancer.servers]]\nurl = 'https://a:8200'\n\
                    [http.services.safe.loadBalancer.healthCheck]\npath = \"/v1/sys/health\"";
        let read = |text: &str| route_of_file(&Source::whole("a".into(), text));
        for text in [yaml, toml] {
            let (urls, route) = read(text).unwrap();
            let Route::Balanced { check: Some(check), .. } = route.value else { panic!("{text}") };
            assert_eq!(urls, ["https://a:8200"]);
            assert_eq!(check.drops_after(), Span::from_secs(35));
            assert_eq!(check.protocol, CheckProtocol::Https);
            assert!(read(&text.replace("8200", "80")).is_none());
        }
        assert!(read(&format!("{toml}\ninterval = '{{{{ a }}}}'")).is_none());
    }
}
