//! Changes between two versions that a copy cannot show, because they concern configuration files, clients or
//! what is around the cluster.

use super::redact::Names;
use serde_json::Value;
use vaultquake_model::rehearsal::{CopyFinding, CopyServer, PlanStep};
use vaultquake_model::{Inventory, Product, ResourceKind, Verdict, Version};

/// Whether the upgrade crosses this version of the product.
fn crosses(from: &CopyServer, to: &CopyServer, product: Product, version: [u64; 3]) -> bool {
    let numbers = |text| Version::parse(text).map_or([0; 3], |version| version.numbers);
    let was_before = from.product != product.title() || numbers(&from.version) < version;
    to.product == product.title() && was_before && numbers(&to.version) >= version
}

const NEEDS_TOKEN: &str =
    "`generate-root` and `rekey` now need a token, unless the configuration allows them without one.";

/// What keeps them open, if the upgrade closes them.
fn emergency_option(from: &CopyServer, to: &CopyServer) -> Option<&'static str> {
    if crosses(from, to, Product::Vault, [2, 0, 0]) {
        return Some("`enable_unauthenticated_access = [\"generate-root\", \"rekey\"]` at the top level");
    }
    if !crosses(from, to, Product::OpenBao, [2, 5, 3]) {
        return None;
    }
    Some(
        "the listener's `disable_unauthed_rekey_endpoints` and `disable_unauthed_generate_root_endpoints` to false",
    )
}

pub(crate) fn emergency_step(from: &CopyServer, to: &CopyServer) -> Option<PlanStep> {
    Some(PlanStep {
        title: "Keep a way in for an emergency".into(),
        text: format!(
            "{NEEDS_TOKEN} Whoever has lost every token must first set {}, and restart the nodes. This step did not run.",
            emergency_option(from, to)?
        ),
        check: "your emergency procedure says so, or your files have that option".into(),
        otherwise: "Write it down now, because key shares alone will no longer make a root token.".into(),
        ..PlanStep::default()
    })
}

pub(super) fn findings(from: &CopyServer, to: &CopyServer) -> Vec<CopyFinding> {
    let mut found = Vec::new();
    let mut note = |what: &str, advice: &str| {
        found.push(CopyFinding { verdict: Verdict::Pass, what: what.to_owned(), advice: advice.to_owned() });
    };
    if from.product == Product::Vault.title() && to.product == Product::OpenBao.title() {
        note(
            "New tokens look different: `s.…` instead of `hvs.…`. Old tokens stay valid.",
            "Change programs and log filters that recognise tokens by their beginning.",
        );
        note(
            "On Kubernetes the pods get other labels: `openbao-active` instead of `vault-active`.",
            "Give the new pods Vault's label through `server.extraLabels`, or the service `vault-active` loses all \
             its pods. Do not patch the service, because `helm upgrade` undoes that.",
        );
    }
    if crosses(from, to, Product::Vault, [1, 20, 0]) {
        note(
            "Since Vault 1.20 a node with integrated storage does not start unless `disable_mlock` is set.",
            "Add `disable_mlock = true` to the configuration of every node.",
        );
    }
    if crosses(from, to, Product::Vault, [1, 20, 3]) {
        note(
            "Since Vault 1.20.3 JSON bodies are limited. A text of more than 1 MB is refused.",
            "If clients send larger values, test them first.",
        );
    }
    if let Some(option) = emergency_option(from, to) {
        note(NEEDS_TOKEN, &format!("Change your emergency procedures, or set {option} before you need it."));
    }
    if crosses(from, to, Product::OpenBao, [2, 7, 0]) {
        note(
            "Since OpenBao 2.7 the seals of the clouds and PKCS#11 are plugins.",
            "If your nodes unseal themselves, install the KMS plugin before the upgrade, or they stay \
             sealed.",
        );
    }
    found
}

/// The copy had another seal, so it cannot show that the new version lacks this one. Returns the finding with
/// its name.
pub(super) fn seal_becomes_plugin(
    seal: &str,
    from: &CopyServer,
    to: &CopyServer,
) -> Option<(String, CopyFinding)> {
    let is_built_in = ["transit", "static", "kmip"].contains(&seal);
    let finding = CopyFinding {
        verdict: Verdict::Inconclusive,
        what: format!(
            "{} {} has the seal `{seal}` only as a plugin, and its nodes do not start without it.",
            to.product, to.version
        ),
        advice: "Install the plugin, and try it on one standby. Then accept this difference.".to_owned(),
    };
    if !is_built_in && crosses(from, to, Product::OpenBao, [2, 7, 0]) {
        Some((format!("seal {seal}"), finding))
    } else {
        None
    }
}

/// A copy does not show whether the JWTs of real clients have an audience.
pub(super) fn roles_without_audience(
    from: &CopyServer,
    to: &CopyServer,
    old: Option<&Inventory>,
    names: &Names,
) -> Option<String> {
    if !crosses(from, to, Product::Vault, [1, 17, 0]) {
        return None;
    }
    let old = old?;
    let without = old.of_kind(ResourceKind::Role).filter(|role| {
        let audiences = role.settings.get("bound_audiences");
        role.settings.get("role_type").and_then(Value::as_str) == Some("jwt")
            && audiences.and_then(Value::as_array).is_none_or(Vec::is_empty)
    });
    let without: Vec<String> = without.map(|role| names.path(&role.full_path())).collect();
    let what = "Since Vault 1.17 a JWT with an audience is refused by roles without `bound_audiences`";
    if without.is_empty() { None } else { Some(format!("{what}: {}.", without.join(", "))) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server(product: &str, version: &str) -> CopyServer {
        CopyServer { product: product.into(), version: version.into() }
    }

    #[test]
    fn each_product_has_its_own_option_for_generate_root() {
        let advice = |to: CopyServer| {
            let found = findings(&server("Vault", "1.21.4"), &to);
            found.into_iter().find(|finding| finding.what.contains("generate-root")).unwrap().advice
        };
        let option = r#"`enable_unauthenticated_access = ["generate-root", "rekey"]` at the top level"#;
        assert!(advice(server("Vault", "2.0.1")).contains(option));
        assert!(advice(server("OpenBao", "2.7.2")).contains("listener's `disable_unauthed_rekey_endpoints`"));
    }

    #[test]
    fn only_changes_between_the_two_versions_are_reported() {
        let notes = |from: &CopyServer, to: &CopyServer| {
            findings(from, to).into_iter().map(|finding| finding.what).collect::<Vec<_>>().join("\n")
        };
        let vault = notes(&server("Vault", "1.19.17"), &server("Vault", "1.21.1"));
        assert!(vault.contains("disable_mlock") && !vault.contains("Kubernetes"), "{vault}");
        assert_eq!(notes(&server("Vault", "1.21.0"), &server("Vault", "1.21.1")), "");
        assert!(notes(&server("OpenBao", "2.6.1"), &server("OpenBao", "2.7.2")).contains("PKCS#11"));
        assert_eq!(notes(&server("OpenBao", "2.7.0"), &server("OpenBao", "2.7.2")), "");
        assert!(notes(&server("Vault", "1.21.1"), &server("OpenBao", "2.7.2")).contains("openbao-active"));
    }
}
