//! What is replaced in a node's files, and what keeps the verdict undecided.

use super::assumptions::Assumptions;
use super::*;
use vaultquake_input::configcheck::{Address, EditedFile};
use vaultquake_model::{ConfigFile, NodeHost};

fn file(text: &str) -> ConfigFile {
    ConfigFile { path: "server.hcl".into(), text: text.into() }
}

fn config(text: &str) -> NodeConfig {
    NodeConfig::new(vec![EditedFile::new(&file(text))], Default::default()).unwrap()
}

fn aws(region: &str, key: &str) -> String {
    format!("seal \"awskms\" {{\n region = \"{region}\"\n kms_key_id = \"{key}\"\n}}")
}

/// The edited files of the last node, and the decisive differences.
fn prepared(nodes: &[&str]) -> Result<(NodeConfig, String)> {
    let assumptions = Assumptions::default();
    let mut last = config("");
    for text in nodes {
        last = config(text);
        cloud::replace_auto_join(&assumptions, &mut last, [10, 0, 0, 1].into())?;
        aws_key::compare(&assumptions, &last)?;
        stand_in_seal::replace(&assumptions, &mut last, false)?;
    }
    Ok((last, assumptions.account.decisive_text()))
}

#[test]
fn a_stand_in_has_another_key_exactly_if_the_user_has() {
    let key = |text: &str| prepared(&[text]).unwrap().0.texts("key_name").remove(0);
    let first = key(&aws("eu-west-1", "a"));
    assert_eq!(first, key(&aws("eu-west-1", "arn:aws:kms:eu-west-1:1:key/a")));
    assert_eq!(first, key(r#"{ "seal": { "awskms": { "kms_key_id": "a", "region": "eu-west-1" } } }"#));
    assert_eq!(first, key(&format!("plugin \"kms\" \"awskms\" {{}}\n{}", aws("eu-west-1", "a"))));
    assert_ne!(first, key(&aws("eu-west-1", "b")));
    assert_ne!(first, key(&aws("eu-west-2", "a")));
    assert_eq!(key(&aws("eu-west-1", "mrk-a")), key(&aws("eu-west-2", "mrk-a")));
}

#[test]
fn a_doubtful_assumption_is_decisive() {
    let sound = aws("us-gov-west-1", "a");
    assert_eq!(prepared(&[&sound, &sound]).unwrap().1, "");
    for (nodes, expected) in [
        (&[&*aws("eu-west1", "a")][..], "AWS has none like it"),
        (&[&aws("eu-west-1", "arn:aws:kms:eu-west-2:1:key/a")], "do not identify"),
        (&["seal \"azurekeyvault\" { key_name = \"a\" }"], "do not identify"),
        (&[&sound, &sound.replace('}', "endpoint = \"kms\" }")], "access to its KMS differs"),
        (&["retry_join { auto_join = \"provider=asw\" }"], "known provider"),
    ] {
        let listed = prepared(nodes).unwrap().1;
        assert!(listed.contains(expected), "{expected}: {listed}");
    }
    let assumptions = Assumptions::default();
    assumptions.check_port("Consul", &Address::parse("http://consul:8501").unwrap());
    assert!(assumptions.account.decisive_text().contains("Port 8501"));
}

#[test]
fn what_needs_a_person_or_aws_is_not_tried() {
    let reason = prepared(&[&aws("eu-west-1", "a"), &aws("eu-west-1", "alias/a")]).err().unwrap();
    assert!(reason.to_string().contains("only AWS knows"));
    let host = NodeHost {
        next_config: vec![file("seal \"transit\" { disabled = \"true\" }")],
        ..Default::default()
    };
    assert!(refuse_migration(&[host]).unwrap_err().to_string().contains("cannot be tried"));
}

#[test]
fn discovery_keeps_its_port() {
    let (edited, listed) =
        prepared(&["retry_join { auto_join = \"provider=gce\"\n auto_join_port = 8201 }"]).unwrap();
    assert_eq!(edited.texts("leader_api_addr"), ["https://10.0.0.1:8201"]);
    assert!(edited.texts("auto_join").is_empty() && listed.is_empty());
}

#[test]
fn both_forms_of_a_connection_url_are_read() {
    let read = |text| storage::connection_parameters(text).unwrap();
    assert_eq!(
        read("postgres://a%40b@db:6432/v?sslmode=require"),
        read("user=a@b host=db port=6432 dbname='v' sslmode=require")
    );
}
