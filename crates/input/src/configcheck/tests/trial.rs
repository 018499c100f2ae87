//! What a server is started with, and what follows from its response. `tests/e2e` has the real servers.

use super::cases::SOUND;
use crate::configcheck::host::{Host, Outcome, Start};
use crate::configcheck::{Checked, Code, Release, Trial, verify};
use crate::{ConfigText, Hcl};
use std::path::Path;
use vaultquake_model::Product;
use vaultquake_model::Verdict;

struct Scripted<F>(F);

impl<F: Fn(&str) -> Outcome> Host for Scripted<F> {
    fn start(&self, start: &Start) -> Outcome {
        let text = &start.files[0].1;
        assert!(Hcl::parse(text).is_ok(), "{text}");
        self.0(text)
    }

    fn has_folder(&self, path: &Path) -> bool {
        path == Path::new(".")
    }

    fn has_file(&self, _: &Path) -> bool {
        false
    }
}

fn verified(text: &str, host: Option<&dyn Host>) -> (Checked, Trial) {
    let file = ConfigText { path: "a.hcl".into(), text: text.to_owned(), has_byte_order_mark: false };
    verify(&[file], &Release::newest(Product::Vault), host).unwrap()
}

fn unverified(checked: &Checked) -> String {
    checked.unverified.iter().map(|it| it.name.trim_matches('`')).collect::<Vec<_>>().join(" ")
}

fn refuses_if(is_bad: impl Fn(&str) -> bool) -> impl Host {
    let message = "error loading /trial/0.hcl: unknown word hunter2 in \"other\"";
    Scripted(move |text: &str| {
        if is_bad(text) {
            Outcome::Refused { has_started: false, message: message.to_owned() }
        } else {
            Outcome::Accepted
        }
    })
}

#[test]
fn only_a_server_verifies_every_value() {
    let text = SOUND.replace("#top", "cluster_cipher_suites = \"tls13\"");
    let (checked, trial) = verified(&text, None);
    assert_eq!((trial, &*unverified(&checked)), (Trial::NoServer, "cluster_cipher_suites path"));
    assert_eq!(checked.values.verdict(), Verdict::Inconclusive);
    let (checked, trial) = verified(&text, Some(&refuses_if(|_| false)));
    assert_eq!((trial, checked.values.verdict()), (Trial::Accepted, Verdict::Pass));
}

#[test]
fn nothing_outside_is_tried_and_lines_stay() {
    let hcl = r#"api_addr = "${ADDR}"
        seal "transit" { address = "https://kms.outside" }
        storage "consul" { address = "consul.outside:8500" }
        listener "tcp" { address = "node.outside:8200", tls_key_file = "/outside.key", tls_cert_file = <<-END
          /outside.pem
          END
        }
        telemetry { statsd_address = "statsd.outside:8125" }"#;
    let json = r#"{ "api_addr": "${ADDR}",
        "seal": { "transit": { "address": "https://kms.outside" } },
        "storage": { "consul": { "address": "consul.outside:8500" } },
        "listener": [{ "tcp": { "address": "node.outside:8200", "tls_key_file": "/outside.key", "tls_cert_file": "/outside.pem" } }],
        "telemetry": { "statsd_address": "statsd.outside:8125" } }"#;
    for text in [hcl, json] {
        let host = Scripted(|tried: &str| {
            let parsed = Hcl::parse(tried).unwrap();
            assert!(
                parsed.all("seal").is_empty() && !parsed.all("storage")[0].all("inmem_ha").is_empty(),
                "{tried}"
            );
            assert!(
                !format!("{:?}", [parsed.all("listener"), parsed.all("telemetry")]).contains("outside"),
                "{tried}"
            );
            assert_eq!(tried.lines().count(), text.lines().count());
            Outcome::Accepted
        });
        let (checked, trial) = verified(text, Some(&host));
        let names = "api_addr seal storage statsd_address tls_key_file tls_cert_file address";
        assert_eq!((trial, &*unverified(&checked)), (Trial::Accepted, names));
    }
}

#[test]
fn a_refusal_gets_the_line_of_its_cause_and_quotes_no_value() {
    let text = SOUND.replace("#listener", "role = \"a,hunter2\"");
    let (checked, trial) = verified(&text, Some(&refuses_if(|text| text.contains("role ="))));
    let [finding] = &checked.findings[..] else { panic!("{checked:?}") };
    assert_eq!(
        (trial, finding.code, finding.location.as_ref().unwrap().1),
        (Trial::Refused, Code::Refused, 15)
    );
    assert!(finding.what.ends_with("the value of `role`: unknown word … in \"…\""), "{}", finding.what);
    assert_eq!((checked.values.harmless, checked.values.harmful), (0, 1));
}

#[test]
fn a_refusal_that_may_be_ours_is_no_finding() {
    let with_placeholder = SOUND.replace("#listener", "role = \"a\", cors_enabled = \"${CORS}\"");
    let hosts: [(&str, &dyn Host); 3] = [
        (SOUND, &refuses_if(|_| true)),
        (SOUND, &Scripted(|_: &str| Outcome::Undecided("no sandbox".to_owned()))),
        (&with_placeholder, &refuses_if(|text| text.contains("role ="))),
    ];
    for (text, host) in hosts {
        let (checked, trial) = verified(text, Some(host));
        assert!(matches!(trial, Trial::Undecided(_)) && checked.findings.is_empty(), "{checked:?}");
        assert_eq!(checked.values.verdict(), Verdict::Inconclusive);
    }
}
