//! A sound deployment, and one change for each finding.

use super::complete;
use crate::intake::balancer::tests::{HAPROXY, NGINX};
use crate::intake::{
    CheckProtocol, Code, Configuration, Deployment, Event, Fact, Facts, Finding, FixKind, Harm, HealthCheck,
    Located, Role, Route, ServerSetup, Source, balancer, client, rules,
};
use vaultquake_model::{ServerConfig, Span};

const SERVER: &str = r#"api_addr = "https://vault.example.com:8200"
cluster_name = "a"
listener "tcp" { address = "0.0.0.0:8200" tls_disable = false
  telemetry { unauthenticated_metrics_access = true } }
telemetry { prometheus_retention_time = "24h" disable_hostname = true }"#;
const AGENT: &str = r#"vault { address = "https://vault.example.com:8200" }
auto_auth { method "approle" { max_backoff = "5m"
  config = { secret_id_file_path = "/etc/shop/secret-id" remove_secret_id_file_after_reading = false } } }
template_config { exit_on_retry_failure = false }
template {}"#;
const RULES: &str = "groups:
- name: vault
  rules:
  - { alert: Sealed, expr: vault_core_unsealed == 0, for: 1m }
  - { alert: StillSealed, expr: vault_core_unsealed == 0, for: 1h }";
const NEVER: &str = "balancer-check-never-passes";
const STATSD: (&str, &str) = ("disable_hostname = true", "statsd_address = \"a:8125\"");
const PREFIX: (&str, &str) = ("disable_hostname = true", "metrics_prefix = \"kms\"");
const WRAPPED: (&str, &str) =
    ("secret_id_file_path", "secret_id_response_wrapping_path = \"a\" secret_id_file_path");

/// Three nodes behind this balancer, with a replacement in all other files.
pub(crate) fn deployment(balancer: &Source, (old, new): (&str, &str)) -> Deployment {
    let source = |name: &str, text: &str| Source::whole(name.into(), &text.replace(old, new));
    let server = source("vault.hcl", SERVER);
    let agent = source("agent.hcl", AGENT);
    Deployment {
        running: None,
        twin: Default::default(),
        name: String::new(),
        files: Vec::new(),
        unread: Vec::new(),
        aliases: Vec::new(),
        deployed_by: "a test",
        location: crate::intake::SourceLocation { file: "vault.hcl".into(), line: 1 },
        is_example: false,
        is_on_kubernetes: false,
        platform: vaultquake_model::rehearsal::platform::Platform::Machines { unit: None },
        helm_install: None,
        images: Vec::new(),
        immutable_fields: Default::default(),
        upgrade_hazards: Vec::new(),
        version_in_files: Default::default(),
        not_understood: Vec::new(),
        facts: Facts {
            nodes: Fact::Read(3, server.location(1)),
            configuration: Fact::Read(Configuration::Files, server.location(1)),
            ..Facts::default()
        },
        findings: Vec::new(),
        assumptions: Vec::new(),
        server: ServerSetup {
            hosts: Vec::new(),
            storage_location: server.location(1),
            configurations: vec![vec![server]],
            config: ServerConfig {
                paths: Default::default(),
                options: Default::default(),
                changes: Default::default(),
                seal: Default::default(),
                has_seal_plugin: Default::default(),
                untested_storage: Default::default(),
            },
            seal_location: None,
        },
        balancer: balancer::recognise(balancer).map(Result::unwrap),
        clients: vec![client::recognise(&agent).unwrap().unwrap()],
        rules: Some(rules::read(vec![source("rules.yml", RULES)]).unwrap()),
        operations: Default::default(),
        audit_logs: Vec::new(),
        snapshots: Vec::new(),
        keys: None,
        promises: Default::default(),
    }
}

fn changed(balancer: &str, (old, new): (&str, &str)) -> Deployment {
    deployment(&Source::whole("lb".into(), &balancer.replace(old, new)), (old, new))
}

fn found(deployment: &mut Deployment) -> Vec<(&'static str, Option<Event>)> {
    let mut options = Default::default();
    complete(deployment, &mut options);
    deployment.operations.details.options = crate::rules::Uncertain::new(options, None);
    deployment.run_rules();
    deployment.findings.iter().map(|finding| (finding.code.name(), finding.shown_by)).collect()
}

#[test]
fn a_sound_deployment_has_no_finding() {
    for balancer in [HAPROXY, NGINX] {
        assert_eq!(found(&mut changed(balancer, ("", ""))), []);
    }
}

#[test]
fn each_finding_is_found_alone() {
    let lost = Some(Event::LeaderLost);
    let sealed = Some(Event::NodeSealed);
    let restart = Some(Event::AllRestart);
    let few_retries = "failure = true }\nvault { retry { num_retries = 3 } }";
    for (balancer, change, code, shown_by) in [
        (HAPROXY, ("server v3", "# server v3"), "balancer-lacks-nodes", lost),
        (HAPROXY, ("8200 check", "8200"), "balancer-without-check", sealed),
        (HAPROXY, ("option httpchk", ""), "balancer-checks-only-tcp", sealed),
        (HAPROXY, ("health hdr", "health?sealedcode=200 hdr"), "balancer-passes-sealed", sealed),
        (HAPROXY, ("inter 5s", "inter 20000"), "balancer-checks-slowly", lost),
        (HAPROXY, ("server ssl", "server"), NEVER, None),
        (HAPROXY, ("server ssl", "server ssl port 8200"), NEVER, None),
        (HAPROXY, ("tls_disable = false", "tls_disable = true"), NEVER, None),
        (HAPROXY, ("status 200", "status 204"), NEVER, None),
        (HAPROXY, ("meth GET", ""), NEVER, None),
        (NGINX, ("cluster_name", "# cluster_name"), "alert-fires-when-unsealed", None),
        (HAPROXY, ("server ssl", "server check-ssl"), "tls-mismatch", None),
        (NGINX, ("https://secrets", "http://secrets"), "tls-mismatch", None),
        (NGINX, STATSD, "metrics-renamed", None),
        (NGINX, PREFIX, "metrics-renamed", None),
        (NGINX, (" http_503", ""), "balancer-without-check", sealed),
        (NGINX, ("=5s", "=300"), "balancer-avoids-nodes-long", restart),
        (
            NGINX,
            ("address = \"https://vault.example.com", "address = \"https://10.0.0.2"),
            "client-pinned-to-node",
            lost,
        ),
        (NGINX, ("failure = false }", "failure = true }"), "client-exits", None),
        (NGINX, ("failure = false }", few_retries), "client-exits", restart),
        (NGINX, ("remove_secret_id_file_after_reading = false", ""), "client-removes-secret-id", None),
        (NGINX, ("\"5m\"", "\"1h\""), "client-waits-long", None),
        (NGINX, ("for: 1m", "for: 15m"), "alert-waits-long", None),
        (NGINX, ("\ntelemetry", "\n# telemetry"), "metrics-not-exported", None),
        (NGINX, ("\"24h\"", "0"), "metrics-not-exported", None),
        (NGINX, ("24h", "30s"), "metric-expires-before-alert", None),
        (NGINX, ("access = true", "access = false"), "metrics-need-token", None),
    ] {
        assert_eq!(found(&mut changed(balancer, change)), [(code, shown_by)], "{change:?}");
    }
}

#[test]
fn clients_get_their_own_ids_and_their_roles() {
    for (uses, hours, code) in
        [(1, 0, Some("secret-id-used-once")), (0, 1, Some("secret-id-expires")), (0, 0, None)]
    {
        let mut it = changed(NGINX, ("", ""));
        let role = |name: &str| Role {
            name: name.to_owned(),
            location: it.server.storage_location.clone(),
            token_ttl: None,
            token_max_ttl: None,
            secret_id_ttl: Some(Span::from_secs(hours * 3600)),
            secret_id_num_uses: Some(uses),
        };
        it.operations.roles = vec![role("sho"), role("shop"), role("billing")];
        let mut wrapped = Deployment { operations: it.operations.clone(), ..changed(NGINX, WRAPPED) };
        assert_eq!(found(&mut wrapped), []);
        it.clients.push(it.clients[0].clone());
        assert_eq!(found(&mut it).first().map(|finding| finding.0), code);
        let clients: Vec<_> =
            it.clients.iter().map(|client| (&*client.id, &*client.role.as_ref().unwrap().name)).collect();
        assert_eq!(clients, [("agent", "shop"), ("agent-2", "shop")]);
    }
}

#[test]
fn a_check_that_may_pass_is_no_finding() {
    for change in [
        ("server ssl", "server ssl check-ssl port 8200"),
        ("server ssl", "server ssl port 9000"),
        ("status 200", "string false"),
        ("tls_disable = false", "tls_disable = \"${PLAIN}\""),
    ] {
        assert_eq!(found(&mut changed(HAPROXY, change)), [], "{change:?}");
    }
    let mut made_up = changed(HAPROXY, ("server ssl", "server"));
    made_up.facts.configuration = made_up.facts.configuration.map(|_| Configuration::Defaults);
    assert_eq!(found(&mut made_up), []);
}

fn behind(check: Option<HealthCheck>) -> Deployment {
    let mut deployment = changed(NGINX, (" http_503", ""));
    let route = Route::Balanced { name: "an AWS network load balancer".to_owned(), check };
    deployment.facts.route = Fact::Read(route, deployment.server.storage_location.clone());
    deployment
}

#[test]
fn the_check_of_any_balancer_is_judged_by_the_same_rules() {
    let sound = || HealthCheck {
        protocol: CheckProtocol::Https,
        path: "/v1/sys/health?standbyok=true".to_owned(),
        statuses: vec![200..=200],
        interval: Span::from_secs(10),
        timeout: Span::from_secs(5),
        unhealthy_after: 2,
        healthy_after: 2,
        fails_open: true,
        closes_connections: false,
    };
    assert_eq!(found(&mut behind(Some(sound()))), []);
    for (check, code) in [
        (HealthCheck { protocol: CheckProtocol::Tcp, ..sound() }, "balancer-checks-only-tcp"),
        (HealthCheck { statuses: vec![200..=599], ..sound() }, "balancer-passes-sealed"),
        (HealthCheck { healthy_after: 5, ..sound() }, "balancer-checks-slowly"),
        (HealthCheck { protocol: CheckProtocol::Http, ..sound() }, NEVER),
        (HealthCheck { path: "/".to_owned(), ..sound() }, NEVER),
        (HealthCheck { statuses: vec![204..=204], fails_open: false, ..sound() }, NEVER),
    ] {
        let mut deployment = behind(Some(check));
        assert!(matches!(found(&mut deployment)[..], [(own, _)] if own == code), "{code}");
        assert_eq!(deployment.findings[0].harm <= Harm::BreaksPromise, code == NEVER);
    }
    assert_eq!(found(&mut behind(None))[0].0, "balancer-without-check");
    let findings = vec![Finding::of_harm(Code::NotReadyAddresses, Harm::Outage, "")];
    assert_eq!(found(&mut Deployment { findings, ..behind(None) }).len(), 1, "it is said once");
}

#[test]
fn alerts_use_the_names_that_production_has() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, RULES).unwrap();
    let added = |change| {
        let rules = rules::read(vec![Source::whole(file.path().into(), RULES)]).ok();
        Some(
            crate::intake::fixes(&Deployment { rules, ..changed(NGINX, change) }).pop()?.edits[0]
                .inserted
                .concat(),
        )
    };
    assert!(added(PREFIX).is_some_and(|text| text.contains("kms_core_active") && !text.contains("vault_")));
    for change in [STATSD, ("\"24h\"", "0"), (STATSD.0, "prefix_filter = [\"-vault.core\"]")] {
        assert_eq!(added(change), None, "{change:?}");
    }
    let mut renamed = changed(NGINX, STATSD);
    found(&mut renamed);
    assert!(!renamed.rules.unwrap().for_drills.contains("vault_core_unsealed"));
}

#[test]
fn no_fix_makes_a_client_exit_sooner_or_miss_its_new_secret_id() {
    let fixes = |(old, new): (&str, &str)| {
        let file = tempfile::NamedTempFile::new().unwrap();
        let text = AGENT.replace("failure = false", "failure = true").replace("5m", "1h").replace(old, new);
        std::fs::write(&file, &text).unwrap();
        let source = Source::whole(file.path().into(), &text);
        let mut deployment = changed(NGINX, ("", ""));
        deployment.clients = vec![client::recognise(&source).unwrap().unwrap()];
        deployment.operations.restarts_clients = Some(Located { value: true, location: source.location(1) });
        crate::intake::fixes(&deployment).into_iter().map(|fix| fix.kind).collect::<Vec<_>>()
    };
    assert!(matches!(fixes(("", ""))[..], [FixKind::ClientKeepsRunning(_)]));
    assert_eq!(fixes(WRAPPED), []);
}
