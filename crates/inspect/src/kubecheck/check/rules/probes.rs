//! What each probe gets from a server in each state, and what Kubernetes then does.

use crate::kubecheck::check::finding::{Checked, Code, Fix, Severity};
use crate::kubecheck::check::server::Server;
use k8s_openapi::api::core::v1::Probe;
use vaultquake_model::Product;

/// The seconds for which a liveness probe should bear a stall. The defaults of Kubernetes give as many.
const STALL_MIN_S: u32 = 30;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NodeState {
    Active,
    Standby,
    /// A standby of Vault Enterprise, if its licence has the feature.
    PerformanceStandby,
    /// A standby of Vault 1.19 or later that has not heard from a leader, whatever `standbyok` says.
    WithoutLeader,
    Sealed,
    Uninitialised,
}

impl NodeState {
    /// The parameter of `sys/health` that sets its status code, the default, and the one that makes it count
    /// as active.
    fn parameters(self) -> (&'static str, u16, Option<&'static str>) {
        match self {
            Self::Active => ("activecode", 200, None),
            Self::Standby => ("standbycode", 429, Some("standbyok")),
            Self::PerformanceStandby => ("performancestandbycode", 473, Some("perfstandbyok")),
            Self::WithoutLeader => ("haunhealthycode", 474, None),
            Self::Sealed => ("sealedcode", 503, None),
            Self::Uninitialised => ("uninitcode", 501, None),
        }
    }
}

/// What a probe does.
enum Test<'p> {
    /// With the parameters of its query.
    Health(Vec<&'p str>),
    /// The command `status`, which fails while the server is sealed.
    Status,
    /// It passes whenever the process listens.
    Runs,
}

impl<'p> Test<'p> {
    fn from_probe(server: &Server, probe: &'p Probe) -> Option<Self> {
        let Some(get) = &probe.http_get else {
            let words = server.probe_command(probe).unwrap_or_default();
            let only_runs = probe.tcp_socket.is_some()
                || words.first().is_some_and(|it| ["true", "pidof", "pgrep"].contains(&&**it));
            return if only_runs {
                Some(Self::Runs)
            } else {
                server.status_address(probe).map(|_| Self::Status)
            };
        };
        let target = get.path.as_deref().unwrap_or_default();
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        match path.trim_start_matches('/') {
            "v1/sys/health" => Some(Self::Health(query.split('&').filter(|it| !it.is_empty()).collect())),
            "v1/sys/seal-status" | "v1/sys/init" => Some(Self::Runs),
            _ => None,
        }
    }

    fn passes(&self, state: NodeState) -> bool {
        match self {
            Self::Health(query) => (200..400).contains(&status_code(query, state)),
            Self::Status => !matches!(state, NodeState::Sealed | NodeState::Uninitialised),
            Self::Runs => true,
        }
    }

    fn describe(&self, name: &str, state: NodeState) -> String {
        match self {
            Self::Health(query) => {
                format!("{name}: {} gets {}", health_path(query), status_code(query, state))
            }
            Self::Status => format!("{name} runs `status`, which then exits with 2"),
            Self::Runs => format!("{name} only tests that the server runs"),
        }
    }

    /// The path that passes in these states and fails in those, with the user's other parameters.
    fn fixed(&self, passing: &[NodeState], failing: &[NodeState]) -> String {
        let mut query: Vec<String> = match self {
            Self::Health(query) => query.iter().map(|it| (*it).to_owned()).collect(),
            _ => Vec::new(),
        };
        for (state, should_pass) in
            passing.iter().map(|it| (*it, true)).chain(failing.iter().map(|it| (*it, false)))
        {
            if Test::Health(query.iter().map(String::as_str).collect()).passes(state) != should_pass {
                let (code, _, as_active) = state.parameters();
                let name = as_active.unwrap_or(code);
                query.retain(|it| it.split('=').next() != Some(name));
                if should_pass {
                    query.push(format!("{name}={}", if as_active.is_some() { "true" } else { "204" }));
                }
            }
        }
        health_path(&query.iter().map(String::as_str).collect::<Vec<_>>())
    }
}

fn health_path(query: &[&str]) -> String {
    format!("/v1/sys/health{}{}", if query.is_empty() { "" } else { "?" }, query.join("&"))
}

/// If a parameter is repeated, its first value counts. One that cannot be parsed gives 400.
fn status_code(query: &[&str], state: NodeState) -> u16 {
    let value = |name: &str| {
        let mut pairs = query.iter().map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        pairs.find_map(|(key, value)| (key == name).then_some(value))
    };
    let flag = |name: &str| match value(name) {
        Some("1" | "t" | "T" | "true" | "True" | "TRUE") => Some(true),
        None | Some("" | "0" | "f" | "F" | "false" | "False" | "FALSE") => Some(false),
        Some(_) => None,
    };
    let code = |state: NodeState| {
        value(state.parameters().0).map_or(Some(state.parameters().1), |it| it.parse().ok())
    };
    let states = [NodeState::Active, NodeState::Standby, NodeState::Sealed, NodeState::Uninitialised];
    let is_valid = flag("standbyok").is_some() && states.into_iter().all(|state| code(state).is_some());
    let state = if state.parameters().2.and_then(flag) == Some(true) { NodeState::Active } else { state };
    match code(state) {
        Some(code) if is_valid => code,
        _ => 400,
    }
}

fn standby_states(server: &Server) -> Vec<NodeState> {
    let count = usize::from(server.has_standbys()) * if server.parsed.release.is_enterprise { 2 } else { 1 };
    [NodeState::Standby, NodeState::PerformanceStandby][..count].to_vec()
}

fn without_leader(server: &Server) -> Option<NodeState> {
    let has_state = server.has_standbys() && server.parsed.release.is_since(Product::Vault, [1, 19, 0]);
    if has_state { Some(NodeState::WithoutLeader) } else { None }
}

/// The path of a request that gets a status from 200 to 399 whenever the probe passes. `None` if it is not
/// understood.
pub fn equivalent_request(server: &Server, probe: &Probe) -> Option<String> {
    Some(match Test::from_probe(server, probe)? {
        Test::Health(query) => health_path(&query),
        Test::Status => health_path(&["standbyok=true", "perfstandbyok=true", "haunhealthycode=200"]),
        Test::Runs => "/v1/sys/seal-status".to_owned(),
    })
}

pub fn is_ready_when_sealed(server: &Server) -> bool {
    let passes = |probe| Test::from_probe(server, probe).is_some_and(|test| test.passes(NodeState::Sealed));
    server.container.readiness_probe.as_ref().is_none_or(passes)
}

fn long_election(server: &Server, test: &Test, fix: &Fix, checked: &mut Checked) {
    let failing =
        without_leader(server).filter(|state| test.passes(NodeState::Standby) && !test.passes(*state));
    let Some(state) = failing else { return };
    let severity = if server.unseals_itself() == Some(false) { Severity::Error } else { Severity::Warning };
    checked
        .add(
            severity,
            Code::LivenessWithoutLeader,
            server.set,
            "Healthy standbys are restarted while no server leads",
        )
        .reason("since Vault 1.19 they then answer the liveness probe with 474, even with `standbyok`")
        .seen(test.describe("livenessProbe", state))
        .fix(fix.clone());
}

fn stall(server: &Server, probe: &Probe, test: &Test, checked: &mut Checked) {
    let or_default =
        |set: Option<i32>, default| set.filter(|number| *number > 0).map_or(default, i32::unsigned_abs);
    // A probe does not begin before the last one has ended.
    let period_s = or_default(probe.period_seconds, 10).max(or_default(probe.timeout_seconds, 1));
    let failures = or_default(probe.failure_threshold, 3);
    let stall_s = period_s.saturating_mul(failures);
    let needs_answer = probe.http_get.is_some() || matches!(test, Test::Status);
    if needs_answer && stall_s < STALL_MIN_S {
        checked
            .warn(
                Code::LivenessTooTight,
                server.set,
                format!("A stall of about {stall_s} s restarts a server"),
            )
            .reason("the liveness probe takes a slow disk or a busy processor for a dead server")
            .seen(format!("livenessProbe: failureThreshold {failures}, with one probe in {period_s} s"))
            .fix(Fix::set("server.livenessProbe.failureThreshold", (2 * STALL_MIN_S).div_ceil(period_s)));
    }
}

/// A stricter readiness probe must not hide the servers from each other.
fn with_names_kept(server: &Server, fix: Fix) -> Fix {
    let name = server.headless_service();
    let spec = server.service(name).and_then(|service| service.spec.as_ref());
    if server.replicas() < 2 || spec.is_none_or(|spec| spec.publish_not_ready_addresses == Some(true)) {
        return fix;
    }
    fix.advise(format!(
        "first let a headless service {name} publish addresses that are not ready, \
         or sealed pods lose their names"
    ))
}

/// `None` if it is unknown, or if it fails in every state.
fn understood<'p>(server: &Server, name: &str, probe: &'p Probe, checked: &mut Checked) -> Option<Test<'p>> {
    let test = Test::from_probe(server, probe);
    let port = probe.http_get.as_ref().map(|it| &it.port).or(probe.tcp_socket.as_ref().map(|it| &it.port));
    let address = server.status_address(probe);
    let port = port.and_then(|port| server.port_number(port)).or(address.and_then(|it| it.port));
    let listeners = port.map(|port| server.listeners_on(port)).unwrap_or_default();
    let has_certificate = matches!(test, Some(Test::Status))
        && (!server.lacks_variable("CLIENT_CERT")
            || server.probe_command(probe).is_some_and(|it| it.concat().contains("client-cert")));
    let wants_certificate = !listeners.is_empty()
        && listeners.iter().all(|it| {
            it.is_on("tls_require_and_verify_client_cert") == Some(true)
                && it.is_on("tls_disable") == Some(false)
        });
    let is_alone = server.is_config_complete()
        && server.pod_spec().containers.len() == 1
        && server.config.last("listener").is_some();
    let (seen, advice) = match (&test, port) {
        (_, Some(port)) if listeners.is_empty() && is_alone => (
            format!("{name} uses port {port}, on which there is no listener"),
            "give it the port of the listener",
        ),
        (_, Some(_)) if wants_certificate && probe.tcp_socket.is_none() && !has_certificate => (
            format!("the listener requires a client certificate, and {name} has none"),
            "let the probe run `status` with the variables CLIENT_CERT and CLIENT_KEY, or give it a \
             listener of its own",
        ),
        (Some(test), _) if !test.passes(NodeState::Active) => {
            (test.describe(name, NodeState::Active), "correct the parameters of its path")
        }
        (Some(_), _) => return test,
        (None, _) => {
            checked
                .cannot_see(format!("when the {name} passes: it is neither sys/health nor a plain `status`"));
            return None;
        }
    };
    let effect = if name == "readinessProbe" {
        "No pod ever becomes ready"
    } else {
        "Every server is restarted again and again"
    };
    checked
        .error(Code::ProbeNeverPasses, server.set, effect)
        .reason("the probe fails even for the leader")
        .seen(seen)
        .fix(Fix::by_hand(advice));
    None
}

/// The probes after whose failure Kubernetes restarts the container.
pub fn restarts(server: &Server, checked: &mut Checked) {
    for (name, probe) in server.probes().filter(|(name, _)| *name != "readinessProbe") {
        let Some(test) = understood(server, name, probe, checked) else { continue };
        let standbys = standby_states(server);
        // The standby comes first also for a single server, which may get company.
        let mut alive =
            [&[NodeState::Standby][..], &standbys, &[NodeState::Sealed, NodeState::Uninitialised]].concat();
        alive.extend(without_leader(server));
        let path = test.fixed(&alive, &[]);
        let fix = match (name, &test) {
            ("livenessProbe", Test::Health(_)) => Fix::set("server.livenessProbe.path", path),
            ("livenessProbe", _) => Fix::set("server.livenessProbe.path", path)
                .and_set("server.livenessProbe.execCommand", Vec::<String>::new()),
            _ => Fix::by_hand(format!("let the {name} request {path}")),
        };
        if name == "livenessProbe" {
            long_election(server, &test, &fix, checked);
            stall(server, probe, &test, checked);
        }
        if let Some(state) = standbys.into_iter().find(|state| !test.passes(*state)) {
            let (severity, who) = if state == NodeState::Standby {
                (Severity::Error, "standby")
            } else {
                (Severity::Warning, "performance standby")
            };
            checked
                .add(
                    severity,
                    Code::LivenessOfStandby,
                    server.set,
                    format!("Every {who} is restarted again and again"),
                )
                .reason(format!(
                    "without `{}`, the probe takes it for a dead server",
                    state.parameters().2.unwrap_or_default()
                ))
                .seen(test.describe(name, state))
                .fix(fix.clone());
        }
        let Some(state) =
            [NodeState::Sealed, NodeState::Uninitialised].into_iter().find(|state| !test.passes(*state))
        else {
            continue;
        };
        let (severity, what, reason) = match (state, server.unseals_itself()) {
            (NodeState::Sealed, Some(false)) => {
                (Severity::Error, "A sealed server", "each restart forgets the unseal keys entered so far")
            }
            (NodeState::Sealed, _) => (
                Severity::Warning,
                "A sealed server",
                "the pauses between restarts grow to five minutes, in which it cannot be unsealed",
            ),
            _ => (
                Severity::Warning,
                "A server that is not initialised",
                "the pauses between restarts grow to five minutes, in which it cannot be initialised or join",
            ),
        };
        checked
            .add(severity, Code::LivenessOfSealed, server.set, format!("{what} is restarted again and again"))
            .reason(format!("the probe takes it for a dead one, and {reason}"))
            .seen(test.describe(name, state))
            .fix(fix);
    }
}

pub fn readiness(server: &Server, checked: &mut Checked) {
    const NAME: &str = "readinessProbe";
    let Some(probe) = &server.container.readiness_probe else {
        return checked
            .error(
                Code::NoReadiness,
                server.set,
                "Clients are sent to sealed servers, and drains do not wait for anybody",
            )
            .reason("without a readiness probe, every pod that runs counts as ready")
            .seen(format!("the container {} has no {NAME}", server.container_name()))
            .fix(with_names_kept(server, Fix::set("server.readinessProbe.enabled", true)));
    };
    let Some(test) = understood(server, NAME, probe, checked) else { return };
    let standbys = standby_states(server);
    let unusable = [NodeState::Sealed, NodeState::Uninitialised];
    // Where pods start in order, a first one that is not ready without a leader would wait for the others for
    // ever.
    let usable = [&standbys, without_leader(server).as_slice()].concat();
    let fix = with_names_kept(server, Fix::set("server.readinessProbe.path", test.fixed(&usable, &unusable)));
    if let Some(state) = unusable.into_iter().find(|state| test.passes(*state)) {
        let who =
            if state == NodeState::Sealed { "A sealed server" } else { "A server that is not initialised" };
        let (severity, reason) = match server.replicas() {
            ..2 => (
                Severity::Warning,
                "as without a readiness probe, Kubernetes reports a healthy pod while it serves nobody",
            ),
            _ => (
                Severity::Error,
                "as without a readiness probe, clients are sent to it, and the budget lets a drain take a \
                 second server away",
            ),
        };
        checked
            .add(severity, Code::ReadyWhenSealed, server.set, format!("{who} counts as ready"))
            .reason(reason)
            .seen(test.describe(NAME, state))
            .fix(
                fix.clone().advise(
                    "`helm install --wait` then waits until the servers are initialised and unsealed",
                ),
            );
    }
    if let Some(state) = standbys.into_iter().find(|state| !test.passes(*state)) {
        let who = if state == NodeState::Standby { "standbys" } else { "performance standbys" };
        checked
            .warn(
                Code::StandbyNotReady,
                server.set,
                format!("The {who} never become ready, so drains and updates hang"),
            )
            .reason(
                "the budget counts them as away, and a StatefulSet that starts its pods in order waits for \
                 them",
            )
            .seen(test.describe(NAME, state))
            .fix(fix);
    }
}
