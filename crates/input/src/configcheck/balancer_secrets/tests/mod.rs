//! A copy has no secret, wherever it stood, and keeps what routes. In the two files beside this one, `§`
//! stands for a secret, and `«…»` marks the positions of names, addresses and paths.

mod passwords;

use super::*;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use regex_lite::Regex;
use vaultquake_model::ConfigFile;

type Replace = fn(&mut EditedFile);

const HAPROXY: Replace = replace_haproxy_secrets;
const NGINX: Replace = replace_nginx_secrets;
const FILES: [(Replace, &str); 2] =
    [(HAPROXY, include_str!("haproxy.cfg")), (NGINX, include_str!("nginx.conf"))];

/// The copy, and whether it differs in a way that can change a result.
fn copy(replace: Replace, text: &str) -> (String, bool) {
    let mut file = EditedFile::new(&ConfigFile { path: "a".into(), text: text.replace(['«', '»'], "") });
    replace(&mut file);
    assert_eq!(file.text.matches('\n').count(), text.matches('\n').count());
    let is_decisive = file.differences(&file.text).iter().any(|difference| difference.can_change_result);
    (file.text, is_decisive)
}

/// `§` in the expected line is any stand-in.
fn check(replace: Replace, head: &str, cases: &[(&str, &str, bool)]) {
    for (line, expected, is_decisive) in cases {
        let (text, found) = copy(replace, &format!("{head}{line}"));
        let shown = stand_ins::STAND_IN.replace_all(&text[head.len()..], "§");
        assert_eq!((&*shown, found), (*expected, *is_decisive));
        assert_eq!(copy(replace, &text).0, text);
    }
}

#[test]
fn only_the_secrets_of_a_realistic_file_change() {
    for (replace, file) in FILES {
        let expected = file.replace(['«', '»'], "").replace("# §", "").replace("§:§@", "§@");
        for secret in ["hunter2", "73914628", "correct-horse.battery", "P@ss!w0rd", "пароль"] {
            check(replace, "", &[(&file.replace('§', secret), &expected, false)]);
        }
    }
}

#[test]
fn haproxy_keeps_its_mistakes_and_says_what_a_stand_in_can_change() {
    let kept = [
        "timeout conect 5sec",
        "option httpchk GET /v1/sys/helth?standbyok=ture&perfstandbyok",
        "use_backend valut",
        "http-request set-header Forwarded for=%[src];proto=https if !LOCALHOST",
        "http-request set-header X-Vault-Token %[req.hdr(authorization),word(2,' ')]",
        "http-request set-path %[path,regsub(^/vault/,/)]",
        "acl a hdr_beg(authorization) -i Bearer",
        r#"stats auth "$STATS_USER:${PASSWORD}""#,
    ];
    check(HAPROXY, "listen v\r\n", &kept.map(|line| (line, line, false)));
    let cases = [
        ("stats auth admin:admin", "stats auth §:§", false),
        ("user a password $6$salt$hunter2", "user a password §", false),
        (
            r"tcp-check send Host:\ a.example\r\nDoor1:\ hunter2",
            r"tcp-check send Host:\ a.example\r\n§:\ §",
            false,
        ),
        ("acl a url,hmac(sha256,aHVudGVyMg==) -m bin c0ffee", "acl a url,hmac(sha256,§) -m bin §", false),
        ("http-request set-header X-Vault-Token root", "http-request set-header X-Vault-Token §", false),
        ("http-request set-header X-A a1!B2^c3&D4", "http-request set-header X-A §", false),
        ("http-request set-header X-A a'b c'd\"e f\"", "http-request set-header X-A §\"\"", false),
        ("http-request set-header X-A ab%Lp9cd", "http-request set-header X-A §", true),
        (r#"setenv A "${B-hunter2}:$OTHER^hunter2""#, r#"setenv A "${B-§}:$OTHER^§""#, false),
        ("balance quickest", "balance §", true),
        ("http-check expect string hunter2", "http-check expect string §", true),
        ("acl a path_beg /hunter2 /v1/payments/", "acl a path_beg /§ /v1/§/", true),
        ("acl a path_sub payments", "acl a path_sub §", true),
    ];
    check(HAPROXY, "listen v\n", &cases);
}

#[test]
fn nginx_keeps_its_mistakes_and_says_what_a_stand_in_can_change() {
    let cases = [
        ("proxy_pas http://valut$request_url;", "proxy_pas http://valut$request_url;", false),
        ("proxy_set_header X-A ab$Lp9cd;", "proxy_set_header X-A §;", true),
        (
            "proxy_set_header Authorization 'Bearer $http_x_a';",
            "proxy_set_header Authorization 'Bearer $http_x_a';",
            false,
        ),
        (
            "map $http_x_token $b { default $host:$1; root 1; }",
            "map $http_x_token $b { default $host:$1; § 1; }",
            false,
        ),
        ("if ($a = hunter2) {}", "if ($a = §) {}", false),
        ("server_name a\nset $b hunter2;", "server_name a\nset $b §;", false),
        ("map $a $b { /hunter2/hunter3/hunter4 1; }", "map $a $b { § 1; }", false),
        ("content_by_lua_block { root hunter2; }", "content_by_lua_block { root §; }", false),
        ("ssl_certificate_key data:hunter2;", "ssl_certificate_key data:§;", true),
        ("set $a hunter22; if ($a ~ hunter2) {}", "set $a §; if ($a ~ §) {}", true),
        ("location /a { location /a-hunter2 {} }", "location /a { location /§ {} }", true),
        ("location ~ [qwerty]+ {}", "location ~ §+ {}", true),
        ("set $a 'hunter2;", "§", true),
    ];
    check(NGINX, "", &cases);
}

#[test]
fn stand_ins_are_as_equal_as_their_words() {
    let (text, _) = copy(NGINX, "set hunter2 hunter3 'hunter2' HUNTER2 stand-in-secret-001;");
    assert_eq!(text.replace("stand-in-secret-", ""), "set 002x 003 '002x' 002X 001;");
}

proptest! {
    #![proptest_config(Config {
        cases: 2,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        max_shrink_iters: 0,
        ..Config::default()
    })]

    #[test]
    fn a_marker_stays_at_no_position_but_those_of_names(marker in "[a-z]{4}[a-zA-Z0-9]{8,20}") {
        let word = Regex::new(r"\S+").unwrap();
        for (replace, head, file) in [(HAPROXY, "global\n", FILES[0].1), (NGINX, "", FILES[1].1)] {
            // Each line is tried alone, which is much faster.
            for line in file.lines() {
                let end = if line.ends_with('{') { "}" } else { "" };
                for found in word.find_iter(line).filter(|found| !found.as_str().contains('«')) {
                    for form in ["§", "\"a §\"", "/a/§?code=§", "str(§)"] {
                        let text = [head, &line[..found.start()], form, &line[found.end()..], end].concat();
                        let (text, _) = copy(replace, &text.replace('§', &marker));
                        prop_assert!(!text.contains(&marker), "{}", text);
                    }
                }
            }
        }
    }

    #[test]
    fn no_word_causes_a_panic(words in prop::collection::vec(r#"([a:/@?$%,({}é"'\[\]\\]|://|hmac\(|qwxz){1,9}"#, 200)) {
        for word in words {
            copy(HAPROXY, &format!("global\nstats auth {word}\nserver a {word} {word}\nacl a url {word}"));
            copy(NGINX, &format!("map $a $b {{ {word} {word}; }} proxy_pass {word};"));
        }
    }
}
