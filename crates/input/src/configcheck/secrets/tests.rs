//! No secret stays in a file, and nothing else leaves it.

use super::*;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use serde_json::json;
use vaultquake_model::ConfigFile;

fn cleaned(text: &str) -> EditedFile {
    let mut file = EditedFile::new(&ConfigFile { path: "vault.hcl".into(), text: text.into() });
    replace_hcl_secrets(&mut file);
    file
}

/// `§` stands for the secret.
const WITH_SECRET: [(&str, &str); 21] = [
    ("something_id", "§"),
    ("something_name", "/a/§"),
    ("something_timeout", "§"),
    ("description", "§"),
    ("address", "https://kms.example/a?code=§"),
    ("auto_join", "provider=aws something=§"),
    ("token", "§"),
    ("tokne", "§"),
    ("accountKey", "/§"),
    ("secret_id", "§"),
    ("something_new", "§"),
    ("leader_ca_cert", "-----BEGIN PRIVATE KEY-----\n§"),
    ("connection_url", "postgres://vault:§@db:5432/vault?sslmode=require"),
    ("connection_url", "postgres://db:5432/vault?password=§&sslmode=require"),
    ("connection_url", "host=db password = 'a \\' §' user=vault"),
    ("connection_url", "host=db pasword=§"),
    ("address", "vault:§@tcp(db:3306)/vault"),
    ("auto_join", "provider=aws secret_access_key=§ tag_key=vault"),
    ("uri", "https://logs.example/§"),
    ("headers", r#"{"X-Name":["§"]}"#),
    ("retry_join", r#"[{"leader_client_key":"§"}]"#),
];

#[test]
fn what_is_no_secret_stays_with_its_mistakes() {
    for text in [
        r#"seal "gcpckms" { crypto_key = "a" key_ring = "b" credentials = "/etc/Vault/gcp.json" }"#,
        r#"seal "static" { current_key = "env://KEY" current_key_id = "a" previous_key = "file:///k" }"#,
        r#"seal "transit" { token = "" key_name = "a" mount_path = "b/" address = "https://a:8200//#" }"#,
        r#"performance_multipler = "1" ui = "yes" max_json_token = 500 tls_disable = ["x"]"#,
        r#"auto_join = "provider=k8s tag_key=a label_selector=\"app=vault,component=server\"""#,
        r#"connection_url = "postgres://db:5432/vault?user=a@b&sslmode=verify-ful""#,
        r#"path "kv/data/shop/*" { capabilities = ["read", "lst"] max_wrapping_ttl = "1h" }"#,
        r#"api_proxy { use_auto_auth_token = "force" } exit_after_auth = true client_key = "a.key""#,
        "template {\n contents = <<E\n# a\nE\n command = [\"b\"]\n perms = \"0640\"\n}",
    ] {
        assert_eq!(cleaned(text).text, text);
    }
}

#[test]
fn only_the_secret_of_a_value_is_replaced() {
    for (text, expected) in [
        ("password = \"/a/b\"", "password = \"/stand-in/path\""),
        ("url = \"host=a password=b.key\"", "url = \"host=a password=/stand-in/path\""),
        ("headers { path = [\"/a/b\", \"1234\"] }", "headers { path = [\"/stand-in/path\", \"§\"] }"),
        ("address = \"https://a/v1/b?c=d\"", "address = \"https://a/v1/§?c=§\""),
        ("pin = 1234", "pin = \"§\""),
        ("url = \"postgres://a:b@db/v?sslmode=x\"", "url = \"postgres://a:§@db/v?sslmode=x\""),
        ("url = \"postgres://a:b#c@db\"", "url = \"postgres://a:§/@db\""),
        ("url = \"host=a password=b port=1\"", "url = \"host=a password=§ port=1\""),
        (
            "custom_response_headers { a { name = [\"b\"] } }",
            "custom_response_headers { a { name = [\"§\"] } }",
        ),
        ("token = hunter2\nui = true\n", "§\n\n"),
    ] {
        assert_eq!(cleaned(text).text, expected.replace('§', STAND_IN_SECRET));
    }
}

proptest! {
    #![proptest_config(Config { cases: 48, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

    #[test]
    fn secrets_go_and_lines_stay(
        secret in "CANARY[a-z0-9/+=@#?:;é]{0,8}CANARY",
        options in prop::collection::vec((prop::sample::select(WITH_SECRET.to_vec()), 0..4), 1..6),
        line_end in "\r?\n",
        mark in "\u{feff}?",
    ) {
        let mut hcl = String::new();
        let mut json = Vec::new();
        for ((name, value), form) in options {
            let value = value.replace('§', &secret);
            hcl += &match form {
                0 => format!("{name} = {} # {secret}\n", json!(value)),
                1 => format!("a \"b\" {{ /* \"{secret}\n */ \"{name}\" = {} }}\n", json!(value)),
                2 => format!("{name} = [1, {{ path = \"a\" }}, // {secret}\n{}]\n", json!(value)),
                _ => format!("{name} = <<-E\n{value}\n  E\n"),
            };
            json.push(json!({ name: value }));
        }
        for text in [hcl, format!("{:#}", json!({ "a": json }))] {
            let text = format!("{mark}{}", text.replace('\n', &line_end));
            let file = cleaned(&text);
            let keys = |text: &str| {
                let hcl = Hcl::parse(text).unwrap();
                hcl.descendants().iter().map(|option| (option.key.clone(), option.line)).collect::<Vec<_>>()
            };
            prop_assert!(!file.text.contains("CANARY"), "{}", file.text);
            prop_assert_eq!(keys(&file.text), keys(&text));
            prop_assert_eq!(&cleaned(&file.text).text, &file.text);
            prop_assert!(file.differences(&file.text).iter().all(|found| !found.can_change_result));
        }
    }

    #[test]
    fn no_part_of_a_password_stays(password in r"([a-zA-Z0-9]{1,3}[ -/:-@\[-`{-~é]{1,3}){4,6}") {
        let in_dsn = password.replace('\\', r"\\").replace('\'', r"\'");
        for (name, value, password) in [
            ("token", "§", &password),
            ("connection_url", "postgres://vault:§@db:5432/vault?sslmode=require", &password),
            ("connection_url", "postgres://db:5432/vault?password=§&sslmode=require", &password),
            ("connection_url", "host=db password='§' user=vault", &in_dsn),
            ("address", "vault:§@tcp(db:3306)/vault", &password),
        ] {
            let text = json!({ name: value.replace('§', password) }).to_string();
            let expected = json!({ name: value.replace("'§'", "§").replace('§', STAND_IN_SECRET) });
            // The stand-in of a password that breaks its URL ends in a slash.
            prop_assert_eq!(cleaned(&text).text.replace("/@", "@"), expected.to_string(), "{}", text);
        }
    }

    #[test]
    fn no_value_causes_a_panic(value in "([a:/@?=&;' é\\\\]|://|key|http){0,16}") {
        cleaned(&format!("uri = {}", json!(value)));
    }
}
