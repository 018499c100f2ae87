//! Rewrites an nginx.conf so that it leads to the nodes of a run and nowhere else. The result is written
//! anew: one `upstream` and one `server`, with the settings that apply to requests for the API.

use super::nginx_directives::Directive;
use super::nginx_route::NginxRoute;
use super::rewritten::{
    BalancerAddresses, BalancerConfig, CA_FILE, CERTIFICATE_FILE, ConfigError, fewer_servers, is_in,
    left_out, name, unsupported,
};
use vaultquake_model::Span;

const KEPT_IN_BOTH: &str = "proxy_connect_timeout proxy_next_upstream proxy_next_upstream_timeout \
                            proxy_next_upstream_tries proxy_socket_keepalive tcp_nodelay";
const KEPT_IN_HTTP: &str = "client_body_timeout client_max_body_size keepalive_requests keepalive_time \
                            keepalive_timeout proxy_buffering proxy_http_version proxy_ignore_client_abort \
                            proxy_read_timeout proxy_request_buffering proxy_send_timeout send_timeout";
const KEPT_IN_STREAM: &str = "proxy_half_close proxy_timeout";
const KEPT_IN_UPSTREAM: &str =
    "hash ip_hash keepalive keepalive_requests keepalive_time keepalive_timeout least_conn random";
const LEFT_OUT_IN_UPSTREAM: &str = "resolver resolver_timeout zone";
const SERVER_OPTIONS: &str = "backup down fail_timeout max_conns max_fails weight";
const VARIABLES: &str = "$binary_remote_addr $remote_addr $remote_port $request_uri $uri";
/// The run has its own, or they are the way to the `proxy_pass`.
const REPLACED: &str = "events http listen location proxy_pass proxy_ssl proxy_ssl_name proxy_ssl_protocols \
                        proxy_ssl_trusted_certificate proxy_ssl_verify server server_name ssl \
                        ssl_certificate ssl_certificate_key ssl_protocols stream upstream";
const REFUSED: &str = "health_check js_access js_content js_preread perl return";
const PROTOCOLS: &str = "TLSv1.2 TLSv1.3";

/// A file like those that people write. What is not written here has nginx's default.
pub(super) fn with_limits(max_fails: u8, fail_timeout: Span) -> String {
    format!(
        "upstream nodes {{ server - resolve max_fails={max_fails} fail_timeout={}s; keepalive 32; }}
server {{ location / {{ proxy_pass http://nodes; proxy_http_version 1.1; proxy_set_header Connection ''; }} }}",
        fail_timeout.0.as_secs()
    )
}

pub(super) fn rewrite(
    text: &str,
    section: Option<&str>,
    at: &BalancerAddresses,
) -> Result<BalancerConfig, ConfigError> {
    let file = Directive::parse(text)?;
    let route = NginxRoute::find(&file, section)?;
    let config = nginx_fragment(&route, at)?;
    let folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
    let folders = folders.map(|kind| format!("{kind}_temp_path {kind};\n")).concat();
    let head = if route.is_stream() {
        "stream {\n".to_owned()
    } else {
        format!("http {{\naccess_log off;\n{folders}")
    };
    // One process, so that no worker outlives it.
    let text = format!(
        "daemon off;\nmaster_process off;\npid nginx.pid;\nerror_log stderr;\n\
         events {{ worker_connections 8192; }}\n{head}{}}}\n",
        config.text
    );
    Ok(BalancerConfig { text, ..config })
}

/// The blocks `upstream` and `server`, as in a file of conf.d. It has no value of the user's but numbers and
/// keywords.
fn nginx_fragment(route: &NginxRoute, at: &BalancerAddresses) -> Result<BalancerConfig, ConfigError> {
    let changes = vec!["`listen` and `server` have the addresses and certificates of the run".to_owned()];
    let mut out = Rewriting { route, at, changes, left_out: Vec::new() };
    let upstream = out.upstream()?;
    let ends_tls = route.ends_tls();
    let passes_tls = route.is_stream() && !ends_tls && !route.has_tls_to_nodes();
    let mut settings = out.pass(passes_tls);
    settings.extend(out.settings()?);
    let mut server = vec![format!("listen {}{};", at.listen, if ends_tls { " ssl" } else { "" })];
    if ends_tls {
        server.extend(["certificate", "certificate_key"].map(|it| format!("ssl_{it} {CERTIFICATE_FILE};")));
        server.push(format!("ssl_protocols {PROTOCOLS};"));
    }
    server.extend(if route.is_stream() { settings } else { block("location /", &settings) });
    let text = [block("upstream nodes", &upstream), block("server", &server)].concat().join("\n") + "\n";
    let mut changes = out.changes;
    changes.extend(left_out(&out.left_out));
    let has_tls = ends_tls || passes_tls && at.nodes_have_tls;
    Ok(BalancerConfig { text, has_tls, needs_stream_module: route.is_stream(), changes })
}

fn block(head: &str, lines: &[String]) -> Vec<String> {
    let inside = lines.iter().map(|line| format!("  {line}"));
    [format!("{head} {{")].into_iter().chain(inside).chain(["}".to_owned()]).collect()
}

struct Rewriting<'a> {
    route: &'a NginxRoute<'a>,
    at: &'a BalancerAddresses<'a>,
    changes: Vec<String>,
    left_out: Vec<String>,
}

impl Rewriting<'_> {
    fn upstream(&mut self) -> Result<Vec<String>, ConfigError> {
        let target = self.route.target();
        let line = self.route.pass.line;
        let nodes = self.at.nodes;
        let Some(upstream) = self.route.upstream() else {
            if target.starts_with('$') && !target.contains(':') {
                let help = "use a copy that names an `upstream` there";
                return Err(ConfigError::new(line, "a variable decides where requests go", help));
            }
            if !target.contains([':', '.']) && target != "localhost" {
                return Err(ConfigError::new(
                    line,
                    "this upstream is not in the file",
                    "use a copy that has both",
                ));
            }
            self.changes.extend(fewer_servers(line, 1, self.at)?);
            return Ok(nodes.iter().take(1).map(|node| format!("server {node};")).collect());
        };
        let mut lines = Vec::new();
        let mut servers = 0;
        for directive in upstream.inside() {
            match directive.name() {
                "server" => {
                    let options = server_options(directive)?;
                    // Such a name stands for all nodes.
                    let count =
                        if directive.has("resolve") { nodes.len().saturating_sub(servers) } else { 1 };
                    let addresses = nodes.iter().skip(servers).take(count);
                    lines.extend(addresses.map(|node| format!("server {node}{options};")));
                    servers += count;
                }
                it if is_in(KEPT_IN_UPSTREAM, it) => lines.push(kept(directive)?),
                it if is_in(LEFT_OUT_IN_UPSTREAM, it) => self.left_out.push(it.to_owned()),
                it => return Err(unsupported(directive.line, &name(it))),
            }
        }
        if upstream.all("server").next().is_none() {
            return Err(ConfigError::new(
                upstream.line,
                "this upstream has no `server`",
                "add one for each node",
            ));
        }
        self.changes.extend(fewer_servers(upstream.line, servers, self.at)?);
        Ok(lines)
    }

    /// TLS to the nodes follows the blueprint.
    fn pass(&mut self, passes_tls: bool) -> Vec<String> {
        let has_tls = self.at.nodes_have_tls && !passes_tls;
        let change = match (self.route.has_tls_to_nodes(), has_tls) {
            (false, true) => Some("TLS to the nodes is on, as in the blueprint"),
            (true, false) => Some("TLS to the nodes is off, as in the blueprint"),
            _ => None,
        };
        self.changes.extend(change.map(str::to_owned));
        let scheme = match (self.route.is_stream(), has_tls) {
            (true, _) => "",
            (false, true) => "https://",
            (false, false) => "http://",
        };
        let mut lines = vec![format!("proxy_pass {scheme}nodes;")];
        if has_tls {
            if self.route.is_stream() {
                lines.push("proxy_ssl on;".to_owned());
            }
            let trust = format!("trusted_certificate {CA_FILE}");
            let options = [&format!("protocols {PROTOCOLS}"), "verify on", "name localhost", &trust];
            lines.extend(options.map(|option| format!("proxy_ssl_{option};")));
            if self.at.nodes_need_certificate {
                let parts = ["certificate", "certificate_key"];
                lines.extend(parts.map(|part| format!("proxy_ssl_{part} {CERTIFICATE_FILE};")));
            }
        }
        lines
    }

    /// What the blocks around the `proxy_pass` set. An inner block overrides an outer one.
    fn settings(&mut self) -> Result<Vec<String>, ConfigError> {
        let route = self.route;
        let own = if route.is_stream() { KEPT_IN_STREAM } else { KEPT_IN_HTTP };
        let is_on_the_way = |it: &Directive| route.blocks.iter().any(|block| std::ptr::eq(*block, it));
        for directive in route.blocks.iter().flat_map(|block| block.inside()) {
            let keyword = directive.name();
            if decides_the_way(directive) {
                return Err(unsupported(directive.line, &name(keyword)));
            } else if is_in("location server", keyword) && !is_on_the_way(directive) {
                self.left_out.push(format!("another {keyword}"));
            } else if ![KEPT_IN_BOTH, own, REPLACED].iter().any(|it| is_in(it, keyword))
                && !is_connection(directive)
            {
                self.left_out.push(name(keyword));
            }
        }
        let keywords = KEPT_IN_BOTH.split_whitespace().chain(own.split_whitespace());
        let mut lines =
            keywords.filter_map(|it| route.setting(it)).map(kept).collect::<Result<Vec<_>, _>>()?;
        // A block with headers of its own inherits none.
        let headers = route.blocks.iter().rev().find(|block| block.all("proxy_set_header").next().is_some());
        let connection = headers.and_then(|block| block.inside().iter().rfind(|it| is_connection(it)));
        if !route.is_stream() && connection.is_some_and(|it| keeps_alive(route, it.word(2))) {
            lines.push("proxy_set_header Connection \"\";".to_owned());
        }
        Ok(lines)
    }
}

fn is_connection(directive: &Directive) -> bool {
    directive.name() == "proxy_set_header" && directive.word(1).eq_ignore_ascii_case("connection")
}

/// A variable is that of the usual `map` for WebSockets, whose row for other requests mostly says `close`.
fn keeps_alive(route: &NginxRoute, connection: &str) -> bool {
    let maps = route.blocks.iter().flat_map(|block| block.all("map")).filter(|map| map.word(2) == connection);
    let value = maps.flat_map(|map| map.all("")).next().map_or(connection, |row| row.word(1));
    !value.eq_ignore_ascii_case("close") && (!value.starts_with('$') || value == "$http_connection")
}

fn decides_the_way(directive: &Directive) -> bool {
    match directive.name() {
        "error_page" => directive.words.iter().any(|word| word.starts_with('@')),
        "if" | "limit_except" => directive.inside().iter().any(|it| it.name() == "proxy_pass"),
        "try_files" => !directive.words.last().is_some_and(|word| word.starts_with('@')),
        keyword => is_in(REFUSED, keyword) || keyword.contains("_by_lua") && !keyword.starts_with("log_"),
    }
}

/// With a space before each.
fn server_options(server: &Directive) -> Result<String, ConfigError> {
    let mut options = String::new();
    for word in server.words.iter().skip(2) {
        match word.split('=').next().unwrap_or_default() {
            "resolve" | "service" => {}
            option if is_in(SERVER_OPTIONS, option) => options += &format!(" {}", plain(server, word)?),
            option => return Err(unsupported(server.line, &name(option))),
        }
    }
    Ok(options)
}

fn kept(directive: &Directive) -> Result<String, ConfigError> {
    let words: Result<Vec<_>, _> = directive.words.iter().map(|word| plain(directive, word)).collect();
    Ok(words?.join(" ") + ";")
}

/// Only numbers and keywords are copied, so no word can end its directive or name a file.
fn plain<'w>(directive: &Directive, word: &'w str) -> Result<&'w str, ConfigError> {
    let is_plain =
        !word.is_empty() && word.chars().all(|it| it.is_ascii_alphanumeric() || "_.=".contains(it));
    if is_plain || directive.name() == "hash" && is_in(VARIABLES, word) {
        return Ok(word);
    }
    let reason = format!("`{}` has a value that is no number and no keyword", name(directive.name()));
    Err(ConfigError::new(directive.line, reason, "use a copy with a plain value; addresses need no change"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};

    const UPSTREAM: &str = "upstream vault { least_conn; zone outside 1m;\nserver outside:1 max_fails=2 \
                            fail_timeout=30s; server outside:2 backup; keepalive 8; }\n";

    fn rewritten(text: &str, section: Option<&str>, tls: bool) -> Result<BalancerConfig, ConfigError> {
        let nodes = ["n:1", "n:2"].map(String::from);
        rewrite(
            text,
            section,
            &BalancerAddresses {
                listen: "l:1",
                stats: "",
                nodes: &nodes,
                nodes_have_tls: tls,
                ..Default::default()
            },
        )
    }

    fn with(more: &str) -> String {
        format!("{UPSTREAM}server {{ location / {{ proxy_pass http://vault;\n{more}\n}} }}")
    }

    #[test]
    fn behaviour_is_kept_and_nothing_reaches_the_outside() {
        let text = format!(
            "load_module outside.so; error_log /outside;
             http {{ proxy_read_timeout 9s; proxy_connect_timeout 7s; resolver outside; {UPSTREAM}
               server {{ listen 80; return 301 https://outside; }}
               server {{ listen outside:443 ssl; ssl_certificate /outside; access_log syslog:server=outside;
                 location /ui {{ proxy_pass http://outside:1; }}
                 location / {{ proxy_pass https://vault/; proxy_connect_timeout 2s; mirror /outside; include outside;
                   proxy_next_upstream error http_503; proxy_set_header X-Vault-Token outside;
                   proxy_set_header Connection ''; }} }} }}"
        );
        let config = rewritten(&text, None, true).unwrap();
        assert!(config.has_tls && !format!("{config:?}").contains("outside"), "{config:?}");
        for kept in [
            "least_conn;\n  server n:1 max_fails=2 fail_timeout=30s;\n  server n:2 backup;\n  keepalive 8;",
            "listen l:1 ssl;",
            "proxy_pass https://nodes;",
            "proxy_connect_timeout 2s;",
            "proxy_read_timeout 9s;",
            "proxy_next_upstream error http_503;",
            "Connection \"\";",
        ] {
            assert!(config.text.contains(kept), "{kept}: {}", config.text);
        }
        assert!(
            config.changes[1].ends_with("`mirror`, `include`, `proxy_set_header`"),
            "{:?}",
            config.changes
        );
        assert_eq!(rewritten(&config.text, None, true).unwrap().text, config.text);
    }

    #[test]
    fn a_stream_passes_tls_through_and_may_know_only_one_node() {
        let config = rewritten("server { proxy_pass outside:8200; proxy_timeout 5m; }", None, true).unwrap();
        assert!(config.has_tls && config.needs_stream_module && !config.text.contains("ssl"), "{config:?}");
        assert!(config.text.contains("{\n  server n:1;\n}") && config.text.contains("proxy_timeout 5m;"));
        assert!(config.changes[1].contains("only 1 of 2 nodes"), "{:?}", config.changes);
    }

    #[test]
    fn what_could_change_the_result_is_refused_with_its_line() {
        let other = format!("{}\nserver {{ proxy_pass outside:1; }}", with(""));
        for (text, line, reason) in [
            (with("health_check;"), 4, "`health_check` is not"),
            (with("error_page 502 = @other;"), 4, "`error_page` is not"),
            (with("if ($a) { proxy_pass http://outside; }"), 4, "`if` is not"),
            (with("proxy_read_timeout '1s; mirror /a';"), 4, "no number"),
            (with("location /v1/pki { proxy_pass http://outside:1; }"), 4, "a part of the API"),
            (with("").replace("//vault", "//$name"), 3, "a variable"),
            (with("").replace("//vault", "//other"), 3, "not in the file"),
            (with("").replace("least_conn", "include a"), 1, "`include` is not"),
            (with("").replace("least_conn", "server a"), 1, "servers is 3"),
            (other.clone(), 0, "several upstreams"),
            ("http { include conf.d/*; }".to_owned(), 0, "no `proxy_pass`"),
        ] {
            let error = rewritten(&text, None, true).unwrap_err();
            assert!(error.line == line && error.reason.contains(reason), "{text}: {error:?}");
        }
        assert!(rewritten(&other, Some("vault"), true).is_ok());
    }

    proptest! {
        #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

        #[test]
        fn no_text_causes_a_panic_or_keeps_an_address(
            more in "( |proxy_pass |proxy_read_timeout |location |server |outside:1|[\"'\\\\#é\n;{}$]){0,12}"
        ) {
            if let Ok(config) = rewritten(&with(&more), None, true) {
                prop_assert!(!config.text.contains("outside"), "{}", config.text);
            }
        }
    }
}
