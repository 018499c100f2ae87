//! Every rule of the registry with its fixture, and with edits that must change no certain finding.

use super::fixtures::{FOLDER, Files, Fixture};
use crate::intake::{Code, Finding, Harm, SourceLocation};
use crate::rules::{Check, rule};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use regex_lite::Regex;
use std::collections::{BTreeMap, BTreeSet};

/// Words that readers look for.
const REMARKS: [&str; 6] = [
    "We do not use NFS at /srv, nor velero.",
    "TODO: vault token renew, pki/tidy and raft remove-peer",
    "No heartbeat or ping watches the snapshot save; alert on the backup",
    "See vault.service.d, renewal-hooks and Pin-Priority",
    "Seals the dumps: prevent_destroy = true, force_destroy = true",
    "cluster_addr = https://vault.example.com:8201, chmod +x *",
];
const NAMES: [&str; 4] = ["main", "backups", "seal", "nfs"];
/// Each text, and a default that can follow it.
const DEFAULTS: [(&str, &str); 7] = [
    ("seal \"awskms\" {", " disabled = \"false\","),
    ("seal \"transit\" {", " disabled = false, disable_renewal = false,"),
    ("/privkey.pem\"", "\ntls_disable = false"),
    ("[Service]", "\nType=simple\nRemainAfterExit=no"),
    ("schedule: '0 * * * *'", "\n  suspend: false"),
    ("\"aws_kms_key\" \"unseal\" {", "\ndeletion_window_in_days = 30"),
    ("  rule {", "\nstatus = \"Enabled\""),
];
const UNRELATED: [(&str, &str); 5] = [
    ("database.tf", "resource \"aws_backup_plan\" \"shop\" { name = \"shop\" }\n"),
    ("Makefile", "all:\n\tgo mod tidy\n"),
    ("shop/build.sh", "#!/bin/sh\nping -c1 shop && make post_install_hook\n"),
    (
        "shop.tf",
        "resource \"aws_s3_bucket\" \"dumps\" {\n  bucket = \"heap-dumps\"\n  force_destroy = true\n}\n",
    ),
    ("invoices.tf", "resource \"aws_kms_key\" \"invoices\" { description = \"Seals invoices\" }\n"),
];

fn codes_with_a_check() -> Vec<Code> {
    let has_check = |code: &Code| rule(*code).checks.iter().any(|check| !matches!(check, Check::External(_)));
    Code::ALL.iter().copied().filter(has_check).collect()
}

fn fixture(code: Code) -> Fixture {
    let path = format!("{FOLDER}/{}.yaml", code.name());
    serde_saphyr::from_str(&std::fs::read_to_string(&path).expect(&path)).expect(&path)
}

fn shown(finding: &Finding) -> String {
    let short = |SourceLocation { file, line }| {
        SourceLocation { file: if line == 0 { file } else { file.file_name().unwrap().into() }, line }
            .to_string()
    };
    let locations = finding.locations().into_iter().map(short).collect::<Vec<_>>().join(", ");
    let guesses: String = finding.guesses.iter().map(|guess| format!("only if: {guess}\n")).collect();
    format!("{:?} at {locations}\n{}\n{guesses}advice: {}\n", finding.harm, finding.what, finding.fix)
}

#[test]
fn each_rule_is_silent_on_its_base_and_reports_its_fixture() {
    let mut of_bases = BTreeMap::new();
    let mut wrong = Vec::new();
    for code in codes_with_a_check() {
        let Fixture { base, replace, with } = fixture(code);
        let files = Files::of(&base);
        let of_rule = |all: &[Finding]| {
            all.iter().filter(|finding| finding.code == code).map(shown).collect::<String>()
        };
        let before = of_rule(of_bases.entry(base).or_insert_with(|| files.read().findings));
        let after = of_rule(&files.edited(&replace, &with).read().findings);
        if !before.is_empty() || after.is_empty() {
            wrong.push(format!("{}: the base gives {before:?}, and the edit {after:?}", code.name()));
            continue;
        }
        insta::with_settings!({ snapshot_path => FOLDER, prepend_module_to_snapshot => false, omit_expression => true }, {
            insta::assert_snapshot!(code.name(), after);
        });
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

fn certain(files: &Files) -> BTreeSet<(Code, Harm)> {
    files
        .read()
        .findings
        .iter()
        .filter(|finding| finding.guesses.is_empty())
        .map(|finding| (finding.code, finding.harm))
        .collect()
}

fn harmlessly_edited(mut files: Files, comments: &[(&str, Index)], name: &str) -> Files {
    let resource = Regex::new(r#"\b((?:aws|google)_\w+(?:\.|" "))\w+"#).unwrap();
    for text in files.0.values_mut() {
        let explicit = DEFAULTS
            .iter()
            .fold(text.clone(), |text, (old, default)| text.replace(old, &format!("{old}{default}")));
        let mut lines: Vec<_> =
            resource.replace_all(&explicit, format!("${{1}}{name}")).lines().map(str::to_owned).collect();
        for (remark, index) in comments {
            let index = index.index(lines.len());
            lines.insert(index + usize::from(lines[index].starts_with("#!")), format!("# {remark}"));
        }
        *text = lines.join("\n") + "\n";
    }
    UNRELATED
        .iter()
        .fold(files.with("notes.txt", &REMARKS.join("\n")), |files, (name, text)| files.with(name, text))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, max_shrink_iters: 20, failure_persistence: None, ..Default::default() })]
    #[test]
    fn comments_names_defaults_and_unrelated_files_change_no_certain_finding(
        code in select(codes_with_a_check()),
        comments in prop::collection::vec((select(&REMARKS[..]), any::<Index>()), 1..12),
        name in select(&NAMES[..]),
    ) {
        let Fixture { base, replace, with } = fixture(code);
        let files = Files::of(&base).edited(&replace, &with);
        prop_assert_eq!(certain(&files), certain(&harmlessly_edited(files, &comments, name)));
    }
}
