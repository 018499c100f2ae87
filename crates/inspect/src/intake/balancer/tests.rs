//! Files of balancers as people write them.

use super::*;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use vaultquake_model::Span;

pub(crate) const HAPROXY: &str = "global
    log hunter2 local0
userlist admins
    user a insecure-password hunter2
defaults
    mode http
    timeout connect 5s
listen stats
    bind :1936
    stats auth a:hunter2
frontend web
    bind :80
    default_backend shop
frontend api
    bind :443 ssl crt a.pem
    acl known hdr(X-Key) hunter2
    http-request deny unless known
    default_backend vault
backend shop
    server s 10.0.1.1:80
backend vault_cluster
    server v1 10.0.0.1:8201
backend vault
    option redispatch
    option httpchk
    http-check send meth GET uri /v1/sys/health hdr X-Vault-Token hunter2
    http-check expect status 200
    default-server ssl verify none inter 5s fastinter 1s downinter 1s fall 2 rise 1 \
        on-marked-down shutdown-sessions
    server v1 10.0.0.1:8200 check # hunter2
    server v2 10.0.0.2:8200 check
    server v3 10.0.0.3:8200 check
";

pub(crate) const NGINX: &str = "upstream shop { server 10.0.1.1:80; }
upstream secrets {
    server 10.0.0.1:8200 fail_timeout=5s; # hunter2
    server 10.0.0.2:8200 fail_timeout=5s;
    server 10.0.0.3:8200 fail_timeout=5s;
}
server { location / { proxy_pass http://shop; } }
server {
    location / {
        proxy_pass https://secrets;
        proxy_set_header X-Vault-Token hunter2;
        proxy_connect_timeout 5s;
        proxy_next_upstream error timeout http_503;
    }
}
";

fn read(text: &str) -> Option<Result<Balancer>> {
    recognise(&Source::whole("lb".into(), text))
}

#[test]
fn the_part_for_the_api_is_found() {
    for (text, section, seconds, line) in [(HAPROXY, Some("api"), 16, 26), (NGINX, Some("secrets"), 10, 3)] {
        let it = read(text).unwrap().unwrap();
        assert_eq!((it.section.as_deref(), it.servers, it.location.line), (section, Some(3), line));
        assert_eq!(it.switch_time, Span::from_secs(seconds));
    }
}

#[test]
fn a_frontend_that_chooses_by_a_header_is_not_the_section() {
    let it = read(&HAPROXY.replace("default_backend vault", "use_backend vault if known")).unwrap().unwrap();
    assert_eq!(it.section.as_deref(), Some("vault"));
}

#[test]
fn a_file_may_begin_with_any_section() {
    for first in ["mailers ops\n mailer a a:25", "cache small", "http-errors own", "ring logs"] {
        assert_eq!(read(&format!("{first}\n{HAPROXY}")).unwrap().unwrap().servers, Some(3), "{first}");
    }
    assert!(read(&format!(".if defined(A)\n.endif\n{HAPROXY}")).unwrap().is_ok());
}

#[test]
fn other_files_are_not_taken() {
    let manual = format!("Write this:\n{HAPROXY}{NGINX}");
    for text in
        ["listen web\n server a b:80", "server { proxy_pass a:80; }", "backend \"consul\" {}", &manual]
    {
        assert!(read(text).is_none(), "{text}");
    }
}

#[test]
fn what_a_drill_cannot_show_is_an_error_with_its_place() {
    for (text, reason) in [
        ("server { proxy_pass vault; }".to_owned(), "lb:1: the file does not show"),
        ("server { proxy_pass 127.0.0.1:8200; }".to_owned(), "its own machine"),
        ("listen v\n server a active.vault.service.consul:8200".to_owned(), "DNS chooses"),
    ] {
        let error = read(&text).unwrap().err().unwrap().to_string();
        assert!(error.contains(reason), "{error}");
    }
    let found =
        read("listen v\n option httpchk GET /v1/sys/health\n server-template v 5 vault.service.consul check");
    assert_eq!(found.unwrap().unwrap().servers, None);
}

#[test]
fn a_check_is_judged_by_what_a_sealed_node_returns() {
    for (uri, expect, check) in [
        ("/v1/sys/health?standbyok=true", "", CheckKind::DropsSealed),
        ("/v1/sys/health?sealedcode=204", "", CheckKind::PassesSealed),
        ("/v1/sys/health?sealedcode=204", "status 200", CheckKind::DropsSealed),
        ("/v1/sys/health", "status 200,429-503", CheckKind::PassesSealed),
        ("/v1/sys/health", "rstatus ^(200|429|47[23])$", CheckKind::DropsSealed),
        ("/v1/sys/health", "rstatus [2-5][0-9]{2}", CheckKind::PassesSealed),
        ("/v1/sys/health", "! rstatus ^5", CheckKind::DropsSealed),
        ("/v1/sys/health", "! status 500", CheckKind::PassesSealed),
        ("/v1/sys/seal-status", "", CheckKind::PassesSealed),
        ("/v1/sys/seal-status", "string false", CheckKind::DropsSealed),
    ] {
        let expect = if expect.is_empty() { String::new() } else { format!("http-check expect {expect}") };
        let text = format!("listen v\n option httpchk GET {uri}\n {expect}\n server a b:8200 check");
        assert_eq!(behaviour(&read(&text).unwrap().unwrap()).unwrap().check, check, "{text}");
    }
}

proptest! {
    #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

    #[test]
    fn no_text_causes_a_panic(more in "( |\nserver |\nhttp-check expect rstatus |inter |fall |9{1,12}|[\\[\\]|é;{}:-]){0,9}") {
        read(&format!("{HAPROXY}{more}"));
        read(&NGINX.replace("5s", &more));
    }
}
