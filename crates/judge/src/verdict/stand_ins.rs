//! Where the nodes differ so much from the user's configuration that a pass would not be true of the user's
//! cluster.

use vaultquake_model::{Placement, RunInfo, Server};

const BUILT_INTO_OPENBAO: [&str; 3] = ["kmip", "static", "transit"];

/// Why the run cannot pass; empty without a configuration of the user.
pub fn uncertainties_of(info: &RunInfo) -> Vec<String> {
    let Some(config) = &info.scenario.deployment.config else { return Vec::new() };
    let storage = config.untested_storage.as_ref().map(|storage| {
        format!(
            "your configuration has {storage}, which was not tested; to judge the rest of it, add a last \
             --config file with `storage \"raft\" {{}}`"
        )
    });
    let loses_seals = |to: &&Server| !info.server.lacks_cloud_seals() && to.lacks_cloud_seals();
    let seal =
        config.seal.as_deref().filter(|kind| !BUILT_INTO_OPENBAO.contains(kind) && !config.has_seal_plugin);
    let seal = seal.zip(info.upgraded_to.as_ref().filter(loses_seals)).map(|(kind, to)| {
        format!(
            "a stand-in replaced your seal \"{kind}\", for which OpenBao {} needs a plugin that your \
             configuration does not declare",
            to.version
        )
    });
    storage.into_iter().chain(seal).chain(failed_file(info)).collect()
}

/// Rewriting a file repairs its mistakes.
fn failed_file(info: &RunInfo) -> Option<String> {
    let deployment = &info.scenario.deployment;
    let Placement::Rewritten(reason) = &deployment.hosts.placement else { return None };
    if !deployment.twin.as_ref()?.has_failed_file {
        return None;
    }
    Some(format!(
        "only rewritten files ran, because {}. If yours work in production, state `rewrite: true` in vaultquake.yaml",
        reason.trim_end_matches('.')
    ))
}

#[cfg(test)]
mod tests {
    use crate::verdict::judge;
    use vaultquake_model::testing::steady_run;
    use vaultquake_model::{Placement, Server, ServerConfig, TwinSettings, Verdict};

    fn verdict(config: ServerConfig, from: &str, to: &str) -> (Verdict, String) {
        let openbao = |version: &str| Server { product: "openbao".into(), version: version.into() };
        let mut run = steady_run().build();
        run.info.server = openbao(from);
        run.info.upgraded_to = Some(openbao(to));
        run.info.scenario.deployment.config = Some(config);
        let result = judge(&run);
        (result.verdict, result.reasons.join("; "))
    }

    #[test]
    fn a_twin_whose_own_files_failed_does_not_pass_with_rewritten_ones() {
        for (has_failed_file, verdict) in [(true, Verdict::Inconclusive), (false, Verdict::Pass)] {
            let mut run = steady_run().build();
            let deployment = &mut run.info.scenario.deployment;
            deployment.config = Some(ServerConfig::default());
            deployment.hosts.placement = Placement::Rewritten("HAProxy finds no node".into());
            deployment.twin = Some(TwinSettings { has_failed_file, ..TwinSettings::default() });
            let result = judge(&run);
            assert_eq!(
                (result.verdict, result.reasons.concat().contains("finds no node")),
                (verdict, has_failed_file)
            );
        }
    }

    #[test]
    fn a_run_on_another_storage_than_the_users_does_not_pass() {
        assert_eq!(verdict(ServerConfig::default(), "2.7.1", "2.7.2").0, Verdict::Pass);
        let file =
            ServerConfig { untested_storage: Some("storage \"file\"".into()), ..ServerConfig::default() };
        let (verdict, reason) = verdict(file, "2.7.1", "2.7.2");
        assert!(verdict == Verdict::Inconclusive && reason.contains("storage \"file\""), "{reason}");
    }

    #[test]
    fn an_upgrade_to_a_version_without_the_users_seal_does_not_pass() {
        let with = |kind: &str| ServerConfig { seal: Some(kind.into()), ..ServerConfig::default() };
        for to in ["2.7.0", "2.10.1", "3.0.0"] {
            let (verdict, reason) = verdict(with("awskms"), "2.6.2", to);
            assert!(verdict == Verdict::Inconclusive && reason.contains("needs a plugin"), "{reason}");
        }
        assert_eq!(verdict(with("awskms"), "2.6.1", "2.6.2").0, Verdict::Pass);
        assert_eq!(verdict(with("transit"), "2.6.2", "2.7.2").0, Verdict::Pass);
        let declared = ServerConfig { has_seal_plugin: true, ..with("awskms") };
        assert_eq!(verdict(declared, "2.6.2", "2.7.2").0, Verdict::Pass);
    }
}
