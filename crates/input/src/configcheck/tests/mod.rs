//! Every rule on edits of a sound configuration.

mod cases;
mod trial;

use crate::ConfigText;
use crate::configcheck::{Checked, Code, Release, check_texts};
use cases::{SOUND, cases};
use vaultquake_model::Product;

fn try_check(release: &str, texts: &[&str]) -> Result<Checked, &'static str> {
    let (product, version) = release.split_once('@').unwrap();
    let release = Release::new(Product::from_name(product).unwrap(), version).unwrap();
    let file = |(text, name): (&&str, char)| ConfigText {
        path: format!("{name}.hcl").into(),
        text: (*text).to_owned(),
        has_byte_order_mark: false,
    };
    check_texts(&texts.iter().zip('a'..).map(file).collect::<Vec<_>>(), &release)
}

fn with(release: &str, old: &str, new: &str) -> Checked {
    try_check(release, &[&SOUND.replacen(old, new, 1)]).unwrap()
}

fn names(checked: &Checked) -> String {
    let names = checked.findings.iter().map(|it| format!("{} {}", it.severity.name(), it.code.name()));
    names.collect::<Vec<_>>().join(", ")
}

#[test]
fn each_case_has_its_findings_and_no_others() {
    let mut wrong = Vec::new();
    for release in ["vault@1.19.0", "vault@1.21.4", "vault@2.0.1", "openbao@2.6.2", "openbao@2.7.2"] {
        for case in cases(release) {
            let found = names(&try_check(release, &[&case.text]).unwrap());
            if found != case.findings {
                wrong.push(format!("{release} has `{found}` for {}", case.line));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn the_advised_retry_join_has_the_scheme_of_the_listener() {
    for (tls, address) in [("tls_disable = true", "http://HOST"), ("tls_cert_file = \"a\"", "https://HOST")] {
        let text = format!("storage \"raft\" {{ path = \"/a\" }}\nlistener \"tcp\" {{ {tls} }}");
        let findings = try_check("vault@2.0.1", &[&text]).unwrap().findings;
        let finding = findings.into_iter().find(|finding| finding.code == Code::NoRetryJoin).unwrap();
        assert!(finding.fix.advice.unwrap().contains(address), "{tls}");
    }
}

#[test]
fn codes_never_change() {
    let names: Vec<_> = Code::CONFIGURATION.iter().map(|code| code.name()).collect();
    let released = "syntax byte-order-mark set-twice overridden misplaced unknown-option unsupported-option \
                    unsupported-type bad-value missing mlock-unset conflict bad-address no-retry-join \
                    slow-failover no-high-availability single-audit-device audit-can-block";
    assert!(names.join(" ").starts_with(released), "{names:?}");
}

#[test]
fn the_fix_names_the_option_or_the_place_that_was_meant() {
    for (old, new, line, fix) in [
        ("#top", "api_address = \"\"", 4, "did you mean `api_addr`?"),
        ("#listener", "disable_tls = true", 15, "did you mean `tls_disable`?"),
        ("#listener", "cluster_addr = \"\"", 15, "did you mean `cluster_address`?"),
        ("#top", "performance_multiplier = 1", 4, "move it: it belongs in `storage \"raft\"`"),
        ("#top", "colour = 1", 4, "remove it"),
    ] {
        let found = with("vault@1.21.4", old, new).findings;
        let found = found.into_iter().map(|it| (it.location.unwrap().1, it.fix.to_string()));
        assert_eq!(found.collect::<Vec<_>>(), [(line, fix.to_owned())]);
    }
}

#[test]
fn what_the_file_cannot_show_is_unknown_and_no_finding() {
    for (release, old, new, unknown) in [
        ("vault@1.21.4", "api_addr", "#", "VAULT_API_ADDR"),
        ("openbao@2.7.2", "cluster_addr", "#", "BAO_CLUSTER_ADDR"),
        ("vault@1.21.4", "#top", "ui = \"${UI}\"", "placeholders, first in a.hcl:4"),
        ("vault@1.21.4", "#top", "seal \"awskms\" { }", "the options of the seal `awskms`"),
        ("vault@1.21.4+ent", "#top", "replication { }", "has `replication`"),
        ("vault@1.21.4+ent", "#top", "seal \"pkcs11\" { }", "this type of `seal`"),
        ("openbao@3.0.0", "#top", "colour = 1", "has `colour`"),
        ("vault@1.20.1", "#top", "", "differs from 1.19.0, 1.21.4, 2.0.1"),
    ] {
        let checked = with(release, old, new);
        assert!(checked.findings.is_empty() && checked.unknown.join("\n").contains(unknown), "{checked:?}");
    }
}

#[test]
fn an_option_is_judged_by_the_release_that_added_or_removed_it() {
    let interval = ("#listener", "tls_reload_interval = \"1m\"");
    let slash = ("#top", "deny_slash_in_templated_paths = true");
    for (release, (old, new), expected) in [
        ("vault@2.2.3", interval, ""),
        ("vault@2.1.2", interval, "which is an option of Vault 2.2.3"),
        // A patch release that is newer than our tables may have a backport.
        ("vault@2.1.9", interval, ""),
        ("vault@2.0.4", slash, ""),
        ("vault@2.0.3", slash, "which is an option of Vault 2.2.3"),
        ("vault@2.2.0", ("#top", "disable_goroutine_trace_dump = true\nui_settings { }"), ""),
        ("vault@2.2.0", ("#top", "cloud { }"), "which is an option of earlier releases"),
        ("openbao@2.6.6", ("#listener", "tls_auto_reload = true"), "which is an option of OpenBao 2.7.4"),
    ] {
        let found: String = with(release, old, new).findings.into_iter().map(|it| it.what).collect();
        assert!(found.ends_with(expected) && found.is_empty() == expected.is_empty(), "{release}: {found}");
    }
    let text = SOUND.replacen(interval.0, interval.1, 1);
    let file = ConfigText { path: "a.hcl".into(), text, has_byte_order_mark: false };
    assert_eq!(
        names(&check_texts(&[file], &Release::newest(Product::Vault)).unwrap()),
        "",
        "no version is named"
    );
}

#[test]
fn what_a_newer_release_seems_to_lack_is_a_question() {
    for (old, new) in [
        ("#top", "api_address = \"\""),
        ("#top", "performance_multiplier = 1"),
        ("#top", "seal \"awskms\" { }"),
        ("#top", "log_format = \"logfmt\""),
    ] {
        let [known, newer] =
            ["openbao@2.7.4", "openbao@2.7.5"].map(|it| with(it, old, new).findings.remove(0));
        assert!(known.guesses.is_empty() && !known.fix.to_string().contains("look it up"), "{known:?}");
        assert!(newer.guesses.len() == 1 && newer.fix.to_string().starts_with("look it up"), "{newer:?}");
    }
}

#[test]
fn a_certificate_is_reloaded_only_by_an_option_that_the_release_may_have() {
    use Product::{OpenBao, Vault};
    for (product, version, key, value, expected) in [
        (Vault, "2.2.3", "tls_reload_interval", "1m", true),
        (Vault, "2.2.3", "tls_reload_interval", "0", false),
        (Vault, "2.0.1", "tls_reload_interval", "1m", false),
        (Vault, "2.2.3", "tls_auto_reload", "true", false),
        (OpenBao, "2.7.4", "tls_auto_reload", "true", true),
        (OpenBao, "2.7.4", "tls_auto_reload", "false", false),
        (Vault, "2.2.3", "tls_watch_files", "true", false),
        (Vault, "3.0.0", "tls_watch_files", "true", true),
        (Vault, "3.0.0", "tls_key_file", "a.pem", false),
    ] {
        let release = Release::new(product, version).unwrap();
        let value = crate::Hcl::Scalar(value.into());
        assert_eq!(
            crate::configcheck::options::may_reload_certificate(key, &value, &release),
            expected,
            "{release} {key}"
        );
    }
}

#[test]
fn several_files_are_one_configuration() {
    let (first, second) = SOUND.split_at(SOUND.find("listener \"").unwrap());
    let check = |texts: &[&str]| try_check("vault@1.21.4", texts).unwrap();
    assert_eq!(names(&check(&[first, second])), "");
    assert_eq!(names(&check(&[first])), "warning missing");
    assert_eq!(names(&check(&[SOUND, "disable_mlock = false"])), "note overridden");
    assert_eq!(names(&check(&[SOUND, second])), "error conflict");
}

#[test]
fn other_files_are_named() {
    let refusal = |text: &str| try_check("vault@1.21.4", &[text]).unwrap_err();
    assert!(refusal(&SOUND.replace("#raft", &"a = 1\n".repeat(2_000))).contains("at most 2,000 keys"));
    assert!(refusal("test \"a\" \"b\" { }").contains("vault-benchmark"));
    assert!(refusal("path \"a\" { capabilities = [] }").contains("a policy"));
    assert!(refusal("vault { address = \"a\" }\nlistener \"tcp\" { }").contains("an Agent"));
}

#[test]
fn no_value_is_quoted() {
    const SECRET: &str = "hvs.madeUpMadeUpMadeUpMadeUp";
    let as_values =
        crate::configcheck::options::all().map(|known| format!("{} = \"{SECRET}\"\n", known.name));
    let all = as_values.chain([format!("{SECRET} = 1\nseal \"{SECRET}\" {{ }}\n")]).collect::<String>();
    for marker in ["#top", "#raft", "#listener"] {
        let checked = with("vault@1.21.4", marker, &all);
        assert!(checked.findings.len() > 100 && !format!("{checked:?}").contains("madeUp"), "{checked:?}");
    }
}
