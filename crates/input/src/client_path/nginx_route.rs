//! Finds the way that requests for the cluster take through an nginx.conf.

use super::nginx_directives::Directive;
use super::rewritten::ConfigError;
use std::collections::BTreeSet;

const API: &str = "/v1/";
/// It keeps the time linear: each route is compared with the directives around it.
const ROUTES_MAX: usize = 1000;
const NAMES_LISTED_MAX: usize = 20;

/// One `proxy_pass`, with the blocks around it.
#[derive(Clone)]
pub struct NginxRoute<'d> {
    /// From the file to the block of the `proxy_pass`.
    pub blocks: Vec<&'d Directive>,
    pub pass: &'d Directive,
}

impl<'d> NginxRoute<'d> {
    pub fn all(file: &'d Directive) -> Result<Vec<Self>, ConfigError> {
        let mut routes = Vec::new();
        collect(&mut vec![file], &mut routes);
        routes.retain(|route| route.server().is_some());
        if routes.len() > ROUTES_MAX {
            let reason = format!("it has more than {ROUTES_MAX} `proxy_pass`");
            return Err(ConfigError::new(0, reason, "use a copy with only the `server` of the cluster"));
        }
        Ok(routes)
    }

    /// The route of API requests. `section` names its target.
    pub fn find(file: &'d Directive, section: Option<&str>) -> Result<Self, ConfigError> {
        let routes = Self::all(file)?;
        if routes.is_empty() {
            let help = "`include` is not followed; name the file that has it";
            return Err(ConfigError::new(0, "it has no `proxy_pass`", help));
        }
        let candidates: Vec<_> =
            routes.iter().filter(|route| section.is_none_or(|name| name == route.target())).collect();
        // Of equally good routes, the first wins.
        let Some(&best) = candidates.iter().rev().max_by_key(|route| (route.rank(), route.ends_tls())) else {
            let reason = format!("no `proxy_pass` leads to `{}`", section.unwrap_or_default());
            return Err(ConfigError::new(0, reason, how_to_choose(&routes)));
        };
        let competes = |route: &Self| {
            route.target() != best.target() && (!route.is_in_server_of(best) || best.rank() == 0)
        };
        if candidates.into_iter().any(competes) {
            return Err(ConfigError::new(0, "it leads to several upstreams", how_to_choose(&routes)));
        }
        let splits_the_api = |route: &&Self| {
            route.is_in_server_of(best) && route.target() != best.target() && route.is_within_api()
        };
        if let Some(other) = routes.iter().find(splits_the_api) {
            return Err(ConfigError::new(
                other.pass.line,
                "a part of the API goes to another upstream",
                "use a copy of the file without this `location`",
            ));
        }
        Ok(best.clone())
    }

    fn is_in_server_of(&self, other: &Self) -> bool {
        self.server().map(|server| server.span.start) == other.server().map(|server| server.span.start)
    }

    /// The name of an `upstream`, or `host:port`.
    pub fn target(&self) -> &'d str {
        let url = self.pass.word(1);
        let rest = url.split_once("://").map_or(url, |(_, rest)| rest).trim_end_matches("$request_uri");
        rest.split('/').next().unwrap_or_default()
    }

    pub fn upstream(&self) -> Option<&'d Directive> {
        let mut upstreams = self.blocks.iter().rev().flat_map(|block| block.all("upstream"));
        upstreams.find(|it| it.word(1) == self.target())
    }

    pub fn server(&self) -> Option<&'d Directive> {
        self.blocks.iter().copied().find(|block| block.name() == "server")
    }

    /// Whether it copies connections and does not read requests.
    pub fn is_stream(&self) -> bool {
        self.location().is_none()
    }

    /// The directive that applies: that of the innermost block.
    pub fn setting(&self, name: &'static str) -> Option<&'d Directive> {
        self.blocks.iter().rev().find_map(|block| block.all(name).last())
    }

    pub fn ends_tls(&self) -> bool {
        let mut listeners = self.server().into_iter().flat_map(|server| server.all("listen"));
        listeners.any(|it| it.has("ssl")) || self.setting("ssl").is_some_and(|it| it.has("on"))
    }

    pub fn has_tls_to_nodes(&self) -> bool {
        self.pass.word(1).starts_with("https:") || self.setting("proxy_ssl").is_some_and(|it| it.has("on"))
    }

    fn location(&self) -> Option<&'d Directive> {
        self.blocks.iter().rev().copied().find(|block| block.name() == "location")
    }

    /// The path of its `location`, and whether that is a regular expression.
    fn path(&self) -> (&'d str, bool) {
        self.location().map_or(("/", false), |it| (it.word(it.words.len() - 1), it.word(1).starts_with('~')))
    }

    /// How well it fits all requests of the API.
    pub fn rank(&self) -> usize {
        match self.path() {
            _ if self.location().is_some_and(|it| it.word(1) == "=") => 0,
            (path, true) => usize::from(path.contains("v1")),
            (path, false) if API.starts_with(path) => 1 + path.len(),
            _ => 0,
        }
    }

    fn is_within_api(&self) -> bool {
        let (path, is_regex) = self.path();
        path.starts_with(API) || is_regex && path.contains("v1")
    }
}

fn how_to_choose(routes: &[NginxRoute]) -> String {
    let names: BTreeSet<_> = routes.iter().map(|route| format!("`{}`", route.target())).collect();
    let names: Vec<_> = names.into_iter().take(NAMES_LISTED_MAX).collect();
    format!("name that of the cluster with `section`: {}", names.join(", "))
}

fn collect<'d>(blocks: &mut Vec<&'d Directive>, routes: &mut Vec<NginxRoute<'d>>) {
    for directive in blocks.last().copied().into_iter().flat_map(Directive::inside) {
        match directive.name() {
            "proxy_pass" => routes.push(NginxRoute { blocks: blocks.clone(), pass: directive }),
            "http" | "stream" | "server" | "location" => {
                blocks.push(directive);
                collect(blocks, routes);
                blocks.pop();
            }
            _ => {}
        }
    }
}
