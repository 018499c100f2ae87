//! From files to traffic.

use crate::line_splitter::LINE_MAX;
use crate::testing::{ENCODINGS, WRAPPINGS, at, entry, gzip, refusal, traffic, with_data};
use crate::{
    Cause, DISTINCT_MAX, Identity, IssuedTokens, LineKind, LoggedOutcome, Operation, Request, Traffic,
    UNKNOWN, check, read,
};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};
use std::collections::HashMap;
use std::fs;

fn counts(traffic: &Traffic) -> Vec<(&str, u64)> {
    traffic.requests.iter().map(|request| (request.path.as_str(), request.times)).collect()
}

/// What does not depend on the form of the log.
fn without_lines(traffic: Traffic) -> Traffic {
    Traffic { lines: Default::default(), other_lines: 0, without_response: 0, ..traffic }
}

/// The kinds that occur, with their numbers.
fn kinds(traffic: &Traffic) -> Vec<(LineKind, u64)> {
    LineKind::ALL
        .into_iter()
        .map(|kind| (kind, traffic.lines.count(kind)))
        .filter(|(_, count)| *count > 0)
        .collect()
}

fn only(changes: &[(&str, Value)]) -> Request {
    traffic(entry(changes)).requests.remove(0)
}

fn asked() -> String {
    entry(&[("/type", json!("request"))])
}

#[test]
fn a_request_counts_once_and_keeps_only_what_decides_rights() {
    let changes = [
        ("/request/namespace", json!({"id": "x", "path": "team/"})),
        ("/request/operation", json!("patch")),
        ("/request/wrap_ttl", json!(60)),
        ("/time", json!("2026-01-02T04:00:00+02:00")),
    ];
    let found = traffic([asked(), entry(&changes), asked(), at("b"), at("c"), at("c")].concat());
    let token_policies = vec!["default".into(), "web".into()];
    assert_eq!(
        found.identities,
        [Identity { entity_id: "e1".into(), token_policies, role: "web".into(), is_batch: false }]
    );
    assert_eq!((found.total, counts(&found)), (4, vec![("c", 2), ("kv/a", 1), ("b", 1)]));
    let Request { identity, operation, namespace, wrap_ttl, data, .. } = found.requests[1].clone();
    assert_eq!(
        (identity, operation, &*namespace, wrap_ttl, data),
        (Some(0), Operation::Patch, "team/", 60, Value::Null)
    );
    assert_eq!(
        (found.first.unwrap(), found.last.unwrap()),
        ("2026-01-02T02:00:00Z".into(), "2026-01-02T03:04:05.5Z".into())
    );
}

#[test]
fn a_number_that_a_collector_rewrote_is_read() {
    for ttl in [json!(60.0), json!("60")] {
        assert_eq!(only(&[("/request/wrap_ttl", ttl)]).wrap_ttl, 60);
    }
}

#[test]
fn outcomes() {
    let denied = ("/error", json!("1 error occurred:\n\t* permission denied\n\n"));
    let nobody = ("/auth", json!({"token_type": "default"}));
    let login = ("/request/path", json!("auth/kubernetes/login"));
    let answer = |data| ("/response", json!({"data": data}));
    let cases = [
        (vec![], Some(0), LoggedOutcome::Succeeded),
        (
            vec![denied.clone(), ("/auth/policy_results/allowed", json!(false))],
            Some(0),
            LoggedOutcome::Denied,
        ),
        (vec![denied.clone(), ("/auth/policy_results", Value::Null)], Some(0), LoggedOutcome::Denied),
        (vec![denied.clone(), nobody.clone()], None, LoggedOutcome::Denied),
        (vec![denied.clone()], Some(0), LoggedOutcome::Failed),
        (vec![denied, nobody, login.clone()], None, LoggedOutcome::Failed),
        (vec![login.clone(), ("/auth/policy_results", Value::Null)], Some(0), LoggedOutcome::Succeeded),
        (vec![login, ("/type", json!("request"))], None, LoggedOutcome::Unknown),
        (vec![("/error", json!("unknown role: readonly"))], Some(0), LoggedOutcome::Failed),
        (vec![answer(json!({"error": "hmac-sha256:02"}))], Some(0), LoggedOutcome::Failed),
        (
            vec![answer(json!({"error": "hmac-sha256:02", "warning": "hmac-sha256:03"}))],
            Some(0),
            LoggedOutcome::Succeeded,
        ),
        (vec![answer(json!({"http_status_code": 404}))], Some(0), LoggedOutcome::Succeeded),
        (vec![answer(json!({"http_status_code": 400}))], Some(0), LoggedOutcome::Failed),
    ];
    for (changes, identity, outcome) in cases {
        let request = only(&changes);
        assert_eq!((request.identity, request.outcome), (identity, outcome), "{changes:?}");
    }
}

#[test]
fn requests_count_only_in_a_file_without_responses() {
    let found = traffic([asked(), "text\n".into(), asked()].concat());
    assert_eq!((counts(&found), found.other_lines), (vec![("kv/a", 2)], 1));
    assert_eq!(found.requests[0].outcome, LoggedOutcome::Unknown);
}

#[test]
fn the_test_of_a_device_and_the_attempt_of_a_standby_do_not_count() {
    let test = r#"{"request":{"operation":"update","path":"sys/audit/test"},"type":"request"}"#;
    assert_eq!((traffic(test).total, kinds(&traffic(test))), (0, vec![(LineKind::DeviceTest, 1)]));
    let attempt = entry(&[("/error", json!("1 error occurred:\n\t* cannot write to readonly storage\n\n"))]);
    assert_eq!(without_lines(traffic(attempt)), Traffic { forwarded: 1, ..Traffic::default() });
}

#[test]
fn strings_that_may_be_secrets_are_not_kept() {
    let harmless = json!(["admin", "", "true", "86400", "1h30m0s", "500ms", 7, false, null]);
    let secrets = json!(["hunter2", "123456", "1hx", "s", "hmac-sha256:bb"]);
    let found = traffic(with_data(json!({"a": harmless, "b": secrets, "c": {"d": "hmac-sha256:aa"}})));
    assert_eq!(found.requests[0].data, json!({"a": harmless, "b": vec![UNKNOWN; 5], "c": {"d": "admin"}}));
    assert_eq!((found.hashes, found.hashes_recognised), (2, 1));

    let data = ("/request/data", json!({"version": "hmac-sha256:02", "code": "hmac-sha256:03"}));
    let request = only(&[data, ("/request/request_uri", json!("/v1/kv/a?code=hunter2&version=3"))]);
    assert_eq!(request.data, json!({"version": "3", "code": UNKNOWN}));
}

#[test]
fn tokens_and_accessors_in_paths_are_not_kept() {
    let token = format!("kv/s.{}", "a".repeat(24));
    let found = traffic([at("auth/token/lookup-accessor/x"), at(&token), at("kv/s.example.org")].concat());
    assert_eq!(
        counts(&found),
        [("auth/token/lookup-accessor/redacted", 1), ("kv/redacted", 1), ("kv/s.example.org", 1)]
    );
}

#[test]
fn numbers_and_the_length_of_batches_do_not_make_requests_distinct() {
    let batch =
        |cas, length| with_data(json!({"cas": cas, "batch": vec![json!({"a": "hmac-sha256:02"}); length]}));
    let found = traffic([batch(1, 1000), batch(2, 20), batch(3, 2)].concat());
    assert_eq!(counts(&found), [("kv/a", 2), ("kv/a", 1)]);
    assert_eq!(found.requests[0].data, json!({"cas": 1, "batch": vec![json!({"a": UNKNOWN}); 64]}));
    assert_eq!((found.requests[0].longest_array, found.requests[1].longest_array), (1000, 0));
}

#[test]
fn what_is_over_a_limit_is_counted() {
    let line =
        |n| format!("{{\"type\":\"response\",\"request\":{{\"operation\":\"read\",\"path\":\"{n}\"}}}}\n");
    let large = with_data((0..10_000).map(|key| (key.to_string(), json!(1))).collect());
    let many: String = (0..DISTINCT_MAX + 2).chain([7]).map(line).collect();
    let found = traffic(large + &many);
    assert_eq!(
        (found.requests.len(), found.over_limit, found.total),
        (DISTINCT_MAX, 3, DISTINCT_MAX as u64 + 4)
    );
    assert_eq!(counts(&found)[..2], [("7", 2), ("kv/a", 1)]);
    assert!(found.requests[1].data.is_null(), "a request with too much data is kept without it");
}

#[test]
fn damaged_lines_are_distinguished_from_other_lines() {
    let whole = at("a");
    let other =
        "==> Vault server started!\n{\"@level\":\"info\"}\n{\"request\":\"GET /\"}\n{\"log\":\"text\\n\"}\n";
    let giant = format!("{}\n{}\n", "x".repeat(LINE_MAX + 1), "{\"auth\":".repeat(50_000));
    let log = [
        &whole[30..],
        other,
        &whole,
        &whole[..90],
        &whole,
        &whole[..90],
        &asked(),
        &giant,
        &whole,
        &whole[..90],
    ];
    let found = traffic(log.concat());
    assert_eq!((counts(&found), found.damaged_lines, found.other_lines), (vec![("a", 3)], 6, 4));
}

#[test]
fn messages_that_journalctl_left_out_are_counted_with_their_place() {
    let record = |message: Value| format!("{}\n", json!({"MESSAGE": message, "_PID": "1"}));
    let log = [
        record(asked().into()),
        "\n".into(),
        record(Value::Null),
        record(asked().into()),
        record(at("a").as_bytes().into()),
    ];
    let found = traffic(log.concat());
    assert_eq!(
        kinds(&found),
        [(LineKind::Response, 1), (LineKind::Request, 2), (LineKind::OmittedByJournald, 1)]
    );
    assert_eq!(found.lines.first(LineKind::OmittedByJournald).unwrap().1, 3);
    assert_eq!((found.total, found.damaged_lines, found.without_response), (1, 1, 1));
    assert!(refusal(record(Value::Null)).contains("journalctl --all"));
}

#[test]
fn an_entry_inside_an_object_is_read_and_not_damaged() {
    let entry = at("a");
    for wrapper in
        [r#"{"time":1767607200.0,"event":ENTRY}"#, r#"{"message":"audit","vault":{"audit":ENTRY}}"#]
    {
        let found = traffic(wrapper.replace("ENTRY", entry.trim_end()));
        assert_eq!((found.total, kinds(&found)), (1, vec![(LineKind::Response, 1)]), "{wrapper}");
    }
}

#[test]
fn entries_are_found_in_the_exports_of_log_stores() {
    let entry = |id: &str| {
        let request = json!({ "id": id, "operation": "read", "mount_type": "kv", "path": "kv/a", "data": { "list": [{}, {}] } });
        json!({ "time": "2026-01-05T10:00:00Z", "type": "response", "auth": { "client_token": "hmac-sha256:01" }, "request": request })
    };
    let untimed = |id: &str| {
        let mut entry = entry(id);
        entry.as_object_mut().unwrap().remove("time");
        entry
    };
    let text = |id: &str| entry(id).to_string();
    let both = |record: &dyn Fn(&str) -> Value| json!([record("1"), record("2")]);
    let lines = |line: &dyn Fn(&str) -> String| format!("{}\n{}\n", line("1"), line("2"));
    let elastic = |id: &str| json!({ "@timestamp": "2026-01-05T10:00:00Z", "event": { "original": text(id) }, "hashicorp_vault": { "audit": untimed(id) } });
    let loki =
        json!({ "data": { "result": [{ "values": both(&|id| json!(["1767607200000000000", text(id)])) }] } });
    let google = both(&|id| json!({ "jsonPayload": untimed(id), "timestamp": "2026-01-05T10:00:00Z" }));
    let exports = [
        ("Splunk", lines(&|id| json!({ "preview": false, "result": { "_raw": text(id) } }).to_string())),
        ("Elastic", lines(&|id| elastic(id).to_string())),
        (
            "a search of Elastic",
            format!("{:#}", json!({ "hits": { "hits": both(&|id| json!({ "_source": elastic(id) })) } })),
        ),
        ("CSV", lines(&|id| format!("2026-01-05 10:00:00,\"{}\",stream", text(id).replace('"', "\"\"")))),
        ("logfmt", lines(&|id| format!("level=info msg={} host=a", json!(text(id))))),
        ("CloudWatch", format!("{:#}", json!({ "events": both(&|id| json!({ "message": text(id) })) }))),
        ("Loki", loki.to_string()),
        ("Loki, indented", format!("{loki:#}")),
        ("Google Cloud", format!("{google:#}").replace('\n', "\r\n")),
        ("one long array", google.to_string()),
        ("Fluent Bit", lines(&|id| text(id).replace("\"2026-01-05T10:00:00Z\"", "1767607200.0"))),
        ("jq", lines(&|id| format!("{:#}", entry(id)))),
    ];
    for (name, export) in exports {
        let found = traffic(export.clone());
        let period = found.first.clone();
        assert_eq!(
            (found.total, found.lines.unread(), period.as_deref()),
            (2, 0, Some("2026-01-05T10:00:00Z")),
            "{name}"
        );
        let cut = traffic(&export[..export.rfind("kv/a").unwrap()]);
        assert!(cut.lines.unread() > 0, "{name}, cut off");
    }
}

#[test]
fn an_export_in_an_unknown_format_is_refused_as_that_and_a_cut_one_is_damaged() {
    let entry = at("a").trim_end().to_owned();
    for line in [
        json!({"type": "response", "request.operation": "read", "auth.client_token": "hmac-sha256:01"})
            .to_string(),
        entry.replace("\"type\":\"response\"", "\"type\":\"vault\""),
    ] {
        let message = refusal(format!("header\n{line}\n{line}\n"));
        assert!(message.contains("2 lines with an audit entry in an export format"), "{line}: {message}");
        assert!(message.contains("from line 2 on") && !message.contains("kv/a"), "{message}");
        let found = traffic(format!("{entry}\n{line}\n{}\n", &line[..line.len() - 20]));
        assert_eq!((found.lines.count(LineKind::UnknownFormat), found.total), (1, 1), "{line}");
        assert_eq!(found.lines.count(LineKind::Damaged), 1, "{line}");
    }
}

#[test]
fn the_ttl_of_new_tokens_is_kept() {
    let made = |path: &str, auth: Value| {
        entry(&[("/request/path", json!(path)), ("/response", json!({"auth": auth}))])
    };
    let login = entry(&[
        ("/request/path", json!("auth/kubernetes/login")),
        ("/auth", json!({"token_policies": ["a"], "token_ttl": 2_764_800})),
    ]);
    let log = [
        made("auth/token/create", json!({"token_ttl": 60, "token_type": "batch"})),
        made("auth/token/renew-self", json!({"token_ttl": 5})),
        login.repeat(2),
    ];
    let expected = [
        IssuedTokens { request: 0, ttl_s: 2_764_800, is_batch: false, times: 2 },
        IssuedTokens { request: 1, ttl_s: 60, is_batch: true, times: 1 },
    ];
    assert_eq!(traffic(log.concat()).issued_tokens, expected);
}

#[test]
fn a_cut_compressed_file_counts_up_to_the_cut() {
    let log: String = (0..2000).map(|n| at(&n.to_string())).collect();
    for packed in [gzip(log.as_bytes()), zstd::encode_all(log.as_bytes(), 1).unwrap()] {
        let found = traffic(&packed[..packed.len() / 2]);
        assert!((500..1500).contains(&found.total) && found.damaged_files.len() == 1, "{}", found.total);
        assert!(refusal(&packed[..12]).contains("cut or corrupt"));
    }
}

#[test]
fn every_wrapping_joins_a_long_entry() {
    let log = at(&"é".repeat(20_000));
    for (index, wrap) in WRAPPINGS.iter().enumerate() {
        let wrapped = wrap(log.trim_end()).repeat(2);
        let found = traffic(&wrapped);
        let lines = wrapped.lines().filter(|line| !line.is_empty()).count() as u64;
        assert_eq!(
            (found.lines.total(), found.lines.count(LineKind::Response)),
            (lines, 2),
            "wrapping {index}"
        );
        assert!(without_lines(found) == without_lines(traffic(log.repeat(2))), "wrapping {index}");
    }
}

#[test]
fn refusals_name_a_way_out_and_do_not_quote_the_log() {
    let cases = [
        (b"\xfd7zXZ\0".to_vec(), "xz -dc"),
        (b"BZh9".to_vec(), "bzip2 -dc"),
        (b"PK\x03\x04".to_vec(), "unzip"),
        (gzip(&[&[b'a'; 257][..], b"ustar"].concat()), "tar -xf"),
        (b"<json:object name=\"auth\">".to_vec(), "format=json"),
        (b"hunter2".to_vec(), "audit list"),
    ];
    for (log, way_out) in cases {
        let message = refusal(log);
        assert!(message.contains(way_out) && !message.contains("hunter2"), "{message}");
    }
    assert_eq!(refusal(""), "");
}

#[test]
fn folders_are_expanded_and_files_count_once() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name| folder.path().join(name);
    fs::create_dir(path("old")).unwrap();
    assert!(matches!(check(&[path("old")]).unwrap_err().cause, Cause::EmptyFolder));
    assert!(matches!(check(&[path("missing")]).unwrap_err().cause, Cause::Unreadable(_)));
    fs::write(path("notes"), "text").unwrap();
    fs::write(path("old/audit"), asked().repeat(8000)).unwrap();
    std::os::unix::fs::symlink(path("old/audit"), path("same")).unwrap();
    let files = check(&[folder.path().to_owned(), path("notes")]).unwrap();
    assert_eq!(files, [path("notes"), path("old/audit")]);

    let mut steps = Vec::new();
    read(&files, &HashMap::new(), &mut |done, total| steps.push((done, total))).unwrap();
    let total = 4 + 8000 * asked().len() as u64;
    assert!(steps.len() > 2 && steps.is_sorted() && steps.ends_with(&[(total, total)]), "{steps:?}");

    let _socket = std::os::unix::net::UnixListener::bind(path("socket")).unwrap();
    assert!(matches!(check(&[path("socket")]).unwrap_err().cause, Cause::NotRegular));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

    #[test]
    fn no_bytes_cause_a_panic(wrap in 0..WRAPPINGS.len(), encode in 0..ENCODINGS.len(), noise: Vec<(usize, u8)>, raw: Vec<u8>) {
        let mut log = ENCODINGS[encode](&WRAPPINGS[wrap](at("é").trim_end()).repeat(3));
        let length = log.len();
        noise.iter().take(6).for_each(|(at, byte)| log[at % length] = *byte);
        for log in [log, raw] {
            refusal(&log);
            traffic(&log);
        }
    }

    #[test]
    fn the_form_of_a_log_and_cut_entries_do_not_change_its_requests(
        lines in prop::collection::vec(("[a{}é😀\\\\ ]{1,3}", prop::option::of(20..200_usize)), 1..8),
        wrap in 0..WRAPPINGS.len(),
        encode in 0..ENCODINGS.len(),
    ) {
        let mut plain = String::new();
        let mut kept = String::new();
        for (path, cut) in &lines {
            plain += &at(path);
            let cut = &at("cut")[..cut.unwrap_or(0)];
            kept += &WRAPPINGS[wrap](asked().trim_end());
            kept += &WRAPPINGS[wrap](&format!("{cut}{}", at(path).trim_end()));
        }
        let damaged_lines = lines.iter().filter(|(_, cut)| cut.is_some()).count() as u64;
        prop_assert_eq!(without_lines(traffic(ENCODINGS[encode](&kept))), Traffic { damaged_lines, ..without_lines(traffic(plain)) });
    }
}
