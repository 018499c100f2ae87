//! Rewrites a haproxy.cfg so that it leads to the nodes of a run and nowhere else.

use super::haproxy_sections::{HaproxyLine, Sections};
use super::rewritten::{
    BalancerAddresses, BalancerConfig, CA_FILE, CERTIFICATE_FILE, ConfigError, FIXED_CHECK_MARK,
    fewer_servers, is_in, is_of_a_keyword, left_out, name, unsupported,
};
use vaultquake_model::HealthCheck;

const KEPT_GLOBALS: &str = "maxconn maxconnrate maxsessrate spread-checks max-spread-checks";
const KEPT: &str = "acl backlog balance compression cookie default_backend fullconn hash-type http-reuse \
                    maxconn mode monitor monitor-uri rate-limit retries retry-on stick timeout use_backend \
                    clitcpka-cnt clitcpka-idle clitcpka-intvl enabled hash-balance-factor \
                    http-send-name-header id max-keep-alive-queue srvtcpka-cnt srvtcpka-idle srvtcpka-intvl";
/// These only decide what is logged or shown, or are of versions before 2.5 and change no route.
const LEFT_OUT: &str = "capture declare description email-alert errorfile errorfiles errorloc errorloc302 \
                        errorloc303 log log-format log-format-sd log-tag error-log-format source stats \
                        unique-id-format unique-id-header bind-process grace guid http-after-response \
                        http-error load-server-state-from-file monitor-net reqadd reqdel reqidel rspadd \
                        rspdel rspidel server-state-file-name";
const OPTIONS_LEFT_OUT: &str = "forceclose http-tunnel http-use-htx";
const OPTIONS_REFUSED: &str = "external-check http_proxy transparent";
const ACTIONS: &str = "accept add-header allow del-header deny reject replace-header replace-path \
                       replace-value set-header set-path set-query";
/// Headers of a response that send a client to another address, which would be one of production.
const REDIRECTING_HEADERS: &str = "alt-svc location refresh";

const SERVER_FLAGS: &str = "backup check disabled enabled no-backup no-check non-stick";
const SERVER_VALUES: &str = "cookie downinter error-limit fall fastinter id inter maxconn maxqueue minconn \
                             observe on-error on-marked-down on-marked-up pool-max-conn pool-purge-delay \
                             rise slowstart weight max-reuse pool-low-conn tcp-ut";
const SERVER_FLAGS_LEFT_OUT: &str = "check-send-proxy send-proxy send-proxy-v2 send-proxy-v2-ssl \
                                     no-send-proxy no-send-proxy-v2 send-proxy-v2-ssl-cn tfo";
const SERVER_VALUES_LEFT_OUT: &str = "addr check-proto guid init-addr port proto proxy-v2-options \
                                      resolve-net resolve-opts resolve-prefer resolvers source";
const TLS_FLAGS: &str = "check-ssl force-tlsv12 force-tlsv13 no-check-ssl no-ssl no-sslv3 no-tlsv10 \
                         no-tlsv11 ssl allow-0rtt no-ssl-reuse no-tls-tickets no-tlsv12 no-tlsv13 ssl-reuse \
                         tls-tickets";
const TLS_VALUES: &str = "alpn ca-file check-alpn check-sni ciphers ciphersuites crl-file crt sni \
                          ssl-max-ver ssl-min-ver verify verifyhost curves npn";

/// A file like those that people write for a health check.
pub(super) fn with_check(check: &HealthCheck, nodes: usize) -> String {
    let HealthCheck { path, status, interval, fall, rise } = check;
    format!(
        "listen nodes
  mode tcp
  timeout connect 5s
  timeout client 30s
  timeout server 30s
  option httpchk GET {path}
  http-check expect status {status}
  server-template n {nodes} - check inter {}ms fall {fall} rise {rise}
",
        interval.0.as_millis()
    )
}

pub(super) fn rewrite(
    text: &str,
    section: Option<&str>,
    at: &BalancerAddresses,
) -> Result<BalancerConfig, ConfigError> {
    if let Some(index) = text.lines().position(|line| line.trim_start().starts_with('.')) {
        let help = "use a copy with only the lines that apply to your cluster";
        return Err(ConfigError::new(index + 1, "conditional blocks are not supported", help));
    }
    let sections = Sections::parse(text)?;
    let has_fixed_check = text.contains(FIXED_CHECK_MARK);
    let used = sections.in_use(section)?;
    let bind = sections.0[used[0]].with("bind").max_by_key(|line| line.has("ssl"));
    let ends_tls = bind.is_some_and(|line| line.has("ssl"));
    let reads_requests = |&index: &usize| {
        let servers = sections.0[index].servers().chain(sections.applying(index, "default-server"));
        sections.applying(index, "mode").next().is_some_and(|line| line.word(1) == "http")
            || servers.into_iter().any(|line| line.has("ssl"))
    };
    let passes_tls = !ends_tls && !used.iter().any(reads_requests);
    let changes = vec!["`bind` and `server` have the addresses and certificates of the run".to_owned()];
    let mut out =
        Rewriting { sections: &sections, at, passes_tls, has_fixed_check, changes, left_out: Vec::new() };

    let mut lines = vec![format!("global\n  no strict-limits\n  stats socket ipv4@{} level user", at.stats)];
    for line in sections.0.iter().filter(|it| it.kind() == "global").flat_map(|it| &it.lines) {
        if is_in(KEPT_GLOBALS, line.word(0)) {
            lines.push(kept(line, &line.words)?)
        } else {
            out.left_out.push(name(line.word(0)))
        }
    }
    for (index, section) in sections.0.iter().enumerate().filter(|(_, it)| it.kind() != "global") {
        if !used.iter().any(|used| sections.lineage(*used).any(|it| it == index)) {
            out.left_out.push(format!("{} {}", section.kind(), section.head.word(1)).trim().to_owned());
            continue;
        }
        let mut head = section.head.words.clone();
        let is_ingress = index == used[0];
        if is_ingress && section.kind() == "backend" {
            head[0] = "listen";
        }
        lines.push(kept(&section.head, &head)?.trim().to_owned());
        if is_ingress {
            let tls_bind = if ends_tls { bind } else { None };
            lines.push(bind_line(tls_bind, at)?);
        }
        for line in &section.lines {
            lines.extend(out.line(line)?);
        }
        lines.extend(out.servers(index)?);
    }
    let mut changes = out.changes;
    changes.extend(left_out(&out.left_out));
    let has_tls = ends_tls || passes_tls && at.nodes_have_tls;
    Ok(BalancerConfig { text: lines.join("\n") + "\n", has_tls, needs_stream_module: false, changes })
}

fn bind_line(with_tls: Option<&HaproxyLine>, at: &BalancerAddresses) -> Result<String, ConfigError> {
    let Some(line) = with_tls else { return Ok(format!("  bind {}", at.listen)) };
    let alpn = line.words.iter().copied().skip_while(|word| *word != "alpn").take(2);
    let words: Vec<_> = ["bind", at.listen, "ssl", "crt", CERTIFICATE_FILE].into_iter().chain(alpn).collect();
    kept(line, &words)
}

struct Rewriting<'a> {
    sections: &'a Sections<'a>,
    at: &'a BalancerAddresses<'a>,
    /// Whether it only copies bytes, so that clients speak TLS with the nodes themselves.
    passes_tls: bool,
    has_fixed_check: bool,
    changes: Vec<String>,
    left_out: Vec<String>,
}

impl Rewriting<'_> {
    /// A line of a proxy or its defaults.
    fn line(&mut self, line: &HaproxyLine) -> Result<Option<String>, ConfigError> {
        let first = line.word(0);
        let second = line.word(1);
        let third = line.word(2);
        let is_kept = match (first, second) {
            ("bind" | "server" | "server-template", _) => return Ok(None),
            _ if self.at.is_lenient && may_turn_away(line) => false,
            ("option", "httpchk") if self.at.nodes_need_forwarded_for => {
                let header = "\n  http-check send hdr X-Forwarded-For 127.0.0.1";
                return Ok(Some(kept(line, &line.words)? + header));
            }
            ("default-server", _) => {
                let options = self.server_options(line, 1)?;
                return kept(line, &[vec![first], options].concat()).map(Some);
            }
            ("http-check" | "tcp-check", "connect") => {
                let tls = if self.at.nodes_have_tls && (first == "http-check" || line.has("ssl")) {
                    " ssl"
                } else {
                    ""
                };
                return Ok(Some(format!("  {first} connect{tls}")));
            }
            ("http-check" | "tcp-check", _) => true,
            // Newer versions refuse headers behind the version.
            ("option", "httpchk") if line.word(4).contains("\\r") => {
                self.left_out.push("the headers of option httpchk".to_owned());
                return kept(line, &line.words[..4]).map(Some);
            }
            ("contimeout", _) => return kept(line, &["timeout connect", second]).map(Some),
            ("clitimeout", _) => return kept(line, &["timeout client", second]).map(Some),
            ("srvtimeout", _) => return kept(line, &["timeout server", second]).map(Some),
            ("option", _) if is_in(OPTIONS_LEFT_OUT, second) => false,
            ("filter", "compression" | "trace") => false,
            ("option", _) if second.chars().all(is_of_a_keyword) && !is_in(OPTIONS_REFUSED, second) => true,
            ("no", _) => second == "option",
            ("stick-table", _) if !line.has("peers") => true,
            // Clients of the run already use the port with TLS.
            ("redirect", _) | ("http-request", "redirect") if line.has("scheme") => false,
            // People are sent from `/` to the user interface.
            ("redirect", _) | ("http-request", "redirect") if line.has("/ui") || line.has("/ui/") => false,
            ("http-request", "use-service") if third == "prometheus-exporter" => false,
            ("tcp-request", _) if third == "expect-proxy" || third.starts_with("track-sc") => false,
            ("http-request", _) if second.starts_with("track-sc") => false,
            ("http-request" | "http-response", _) if second.starts_with("set-var(") => true,
            ("http-request" | "http-response", "capture" | "set-log-level") => false,
            ("http-request" | "http-response", _) if is_in(ACTIONS, second) => {
                !names_redirecting_header(line)
            }
            ("tcp-request", _) if second == "inspect-delay" || is_in(ACTIONS, third) => true,
            ("option" | "http-request" | "http-response", _) => {
                return Err(unsupported(line.number, &format!("{first} {}", name(second))));
            }
            _ if is_in(KEPT, first) => true,
            _ if is_in(LEFT_OUT, first) => false,
            _ => return Err(unsupported(line.number, &name(first))),
        };
        if !is_kept {
            let is_a_rule = is_in("http-request http-response option tcp-request", first);
            self.left_out.push(if is_a_rule {
                format!("{first} {}", name(second))
            } else {
                first.to_owned()
            });
        }
        is_kept.then(|| kept(line, &line.words)).transpose()
    }

    /// One line for each of the user's servers, with the address of a node.
    fn servers(&mut self, index: usize) -> Result<Vec<String>, ConfigError> {
        let section = &self.sections.0[index];
        let nodes = self.at.nodes;
        let mut lines = Vec::new();
        for line in section.servers() {
            let is_template = line.word(0) == "server-template";
            let options = self.server_options(line, if is_template { 4 } else { 3 })?;
            let tls = self.tls_options(index, line);
            let count = if is_template { nodes.len().saturating_sub(lines.len()) } else { 1 };
            for number in 1..=count {
                let name =
                    if is_template { format!("{}{number}", line.word(1)) } else { line.word(1).to_owned() };
                let address = nodes.get(lines.len()).map_or("", String::as_str);
                lines.push(kept(line, &[&["server", &name, address], &options[..], &tls[..]].concat())?);
            }
        }
        if !lines.is_empty() {
            let change = fewer_servers(section.head.number, lines.len(), self.at)?;
            lines.truncate(nodes.len());
            let words = lines.iter().take(1).flat_map(|first| first.split_whitespace().skip(3));
            let options = words.collect::<Vec<_>>().join(" ");
            let joining = (1..).zip(self.at.joining);
            lines.extend(
                joining.map(|(number, address)| format!("  server new-{number} {address} {options}")),
            );
            self.changes.extend(change.filter(|change| !self.changes.contains(change)));
        }
        Ok(lines)
    }

    /// The options from word `first` on, without those for TLS and for other addresses.
    fn server_options<'t>(
        &mut self,
        line: &HaproxyLine<'t>,
        first: usize,
    ) -> Result<Vec<&'t str>, ConfigError> {
        let mut words = line.words.iter().copied().skip(first);
        let mut options = Vec::new();
        while let Some(word) = words.next() {
            let has_value =
                [SERVER_VALUES, SERVER_VALUES_LEFT_OUT, TLS_VALUES].iter().any(|it| is_in(it, word));
            let value = if has_value { words.next() } else { None };
            if is_in(SERVER_FLAGS, word) || is_in(SERVER_VALUES, word) {
                options.extend([word].into_iter().chain(value));
            } else if is_in(SERVER_FLAGS_LEFT_OUT, word) || is_in(SERVER_VALUES_LEFT_OUT, word) {
                self.left_out.push(word.to_owned());
            } else if !has_value && !is_in(TLS_FLAGS, word) {
                return Err(unsupported(line.number, &name(word)));
            }
        }
        Ok(options)
    }

    /// TLS to the nodes follows the blueprint. Certificates are verified if the user's line does that.
    fn tls_options(&mut self, index: usize, server: &HaproxyLine) -> Vec<&'static str> {
        let defaults = self.sections.applying(index, "default-server");
        let mut words: Vec<&str> = server.words.clone();
        words.extend(defaults.flat_map(|line| &line.words));
        let asks =
            self.sections.applying(index, "option").any(|line| is_in("httpchk tcp-check", line.word(1)));
        let mut options = match (self.at.nodes_have_tls, self.passes_tls) {
            (true, false) => vec!["ssl"],
            (true, true) if asks || words.contains(&"check-ssl") => vec!["check-ssl"],
            _ => Vec::new(),
        };
        if self.has_fixed_check {
            options.retain(|option| *option == "ssl");
            options.push(if words.contains(&"check-ssl") { "check-ssl" } else { "no-check-ssl" });
        }
        if self.at.nodes_need_certificate && !options.is_empty() {
            options.extend(["crt", CERTIFICATE_FILE]);
        }
        let mut checks = self.sections.applying(index, "http-check tcp-check");
        let had_tls =
            words.iter().any(|word| is_in("ssl check-ssl", word)) || checks.any(|line| line.has("ssl"));
        let change = match (had_tls, options.first()) {
            (false, Some(added)) => format!("`{added}` is added, because the blueprint's nodes have TLS"),
            (true, None) => "TLS to the nodes is off, as in the blueprint".to_owned(),
            _ => String::new(),
        };
        if !change.is_empty() && !self.changes.contains(&change) {
            self.changes.push(change);
        }
        let verifies = had_tls && words.iter().skip_while(|word| **word != "verify").nth(1) != Some(&"none");
        match (options.is_empty(), verifies) {
            (true, _) => {}
            (false, true) => options.extend(["verify", "required", "ca-file", CA_FILE]),
            (false, false) => options.extend(["verify", "none"]),
        }
        options
    }
}

/// A rule that depends on production's clients, files or secrets, and that chooses no node.
fn may_turn_away(line: &HaproxyLine) -> bool {
    let mentions = |part| line.words.iter().any(|word| word.to_lowercase().contains(part));
    let is_plain = is_in(ACTIONS, line.word(1))
        && !["if", "unless", "deny", "reject"].iter().any(|word| line.has(word))
        && !mentions("x-vault-token");
    let is_a_rule = is_in("http-request http-response redirect tcp-request", line.word(0));
    is_a_rule && !is_plain && !mentions("lua.") && !mentions("set-dst")
        || line.word(0) == "acl" && (line.has("-f") || mentions("http_auth"))
}

fn names_redirecting_header(line: &HaproxyLine) -> bool {
    line.words.iter().any(|word| is_in(REDIRECTING_HEADERS, &word.trim_matches(['"', '\'']).to_lowercase()))
}

/// A variable would be empty here, and its default could stand for any words.
fn kept(line: &HaproxyLine, words: &[&str]) -> Result<String, ConfigError> {
    let has_variable = |word: &&str| {
        let is_a_name = |rest: &str| rest.starts_with(|c: char| c.is_alphabetic() || "{_.".contains(c));
        word.contains('"') && word.split('$').skip(1).any(is_a_name)
    };
    if words.iter().any(has_variable) {
        let help = "use a copy with its value; variables in addresses need no change";
        return Err(ConfigError::new(line.number, "this line uses an environment variable", help));
    }
    Ok(format!("  {}", words.join(" ")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};

    const PASSING: &str = "defaults\n mode tcp\n timeout server 30s\nlisten vault\n bind outside:8200\n \
                           option httpchk GET /v1/sys/health\n http-check expect status 200\n server a \
                           outside:1 check inter 5s fall 3 rise 2\n server b outside:2 check backup\n";

    fn rewritten(text: &str, section: Option<&str>, tls: bool) -> Result<BalancerConfig, ConfigError> {
        let nodes = ["n:1", "n:2"].map(String::from);
        rewrite(
            text,
            section,
            &BalancerAddresses {
                listen: "l:1",
                stats: "s:1",
                nodes: &nodes,
                nodes_have_tls: tls,
                ..Default::default()
            },
        )
    }

    #[test]
    fn the_health_check_stays_and_the_addresses_are_replaced() {
        let config = rewritten(PASSING, None, true).unwrap();
        let end = "listen vault\n  bind l:1\n  option httpchk GET /v1/sys/health\n  http-check expect \
                   status 200\n  server a n:1 check inter 5s fall 3 rise 2 check-ssl verify none\n  server \
                   b n:2 check backup check-ssl verify none\n";
        assert!(config.has_tls && config.text.ends_with(end), "{}", config.text);
        assert!(config.changes[1].contains("`check-ssl` is added"), "{:?}", config.changes);
        assert_eq!(rewritten(&PASSING.replace('\n', "\r\n"), None, true).unwrap().text, config.text);
        let plain = rewritten(PASSING, None, false).unwrap();
        assert!(!plain.has_tls && !plain.text.contains("ssl"), "{}", plain.text);
    }

    #[test]
    fn nothing_that_reaches_the_outside_is_left_and_no_value_is_listed() {
        let text = "global\n log outside:514 local0\n lua-load outside.lua\n maxconn 99\nresolvers dns\n \
                    nameserver a outside:53\nprogram p\n command outside\ndefaults\n mode http\n \
                    default-server ssl ca-file /outside.pem resolvers dns inter 1s\nlisten stats\n bind \
                    outside:1\n stats auth admin:outside\nfrontend in\n bind outside:80\n bind outside:443 \
                    ssl crt /outside.pem alpn h2\n http-request redirect scheme https unless { ssl_fc }\n \
                    default_backend vault\nbackend vault\n log outside:514 local0\n option httpchk\n \
                    http-check connect addr outside ssl\n server-template v 5 \"${outside}:8200\" check \
                    addr outside port 1\n";
        let BalancerConfig { text, has_tls, changes, .. } = rewritten(text, None, true).unwrap();
        assert!(has_tls && !format!("{text}{changes:?}").contains("outside"), "{text}{changes:?}");
        for kept in ["maxconn 99", "default-server inter 1s\n", "crt balancer.pem alpn h2", "connect ssl\n"] {
            assert!(text.contains(kept), "{kept}: {text}");
        }
        assert!(text.ends_with("server v2 n:2 check ssl verify required ca-file ca.pem\n"), "{text}");
        assert!(changes[1].starts_with("left out: `log`, `lua-load`, `resolvers dns`"), "{changes:?}");
    }

    #[test]
    fn no_header_sends_a_client_to_another_address() {
        for (rule, is_kept) in [
            ("http-response set-header Location https://outside", false),
            ("http-response replace-header \"location\" .* https://outside", false),
            ("http-response add-header Alt-Svc h2=outside:443", false),
            ("http-request deny status 307 hdr Location https://outside", false),
            ("http-response set-header X-Site outside", true),
        ] {
            let text = rewritten(&format!("{PASSING} {rule}"), None, true).unwrap().text;
            assert_eq!(text.contains("outside"), is_kept, "{text}");
        }
    }

    #[test]
    fn what_could_change_the_result_is_refused_with_its_line() {
        for (more, line, reason) in [
            (" option external-check", 10, "`option external-check` is not"),
            (" option \"transparent\"", 10, "is not supported"),
            (" dispatch outside:1", 10, "`dispatch` is not"),
            (" http-request redirect location https://outside", 10, "`http-request redirect` is not"),
            (" default-server agent-check", 10, "`agent-check` is not"),
            (" default-server inter \"${A-1s addr outside}\"", 10, "environment variable"),
            (" server c outside:3", 4, "servers is 3, but that of the nodes is 2"),
            (" use_backend vault if { hdr(Host) a }", 10, "by host name"),
            (".if defined(A)", 10, "conditional"),
            ("listen other\n server a outside:1", 0, "several sections"),
        ] {
            let error = rewritten(&format!("{PASSING}{more}"), None, true).unwrap_err();
            assert!(error.line == line && error.reason.contains(reason), "{more}: {error:?}");
        }
    }

    #[test]
    fn a_fixed_check_keeps_its_protocol() {
        let text = format!("{FIXED_CHECK_MARK}\n{PASSING}");
        assert!(rewritten(&text, None, true).unwrap().text.contains("backup no-check-ssl"));
        let text = text.replace("backup", "backup check-ssl");
        assert!(rewritten(&text, None, false).unwrap().text.contains("backup check-ssl"));
    }

    #[test]
    fn fewer_servers_become_the_first_nodes_and_old_keywords_are_read() {
        let text = "listen v\n contimeout 5000\n reqadd A:\\ b\n option httpchk GET / HTTP/1.1\\r\\nHost:\\ \
                    a\n server a x:1";
        let config = rewritten(text, None, false).unwrap();
        let end = "timeout connect 5000\n  option httpchk GET /\n  server a n:1\n";
        assert!(config.text.ends_with(end) && config.changes[1].contains("only 1 of 2 nodes"), "{config:?}");
    }

    #[test]
    fn a_named_backend_gets_a_listener_and_its_own_defaults() {
        let text = format!("{PASSING}defaults\n mode http\nbackend web\n server a x:1\n server b x:2\n");
        let config = rewritten(&text, Some("web"), true).unwrap();
        let kept =
            "level user\ndefaults\n  mode http\nlisten web\n  bind l:1\n  server a n:1 ssl verify none\n";
        assert!(!config.has_tls && config.text.contains(kept), "{}", config.text);
        assert!(rewritten(&text, Some("webb"), true).unwrap_err().help.contains("`vault`, `web`"));
    }

    proptest! {
        #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

        #[test]
        fn no_line_causes_a_panic_or_keeps_an_address(
            line in "( |server a |default-server |http-check connect |bind |log |addr outside |backend |[\"'\\\\#é\n]){0,9}"
        ) {
            if let Ok(config) = rewritten(&format!("{PASSING}{line}"), None, true) {
                prop_assert!(!config.text.contains("outside"), "{}", config.text);
            }
        }
    }
}
