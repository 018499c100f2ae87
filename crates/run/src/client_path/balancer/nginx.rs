//! Finds what an nginx.conf, or a file that one includes, needs in order to run as it is.

use super::needs::{Backend, Bind, DH_PARAMETERS, Needs, Server, matching_name};
use crate::client_path::process::command_of;
use crate::site::Pem;
use std::path::{Path, PathBuf};
use std::time::Duration;
use vaultquake_cluster::hosts::Host;
use vaultquake_cluster::machine::run_program;
use vaultquake_input::client_path::{Directive, NginxRoute, is_in};
use vaultquake_input::configcheck::EditedFile;
use vaultquake_model::error::Result;
use vaultquake_model::{FileDifference, Program, bail};

const FOLDER: &str = "/etc/nginx";
const MAIN: &str = "/etc/nginx/nginx.conf";
const FRAGMENT: &str = "/etc/nginx/given.conf";
const STREAM_MODULE: &str = "ngx_stream_module.so";
/// They come with nginx or Certbot, and decide nothing about a request for the API.
const STOCK_FILES: &str = "mime.types fastcgi_params fastcgi.conf uwsgi_params options-ssl-nginx.conf";
const PROXY_PARAMS: &str = "proxy_set_header Host $host; proxy_set_header X-Real-IP $remote_addr;
    proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for; proxy_set_header X-Forwarded-Proto $scheme;";
/// Only some versions, editions or modules know what begins like this.
const OF_OTHER_BUILDS: &str = "resolve service= slow_start health_check match status_zone sticky least_time \
                               queue check http3 quic ssl\" more_ brotli js_ lua_ geoip perl modsecurity \
                               vhost_traffic api\"";
/// What nginx reports if a fragment uses something that the main file defines.
const OF_MAIN_FILE: [&str; 4] =
    ["unknown log format", "\" variable", "zero size shared", "no \"ssl_certificate\""];

pub fn needs(text: &str, section: Option<&str>) -> Result<Needs> {
    let file = Directive::parse(text).map_err(|error| error.reason)?;
    let routes = NginxRoute::all(&file).map_err(|error| error.reason)?;
    let all = file.descendants();
    let arguments = ["-p", FOLDER, "-c", MAIN].map(String::from).into();
    let mut needs = Needs { path: MAIN, arguments, ..Needs::default() };
    needs.users.extend(["nobody", "nogroup"].map(String::from));
    needs.excuses.extend(OF_OTHER_BUILDS.split_whitespace().flat_map(|start| {
        ["unknown directive", "invalid parameter"].map(|error| format!("{error} \"{start}"))
    }));
    for directive in &all {
        let is_substituted = |rest: &str| rest.trim_start_matches('{').starts_with(char::is_uppercase);
        if directive.words.iter().any(|word| word.split('$').skip(1).any(is_substituted)) {
            bail!("line {} uses a variable whose value is not known", directive.line);
        }
        if directive.name().contains("_by_lua") {
            bail!("line {} runs a script", directive.line);
        }
        add_directive(&mut needs, directive);
    }
    let has_upstreams = all.iter().any(|directive| directive.name() == "upstream");
    for route in &routes {
        let is_chosen = section.is_none_or(|name| name == route.target());
        // Such a target is meant to be an upstream, so it must not become a host.
        let is_bare = has_upstreams && !route.target().contains([':', '.']);
        if !is_bare || !is_chosen {
            needs.peers.push(route.target().to_owned());
        }
        if is_chosen {
            needs.backends.push(backend(route, is_bare));
        }
    }
    if !file.inside().iter().any(|directive| is_in("events http", directive.name())) {
        let has_format = file.all("log_format").any(|format| format.word(1) == "main");
        let inner =
            format!("{} include {FRAGMENT};", if has_format { "" } else { "log_format main $status;" });
        let wrapper = match routes.first() {
            _ if file.all("stream").next().is_some() => format!("include {FRAGMENT};"),
            Some(route) if route.is_stream() => format!("stream {{ {inner} }}"),
            _ => format!("http {{ access_log off; {inner} }}"),
        };
        needs.files.insert(MAIN.into(), wrapper + "\nevents { worker_connections 8192; }\n");
        needs.path = FRAGMENT;
        needs.excuses.extend(OF_MAIN_FILE.map(String::from));
        let done = "The file was included in an nginx.conf with the defaults.";
        needs.differences.push(FileDifference::minor(done, "your main nginx.conf"));
    }
    Ok(needs)
}

fn path_on_host(path: &str) -> String {
    Path::new(FOLDER).join(path.trim_start_matches("unix:")).display().to_string()
}

fn add_directive(needs: &mut Needs, directive: &Directive) {
    let value = directive.word(1);
    let values = directive.words.iter().skip(1).cloned();
    let path = path_on_host(value);
    let file_name = value.rsplit('/').next().unwrap_or(value);
    match directive.name().trim_start_matches("proxy_") {
        "user" => needs.users.extend(values),
        "error_log" | "access_log" if value.starts_with("syslog:") => {
            needs.peers.extend(
                value.split("server=").nth(1).and_then(|rest| rest.split(',').next()).map(String::from),
            );
        }
        "error_log" => needs.error_logs.push(path),
        "pid" | "access_log" | "lock_file" => needs.created.push(path),
        name if name.ends_with("temp_path") || name.ends_with("cache_path") => needs.folders.push(path),
        "ssl_certificate" => needs.expect(path, &[Pem::Certificate]),
        "ssl_certificate_key" => needs.expect(path, &[Pem::Key]),
        "ssl_trusted_certificate" | "ssl_client_certificate" => needs.expect(path, &[Pem::Ca]),
        "ssl_dhparam" => needs.files.extend([(path, DH_PARAMETERS.to_owned())]),
        "ssl_password_file" | "auth_basic_user_file" => needs.files.extend([(path, String::new())]),
        "include" if value.contains('*') => {
            needs.differences.push(FileDifference::minor(format!("No file matched {path}."), "those files"));
        }
        "include" if file_name == "proxy_params" || is_in(STOCK_FILES, file_name) => {
            needs
                .differences
                .push(FileDifference::minor(format!("A stand-in replaced {path}."), "your changes to it"));
            needs.files.insert(path, if file_name == "proxy_params" { PROXY_PARAMS } else { "" }.to_owned());
        }
        "include" => needs.leave_empty(path),
        "auth_request" => needs.is_incomplete = true,
        "listen" if value.starts_with("unix:") => needs.created.push(path),
        "listen" => needs.binds.extend(bind(directive)),
        "bind" => needs.sources.push(value.to_owned()),
        "server" | "fastcgi_pass" | "grpc_pass" | "uwsgi_pass" => needs.peers.push(value.to_owned()),
        "resolver" => needs.name_servers.extend(values.filter(|word| !word.contains('='))),
        "allow" => needs.client_networks.push(value.to_owned()),
        _ => {}
    }
}

fn bind(listen: &Directive) -> Option<Bind> {
    let at = listen.word(1);
    let bind =
        [at.to_owned(), format!(":{at}"), format!("{at}:80")].iter().find_map(|text| Bind::at(text))?;
    Some(Bind { ends_tls: listen.has("ssl"), expects_proxy: listen.has("proxy_protocol"), ..bind })
}

fn backend(route: &NginxRoute, is_bare: bool) -> Backend {
    let is_on = |name| route.setting(name).is_some_and(|directive| directive.has("on"));
    let of_server = |name| route.server().into_iter().flat_map(move |server| server.all(name));
    let servers = match route.upstream() {
        Some(upstream) => upstream
            .all("server")
            .filter_map(|directive| Server::new("", directive.word(1), directive.has("resolve")))
            .collect(),
        None if is_bare => Vec::new(),
        None => Server::new("", route.target(), false).into_iter().collect(),
    };
    let verifies_clients = is_on("ssl_verify_client");
    let mut binds: Vec<_> =
        of_server("listen").filter_map(bind).map(|parsed| Bind { verifies_clients, ..parsed }).collect();
    if binds.is_empty() {
        binds.extend(Bind::at(":80"));
    }
    let verified = if is_on("proxy_ssl_verify") { route.setting("proxy_ssl_name") } else { None };
    Backend {
        name: route.target().to_owned(),
        servers,
        binds,
        public_name: of_server("server_name")
            .flat_map(|names| &names.words[1..])
            .find_map(|name| matching_name(name)),
        verified_names: verified.and_then(|name| matching_name(name.word(1))).into_iter().collect::<Vec<_>>(),
        rank: 2 * route.rank() + usize::from(route.ends_tls()),
    }
}

/// The version and the options of this machine's nginx.
pub struct Build(String);

impl Build {
    pub async fn of(nginx: &Program) -> Result<Self> {
        let mut command = command_of(nginx)?;
        command.arg("-V");
        let ended = run_program(command, Vec::new(), Duration::from_secs(20), 16 * 1024).await?;
        Ok(Self(String::from_utf8_lossy(&ended.output).into_owned()))
    }

    fn value(&self, start: &str) -> Option<&str> {
        self.0.split_whitespace().find_map(|option| option.strip_prefix(start))
    }

    /// The file that nginx must load for the block `stream`; `None` if the module is built in.
    pub fn stream_module(&self) -> Result<Option<PathBuf>> {
        if self.0.split_whitespace().any(|option| option == "--with-stream") {
            return Ok(None);
        }
        let default = || Path::new(self.value("--prefix=").unwrap_or("/usr/local/nginx")).join("modules");
        let module = self.value("--modules-path=").map_or_else(default, PathBuf::from).join(STREAM_MODULE);
        if !module.exists() {
            bail!("nginx has no module for `stream`; install it (Debian: apt install libnginx-mod-stream)");
        }
        Ok(Some(module))
    }

    /// Adds what this build needs on a host. It runs as one process, because a worker would outlive its
    /// master.
    pub fn provide(&self, host: &Host, file: &mut EditedFile, needs: &mut Needs) -> Result<()> {
        let paths = self.0.split_whitespace().filter_map(|option| Some(option.split_once("-path=")?.1));
        needs.created.extend(paths.chain(["logs/error.log"]).map(path_on_host));
        needs.error_logs.push(path_on_host(self.value("--error-log-path=").unwrap_or("logs/error.log")));
        needs
            .users
            .extend(["--user=", "--group="].iter().filter_map(|start| self.value(start)).map(String::from));
        let parsed = Directive::parse(&file.text).map_err(|error| error.reason)?;
        let mut globals = "daemon off; master_process off;".to_owned();
        let has_stream =
            NginxRoute::all(&parsed).is_ok_and(|routes| routes.iter().any(NginxRoute::is_stream));
        if (has_stream || parsed.all("stream").next().is_some())
            && let Some(module) = self.stream_module()?
        {
            host.files.bind_read_only(&module, path_on_host(STREAM_MODULE));
            globals += &format!(" load_module {STREAM_MODULE};");
        }
        needs.arguments.extend(["-g".to_owned(), globals]);
        let version =
            self.value("nginx/").unwrap_or_default().split('.').filter_map(|part| part.parse::<u32>().ok());
        let lacks_http2 = version.lt([1, 25, 1]);
        let is_ours = |directive: &&Directive| match directive.name() {
            _ if directive.words.len() != 2 => false,
            "load_module" => directive.word(1).ends_with(STREAM_MODULE),
            "http2" => lacks_http2,
            name => is_in("daemon master_process", name),
        };
        let ours = parsed.descendants().into_iter().filter(is_ours);
        let done = "Directives that depend on nginx's build or on how it is started were left out.";
        let parts = ours.map(|directive| (directive.span.clone(), String::new())).collect();
        file.replace(parts, FileDifference::minor(done, "these directives"));
        needs.differences.push(FileDifference::minor(
            "This machine's nginx ran as one process in the foreground.",
            "your version of nginx, and several workers",
        ));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fragment_is_wrapped_and_a_misspelt_upstream_becomes_no_host() {
        let text = "upstream vault { server a:1; } server { listen 443 ssl; location / { proxy_pass http://valut; \
             } }";
        let found = needs(text, None).unwrap();
        assert!(
            found.files[MAIN].starts_with("http {") && found.binds[0].port == 443 && !found.is_incomplete
        );
        assert!(found.backends[0].servers.is_empty() && !found.peers.contains(&"valut".to_owned()));
        assert!(needs(&format!("include own.conf; {text}"), None).unwrap().is_incomplete);
    }
}
