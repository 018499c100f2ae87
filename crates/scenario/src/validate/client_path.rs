//! Checks `balancers`, `clients` and `applications`, with the configuration files that they name.

use super::{application_keys, program};
use crate::error_collector::{ErrorCollector, check_all, node_ids, optional};
use crate::raw::RawScenario;
use crate::raw::client_path::{RawApplication, RawBalancer, RawClient, RawClientRole, RawHealthCheck};
use crate::source_file::Source;
use crate::spanned::Spanned;
use crate::suggest::list;
use crate::yaml::{Text, shorten};
use vaultquake_input::client_path::{
    AgentAddresses, BalancerAddresses, BalancerConfig, ConfigError, Directive, Sections, agent_config,
    balancer_config, parse_secrets,
};
use vaultquake_model::{
    Application, ApplicationKind, Balancer, BalancerKind, Blueprint, ClientKind, ClientPath, ClientRole,
    ClientSetup, ConfigFile, HealthCheck, Program, Requirement, Route, RunningClient, Scenario, Span,
};

/// Each is a process with tens of MB.
const PROGRAMS_MAX: usize = 16;
const SECOND: Span = Span::from_secs(1);
const CHECK_INTERVALS: [Span; 2] = [Span::from_ms(100), Span::from_secs(60)];

/// `within` is the time that clients get to recover.
pub(crate) fn check(
    checker: &mut ErrorCollector,
    raw: &RawScenario,
    blueprint: Option<&Blueprint>,
    within: Option<Span>,
    may_have_hosts: bool,
) -> Option<ClientPath> {
    let ids = || {
        raw.balancers
            .iter()
            .map(|it| &it.id)
            .chain(raw.clients.iter().map(|it| &it.id))
            .chain(raw.applications.iter().map(|it| &it.id))
    };
    checker.no_duplicates(ids(), "id");
    if let Some(id) = ids().nth(PROGRAMS_MAX) {
        let help = format!("at most {PROGRAMS_MAX} are allowed");
        return checker.reject(id, "there are too many balancers and clients", help);
    }
    let balancers = check_all(&raw.balancers, |raw| balancer(checker, raw, blueprint, may_have_hosts));
    let mut services: Vec<&str> = raw.balancers.iter().map(|it| it.id.value.as_str()).collect();
    let mut clients = Vec::new();
    for raw in &raw.clients {
        let route = route(checker, &raw.route, &services, blueprint);
        let in_pod = matches!(route, Some((_, true)));
        clients.push(client(checker, raw, route, within));
        if !in_pod {
            services.extend(raw.program.as_ref().map(|_| raw.id.value.as_str()));
        }
    }
    // On Kubernetes, an Agent with the route of a node is a pod too.
    let are_agents = clients.iter().flatten().all(|client| client.kind == ClientKind::Agent);
    let fits_kubernetes = are_agents && raw.balancers.is_empty();
    let is_known = |id: &str| {
        services.contains(&id) || (fits_kubernetes && ClientPath::KUBERNETES_SERVICES.contains(&id))
    };
    if let Some(first) = raw.clients.first()
        && blueprint.is_some_and(|it| it.kv().is_none())
    {
        checker.error(&first.id, "a client needs a secret to deliver", "use a blueprint with a KV mount");
    }
    let has_services = ids().next().is_some();
    for text in raw.load.value.iter().map(|load| &load.value.route) {
        if has_services && matches!(Route::named(&text.value), Some(Route::Service(id)) if !is_known(&id)) {
            checker.error(
                text,
                format!("unknown route `{}`", shorten(&text.value)),
                possible(&[], &services),
            );
        }
    }
    let applications =
        check_all(&raw.applications, |entry| application(checker, entry, raw, &services, blueprint))?;
    let lease_max_ttl = checker.whole_seconds(raw.lease_max_ttl.as_ref(), SECOND)?;
    Some(ClientPath {
        balancers: balancers?,
        clients: clients.into_iter().collect::<Option<_>>()?,
        applications,
        lease_max_ttl,
        has_hosts: false,
    })
}

/// How the configurations that run differ from the user's files, one sentence for each file.
pub(crate) fn differences(scenario: &Scenario) -> Vec<String> {
    let path = &scenario.deployment.client_path;
    // With the files of a server, the run itself lists what differs.
    let balancers = if scenario.deployment.config.is_none() { &path.balancers[..] } else { &[] };
    let of_balancers = balancers.iter().filter_map(|balancer| {
        Some((&balancer.id, for_blueprint(&balancer.kind, &scenario.blueprint).ok()?.changes))
    });
    // The run itself lists those of other clients.
    let of_clients = path.clients.iter().filter(|client| client.in_pod).filter_map(|client| {
        Some((&client.id, agent_config(client, &AgentAddresses::default()).ok()?.changes))
    });
    let changed = of_balancers.chain(of_clients).filter(|(_, changes)| !changes.is_empty());
    changed.map(|(id, changes)| format!("configuration of {id}: {}", changes.join("; "))).collect()
}

fn for_blueprint(kind: &BalancerKind, blueprint: &Blueprint) -> Result<BalancerConfig, ConfigError> {
    let nodes = &node_ids(blueprint.nodes);
    let nodes_have_tls = blueprint.tls.enabled;
    balancer_config(kind, &BalancerAddresses { nodes, nodes_have_tls, ..BalancerAddresses::default() })
}

fn balancer(
    checker: &mut ErrorCollector,
    raw: &RawBalancer,
    blueprint: Option<&Blueprint>,
    may_have_hosts: bool,
) -> Option<Balancer> {
    let id = checker.kebab_case(&raw.id, "id");
    let name = checker.one_of(&raw.program, "balancer", ["haproxy", "nginx"].map(|name| (name, name)))?;
    let kind = if name == "nginx" { nginx(checker, raw) } else { haproxy(checker, raw) }?;
    let file_for_host = if may_have_hosts { kind.file() } else { None };
    let error = match file_for_host {
        Some((config, _)) if kind.is_nginx() => Directive::parse(&config.text).err(),
        Some((config, _)) => Sections::parse(&config.text).err(),
        None => for_blueprint(&kind, blueprint?).err(),
    };
    if let Some(((config, _), error)) = kind.file().zip(error) {
        report(checker, config, error);
    }
    Some(balancer_of(id?, kind))
}

pub(crate) fn balancer_of(id: String, kind: BalancerKind) -> Balancer {
    let name = if kind.is_nginx() { "nginx" } else { "haproxy" };
    let command = vec![name.to_owned(), "-v".to_owned()];
    let requires = Some(Requirement { command, get: format!("install it (Debian: apt install {name})") });
    Balancer { id, kind, program: Program { requires, ..running(vec![name.to_owned()]) } }
}

fn nginx(checker: &mut ErrorCollector, raw: &RawBalancer) -> Option<BalancerKind> {
    let help =
        "nginx has no active health check; copy `max_fails` and `fail_timeout` from its `upstream` block";
    refuse(checker, raw.check.as_ref(), "nginx does not support `check`", help);
    if let Some(path) = &raw.config {
        let limit = raw.max_fails.as_ref().or(raw.fail_timeout.as_ref());
        let help = "it comes from the file; remove one of them";
        refuse(checker, limit, "this option cannot be combined with `config`", help);
        let section = raw.section.as_ref().map(|text| text.value.clone());
        return Some(BalancerKind::NginxConfig { config: read(checker, path)?, section });
    }
    refuse(checker, raw.section.as_ref(), "`section` needs `config`", "add `config: nginx.conf`");
    let max_fails = checker.optional_number(raw.max_fails.as_ref(), 0..=u8::MAX);
    let fail_timeout =
        checker.whole_seconds(raw.fail_timeout.as_ref(), SECOND)?.unwrap_or(Span::from_secs(10));
    Some(BalancerKind::Nginx { max_fails: max_fails?.unwrap_or(1), fail_timeout })
}

fn haproxy(checker: &mut ErrorCollector, raw: &RawBalancer) -> Option<BalancerKind> {
    let of_nginx = raw.max_fails.as_ref().or(raw.fail_timeout.as_ref());
    refuse(
        checker,
        of_nginx,
        "this option is only for nginx",
        "HAProxy has `check: { interval: 2s, fall: 3 }`",
    );
    let Some(path) = &raw.config else {
        refuse(checker, raw.section.as_ref(), "`section` needs `config`", "add `config: haproxy.cfg`");
        let default = RawHealthCheck::default();
        return health_check(checker, raw.check.as_ref().map_or(&default, |it| &it.value))
            .map(BalancerKind::Haproxy);
    };
    let help = "the health check comes from the file; remove one of them";
    refuse(checker, raw.check.as_ref(), "`check` cannot be combined with `config`", help);
    let section = raw.section.as_ref().map(|text| text.value.clone());
    Some(BalancerKind::HaproxyConfig { config: read(checker, path)?, section })
}

fn health_check(checker: &mut ErrorCollector, raw: &RawHealthCheck) -> Option<HealthCheck> {
    let is_of_a_url = |c: char| c.is_ascii_alphanumeric() || "/?&=-_.%".contains(c);
    let invalid =
        raw.path.as_ref().filter(|it| !it.value.starts_with('/') || !it.value.chars().all(is_of_a_url));
    refuse(
        checker,
        invalid,
        "this is not the path of a URL",
        "write for example `/v1/sys/health?standbyok=true`",
    );
    let status = checker.optional_number(raw.status.as_ref(), 100..=599);
    let [fall, rise] = [&raw.fall, &raw.rise].map(|text| checker.optional_number(text.as_ref(), 1..=100));
    let [least, most] = CHECK_INTERVALS;
    let interval = checker.span_or(raw.interval.as_ref(), Span::from_secs(2))?;
    let beyond = if (least..=most).contains(&interval) { None } else { raw.interval.as_ref() };
    refuse(checker, beyond, "this interval is not allowed", &format!("from {least} to {most} is allowed"));
    Some(HealthCheck {
        path: match &raw.path {
            Some(path) if invalid.is_none() => path.value.clone(),
            _ => "/v1/sys/health".to_owned(),
        },
        status: status?.unwrap_or(200),
        interval,
        fall: fall?.unwrap_or(3),
        rise: rise?.unwrap_or(2),
    })
}

fn client(
    checker: &mut ErrorCollector,
    raw: &RawClient,
    route: Option<(Route, bool)>,
    within: Option<Span>,
) -> Option<RunningClient> {
    let id = checker.kebab_case(&raw.id, "id");
    let approle = role(checker, raw.approle.as_ref().unwrap_or(&RawClientRole::default()));
    let (kind, program) = kind_and_program(checker, raw)?;
    let of_agents = if kind != ClientKind::Agent { raw.render_interval.as_ref() } else { None };
    refuse(checker, of_agents, "only an Agent has a `render_interval`", "remove it");
    let render_interval = checker.whole_seconds(raw.render_interval.as_ref(), SECOND)?;
    let config = optional(&raw.config, |path| read(checker, path))?;
    let id = id?;
    let (route, in_pod) = route?;
    let approle = approle?;
    let is_no_agent = in_pod && kind != ClientKind::Agent;
    let help = "only `program: agent` runs in a pod of Kubernetes; other clients need a node or a balancer";
    refuse(
        checker,
        is_no_agent.then_some(&raw.route),
        &format!("`{route}` is no route for this client"),
        help,
    );
    let setup = setup(checker, raw, in_pod)?;
    let client = RunningClient { id, kind, program, route, config, render_interval, approle, in_pod, setup };
    match (agent_config(&client, &AgentAddresses::default()), within) {
        (Err(error), _) => report(checker, client.config.as_ref()?, error),
        (Ok(config), Some(within)) if config.render_interval.0 * 2 > within.0 => {
            let interval = config.render_interval;
            let message =
                format!("this Agent reads its secret only every {interval}, but has {within} to recover");
            let help = format!(
                "add `render_interval: 1s`, or test the real interval with `recovery: {{ within: {} }}`",
                Span(interval.0 * 2)
            );
            checker.error(raw.render_interval.as_ref().unwrap_or(&raw.id), message, help);
        }
        (Ok(_), _) => {}
    }
    Some(client)
}

fn application(
    checker: &mut ErrorCollector,
    raw: &RawApplication,
    scenario: &RawScenario,
    services: &[&str],
    blueprint: Option<&Blueprint>,
) -> Option<Application> {
    let id = checker.kebab_case(&raw.id, "id");
    let command = match &raw.command.value[..] {
        words @ [first, ..] if first.value.starts_with("image:") => {
            Some(words.iter().map(|word| word.value.clone()).collect())
        }
        _ => program::command(checker, &raw.command, &["{server}"]),
    };
    let mut approle = role(checker, raw.approle.as_ref().unwrap_or(&RawClientRole::default()));
    let login = optional(&raw.login, |raw| application_keys::login(checker, raw, approle.as_mut()?));
    let real_ttls = optional(&raw.real_ttls, |raw| application_keys::real_ttls(checker, raw));
    let kinds = ApplicationKind::ALL.map(|kind| (kind.name(), kind));
    let kind = optional(&raw.kind, |text| checker.one_of(text, "kind", kinds));
    if kind == Some(Some(ApplicationKind::Job)) {
        refuse(
            checker,
            raw.probe.as_ref(),
            "a job has no `probe`",
            "its exit code is its result; remove this key",
        );
    }
    let token_period = checker.whole_seconds(raw.token_period.as_ref(), SECOND);
    let idle_after = checker.whole_seconds(raw.idle_after.as_ref(), Application::IDLE_AFTER_MIN);
    let within = checker.whole_seconds(raw.recovers_within.as_ref(), Span::from_secs(1));
    let probe = raw.probe.as_ref().and_then(|text| checker.not_blank(text, "probe"));
    let secrets = raw.secrets.as_ref().and_then(|path| read(checker, path));
    if let Some(file) = &secrets
        && let Err(error) = parse_secrets(&file.text)
    {
        report(checker, file, error);
    }
    let (route, in_pod) = match (&raw.route, scenario.balancers.first()) {
        (Some(text), _) => route(checker, text, services, blueprint)?,
        (None, Some(balancer)) => (Route::Service(balancer.id.value.clone()), false),
        (None, None) => (Route::Leader, false),
    };
    if in_pod {
        refuse(
            checker,
            raw.route.as_ref(),
            "an application cannot run in a pod",
            "name a node or a balancer",
        );
    }
    Some(Application {
        id: id?,
        program: Program { folder: checker.folder.to_string_lossy().into_owned(), ..running(command?) },
        route,
        approle: approle?,
        login: login?,
        token_period: token_period?,
        probe,
        secrets,
        restart: raw.restart,
        recovers_within: within?.unwrap_or(Application::RECOVERS_WITHIN),
        kind: kind?,
        idle_after: idle_after?,
        real_ttls: real_ttls?.unwrap_or_default(),
        prints_token: raw.prints_token,
    })
}

fn setup(checker: &mut ErrorCollector, raw: &RawClient, in_pod: bool) -> Option<ClientSetup> {
    let templates = raw.templates.iter().map(|(source, path)| Some((source.clone(), read(checker, path)?)));
    let setup = ClientSetup {
        templates: templates.collect::<Option<_>>()?,
        policies: raw.policies.iter().map(|path| read(checker, path)).collect::<Option<_>>()?,
        mounts: raw.mounts.clone(),
        pki_roles: raw.pki_roles.clone(),
        restart: false,
    };
    if in_pod && (raw.restart || !setup.is_empty()) {
        let message = "a pod has no `templates`, `policies`, `mounts`, `pki_roles` or `restart`";
        checker.error(&raw.id, message, "remove them");
    } else if raw.config.is_none() && !setup.is_empty() {
        let message = "`templates`, `policies`, `mounts` and `pki_roles` need `config`";
        checker.error(&raw.id, message, "add `config: agent.hcl`");
    }
    Some(ClientSetup { restart: raw.restart, ..setup })
}

fn kind_and_program(checker: &mut ErrorCollector, raw: &RawClient) -> Option<(ClientKind, Program)> {
    let kinds = [ClientKind::Agent, ClientKind::Proxy].map(|kind| (kind.name(), kind));
    let (message, help) = match (&raw.program, &raw.command) {
        (Some(text), None) => {
            let kind = checker.one_of(text, "client", kinds)?;
            return Some((kind, running(vec!["{server}".to_owned(), kind.name().to_owned()])));
        }
        (None, Some(command_line)) if is_agent_or_proxy(&command_line.value) => (
            "an Agent or Proxy cannot run as `command`",
            "write `program: agent` or `program: proxy`, and name your file with `config`; its addresses \
             are then replaced",
        ),
        (None, Some(_)) if raw.config.is_some() => {
            ("`config` is only for an Agent or Proxy", "pass the file to your program in `command`")
        }
        (None, Some(command_line)) => {
            let command = program::command(checker, command_line, &program::FILLED_IN)?;
            let folder = checker.folder.to_string_lossy().into_owned();
            return Some((ClientKind::Command, Program { folder, ..running(command) }));
        }
        _ => (
            "a client needs either `program` or `command`",
            "write `program: agent`, or `command: [./my-client]`",
        ),
    };
    checker.reject(&raw.id, message, help)
}

fn is_agent_or_proxy(command_line: &[Text]) -> bool {
    let is =
        |text: &Text, names: &[&str]| text.value.rsplit('/').next().is_some_and(|name| names.contains(&name));
    matches!(command_line, [first, second, ..] if is(first, &["{server}", "vault", "bao"]) && is(second, &["agent", "proxy"]))
}

/// A program without a time limit.
fn running(command: Vec<String>) -> Program {
    Program {
        command,
        folder: Default::default(),
        timeout: Default::default(),
        failed: Default::default(),
        requires: None,
        found: None,
        server: None,
    }
}

/// Also returns whether it is a service of Kubernetes, which makes the client a pod.
fn route(
    checker: &mut ErrorCollector,
    text: &Text,
    services: &[&str],
    blueprint: Option<&Blueprint>,
) -> Option<(Route, bool)> {
    let nodes = node_ids(blueprint?.nodes);
    let mut direct = vec!["leader"];
    if nodes.len() > 1 {
        direct.push("standby");
    }
    direct.extend(nodes.iter().map(String::as_str));
    let route = Route::from(text.value.as_str());
    if direct.contains(&text.value.as_str())
        || matches!(&route, Route::Service(id) if services.contains(&id.as_str()))
    {
        return Some((route, false));
    }
    if matches!(&route, Route::Service(id) if ClientPath::KUBERNETES_SERVICES.contains(&id.as_str())) {
        return Some((route, true));
    }
    if route == Route::Standby {
        let help = "use `route: leader`, or a cluster of three nodes";
        return checker.reject(text, "a cluster of one node has no standby", help);
    }
    let help = format!(
        "a client keeps one address; to follow healthy nodes, add `balancers`; {}",
        possible(&direct, services)
    );
    checker.reject(text, format!("`{}` is no route for this client", shorten(&text.value)), help)
}

fn possible(direct: &[&str], services: &[&str]) -> String {
    let services: Vec<String> = services.iter().map(|id| format!("service:{id}")).collect();
    match list(direct.iter().copied().chain(services.iter().map(String::as_str))) {
        _ if direct.is_empty() && services.is_empty() => {
            "only a balancer, an Agent or a Proxy is a service".to_owned()
        }
        routes => format!("this scenario has {routes}"),
    }
}

fn role(checker: &mut ErrorCollector, raw: &RawClientRole) -> Option<ClientRole> {
    let [token_ttl, token_max_ttl, secret_id_ttl] = [&raw.token_ttl, &raw.token_max_ttl, &raw.secret_id_ttl]
        .map(|text| checker.whole_seconds(text.as_ref(), SECOND));
    let secret_id_num_uses = checker.optional_number(raw.secret_id_num_uses.as_ref(), 0..=1_000_000)?;
    let token_num_uses = checker.optional_number(raw.token_num_uses.as_ref(), 0..=1_000_000)?;
    let token_ttl = token_ttl?;
    let token_max_ttl = token_max_ttl?;
    let too_short = if token_max_ttl < token_ttl { raw.token_max_ttl.as_ref() } else { None };
    refuse(
        checker,
        too_short,
        "`token_max_ttl` is shorter than `token_ttl`",
        "the server refuses such a role",
    );
    Some(ClientRole {
        token_ttl,
        token_max_ttl,
        secret_id_ttl: secret_id_ttl?,
        secret_id_num_uses,
        token_num_uses,
    })
}

pub(super) fn refuse<T>(checker: &mut ErrorCollector, given: Option<&Spanned<T>>, message: &str, help: &str) {
    if let Some(given) = given {
        checker.error(given, message, help);
    }
}

/// The path is absolute, so that a schedule in a run folder finds the file too.
pub(super) fn read(checker: &mut ErrorCollector, text: &Text) -> Option<ConfigFile> {
    let path = checker.folder.join(&text.value);
    let read = vaultquake_input::read_text(&path);
    let help = "the path is relative to the folder of this file";
    let text = read.map_err(|error| checker.error(text, format!("the configuration: {error}"), help)).ok()?;
    Some(ConfigFile { path: path.canonicalize().unwrap_or(path), text })
}

fn report(
    checker: &mut ErrorCollector,
    config: &ConfigFile,
    ConfigError { line, reason, help }: ConfigError,
) {
    let source = Source::new(&config.path, config.text.as_str()).confidential();
    checker.absorb(source.diagnostic(line, 1, 1, reason, help).into());
}

#[cfg(test)]
mod tests {
    use crate::{Notes, as_file, overrides, scenario_from_text};
    use std::fs;
    use vaultquake_model::Scenario;

    const CFG: &str = "listen v\r\n stats auth a:hunter2\r\n server-template v 3 x:1 check\r\n";

    fn parsed(more: &str, config: &[u8]) -> (Result<Scenario, String>, tempfile::TempDir) {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("my config"), config).unwrap();
        let text = format!(
            "name: x\nsummary: X.\nblueprint: alphapulse\nload: [{{ workload: kv2.write, route: leader, \
             rate: 5/s }}]\nexpect: [no-lost-writes]\n{more}\n"
        );
        (
            scenario_from_text(&folder.path().join("x.yaml"), &text).map_err(|errors| errors.to_string()),
            folder,
        )
    }

    #[test]
    fn a_file_as_people_save_it_is_read_listed_and_written_again_but_not_stored() {
        let more = "balancers: [{ id: a, program: haproxy, config: my config, section: v }, { id: b, \
                    program: nginx }]";
        let utf16: Vec<u8> = format!("\u{feff}{CFG}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        let (scenario, _folder) = parsed(more, &utf16);
        let scenario = scenario.unwrap();
        assert!(overrides(&scenario)[0].ends_with("left out: `stats`"), "{:?}", overrides(&scenario));
        assert!(!serde_json::to_string(&scenario).unwrap().contains("hunter2"));
        let written = as_file(&scenario, "", &Notes::default()).unwrap();
        assert_eq!(scenario_from_text("elsewhere/x.yaml".as_ref(), &written).unwrap(), scenario);
    }

    #[test]
    fn an_nginx_conf_is_read_and_excludes_the_options_that_it_sets() {
        let config = b"server { location / { proxy_pass http://x:1; } }";
        let with = |more| {
            parsed(&format!("balancers: [{{ id: a, program: nginx, config: my config{more} }}]"), config)
        };
        let (scenario, _folder) = with("");
        let scenario = scenario.unwrap();
        assert!(overrides(&scenario)[0].contains("only 1 of 3 nodes"), "{:?}", overrides(&scenario));
        let written = as_file(&scenario, "", &Notes::default()).unwrap();
        assert_eq!(scenario_from_text("elsewhere/x.yaml".as_ref(), &written).unwrap(), scenario);
        assert!(with(", max_fails: 2").0.unwrap_err().contains("cannot be combined"));
    }

    #[test]
    fn an_error_in_a_configuration_names_its_line_and_quotes_nothing() {
        let config = format!("{CFG} http-request auth realm hunter2\n");
        let reason = parsed("balancers: [{ id: a, program: haproxy, config: my config }]", config.as_bytes())
            .0
            .unwrap_err();
        assert!(reason.contains("my config:4") && !reason.contains("hunter2"), "{reason}");
    }

    #[test]
    fn a_client_always_decides_the_verdict_and_must_read_often_enough_for_it() {
        let client = |more: &str| {
            let text =
                format!("clients: [{{ id: a, program: agent, route: leader, config: my config{more} }}]");
            parsed(&text, b"auto_auth {}").0
        };
        assert!(client("").unwrap_err().contains("only every 5m, but has 1m to recover"));
        let scenario = client(", render_interval: 1s").unwrap();
        assert!(scenario.expects("clients-recover"));
    }

    #[test]
    fn a_single_node_has_no_standby_for_a_client() {
        let text = "nodes: 1\nclients: [{ id: a, program: agent, route: standby }]";
        let error = parsed(text, b"").0.unwrap_err();
        assert!(error.contains("a cluster of one node has no standby"), "{error}");
    }

    #[test]
    fn what_surrounds_a_client_needs_its_file_and_is_written_again() {
        let with = |config| {
            let text = format!(
                "clients: [{{ id: a, program: proxy, route: leader, {config} templates: {{ /a: my config }}, \
                 policies: [my config], mounts: {{ kv: kv-v2 }}, restart: true, \
                 pki_roles: {{ pki/roles/a: {{ allow_subdomains: true }} }} }}]"
            );
            parsed(&text, b"auto_auth {}")
        };
        assert!(with("").0.unwrap_err().contains("need `config`"));
        let (scenario, _folder) = with("config: my config,");
        let scenario = scenario.unwrap();
        let written = as_file(&scenario, "", &Notes::default()).unwrap();
        assert_eq!(scenario_from_text("elsewhere/x.yaml".as_ref(), &written).unwrap(), scenario);
    }
}
