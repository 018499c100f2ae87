//! The rule `client-repeats`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::NeedsPerson,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "An Agent repeats a request without end.",
    explanation: "A template that issues a certificate, or is denied, can load the cluster without any \
                  fault.",
    example: "{{ with secret \"pki/issue/web\" \"ttl=1s\" }}",
    advice: "Fetch the certificate with `pkiCert`, which keeps one that is valid. Or add the files that \
             write the role and its policies.",
    checks: &[Check::External(&[])],
};
