//! What a server needs in order to start, and what must not be combined.

use crate::configcheck::checked::{Checked, Code, Uncertainty};
use crate::configcheck::options::Section;
use crate::configcheck::stanza::Config;
use vaultquake_model::Product;

const OTHER_FILES: &str = "if the server has more files, check them together";

pub fn storage(config: &Config, checked: &mut Checked) {
    let Some(top) = config.stanzas.first() else { return };
    let Some(storage) = config.last("storage") else {
        if config.surroundings.has_other_files {
            return;
        }
        let what = "there is no `storage`, so the server does not start";
        return checked.error(Code::Missing, top.at, what, format!("add one; {OTHER_FILES}"));
    };
    let ha_storage = config.last("ha_storage");
    if let (Section::Raft, Some(ha_storage)) = (storage.section, ha_storage) {
        let what = "`ha_storage` is set beside Raft storage, so the server does not start";
        checked.error(Code::Conflict, ha_storage.at, what, "remove `ha_storage`; Raft elects its own leader");
    }
    let mut from_environment = Vec::new();
    if let Some(raft) = config.raft() {
        let clustering = config.get("disable_clustering").or(raft.get("disable_clustering"));
        if let Some(setting) = clustering.filter(|setting| setting.flag() == Some(true)) {
            let what = "Raft needs clustering, so the server does not start";
            checked.error(Code::Conflict, setting.at, what, "remove `disable_clustering`");
        }
        let api_addr = config.get("api_addr").or(raft.get("redirect_addr")).or(raft.get("advertise_addr"));
        from_environment.extend([
            (api_addr, "api_addr", "API_ADDR"),
            (config.get("cluster_addr"), "cluster_addr", "CLUSTER_ADDR"),
            (raft.get("path"), "path", "RAFT_PATH"),
        ]);
        let seconds =
            |key, default| raft.get(key).map_or(Some(default), |it| it.value.seconds()).filter(|s| *s > 0.0);
        let intervals =
            (seconds("autopilot_reconcile_interval", 10.0), seconds("autopilot_update_interval", 2.0));
        if matches!(intervals, (Some(reconcile_s), Some(update_s)) if reconcile_s < update_s) {
            let what = "`autopilot_reconcile_interval` is shorter than `autopilot_update_interval`, so the \
                        server does not start";
            checked.error(Code::Conflict, raft.at, what, "set both; they are 10s and 2s unless they are set");
        }
    }
    if storage.section == Section::Postgres {
        from_environment.push((storage.get("connection_url"), "connection_url", "PG_CONNECTION_URL"));
    }
    for (_, option, variable) in from_environment.into_iter().filter(|(setting, ..)| setting.is_none()) {
        let is_set = config.surroundings.has(variable);
        let variable = config.release.variable(variable);
        match is_set {
            Some(true) => {}
            // The server tries to find its `api_addr` itself.
            Some(false) if !config.surroundings.has_other_files && option != "api_addr" => {
                let what = format!("neither `{option}` nor {variable} is set, so the server does not start");
                checked.error(Code::Missing, storage.at, what, format!("add `{option}`"));
            }
            _ => {
                checked.mark_uncertain(storage.at, option, Uncertainty::Environment);
                checked.unknown.push(format!(
                    "whether {variable} is set: the storage needs it, because there is no `{option}`"
                ));
            }
        }
    }
}

pub fn listeners(config: &Config, checked: &mut Checked) {
    if let (None, Some(top), false) =
        (config.last("listener"), config.stanzas.first(), config.surroundings.has_other_files)
    {
        let what = "there is no `listener`, so no client can reach the server";
        checked.warn(Code::Missing, top.at, what, format!("add one; {OTHER_FILES}"));
    }
    for listener in config.all("listener").filter(|it| it.is("tcp") && it.is_on("tls_disable") == Some(false))
    {
        let missing: Vec<_> =
            ["tls_cert_file", "tls_key_file"].into_iter().filter(|key| listener.get(key).is_none()).collect();
        // Without a certificate, OpenBao gets one by ACME.
        if !config.release.is_vault() && listener.get("tls_cert_file").is_none() {
            checked.mark_uncertain(listener.at, "tls_cert_file", Uncertainty::Service);
            checked
                .unknown
                .push(format!("whether the listener in {} gets a certificate by ACME", listener.at));
        } else if !missing.is_empty() {
            let what = format!(
                "TLS is on and there is no `{}`, so the server does not start",
                missing.join("` or `")
            );
            checked.error(Code::Missing, listener.at, what, "add the certificate and its key");
        }
        let client_certs = ["tls_require_and_verify_client_cert", "tls_disable_client_certs"];
        if client_certs.iter().all(|key| listener.is_on(key) == Some(true)) {
            let what =
                format!("`{}` are both set, so the server does not start", client_certs.join("` and `"));
            checked.error(Code::Conflict, listener.at, what, "remove one of the two");
        }
    }
}

pub fn seals(config: &Config, checked: &mut Checked) {
    let mut enabled = config.all("seal").filter(|seal| seal.is_on("disabled") == Some(false));
    if let (Some(first), Some(second), false) = (enabled.next(), enabled.next(), config.release.is_enterprise)
        && first.at.path == second.at.path
    {
        let what = format!("the seal in line {} is enabled too, so the server does not start", first.at.line);
        checked.error(
            Code::Conflict,
            second.at,
            what,
            "keep the one that sealed the data; to migrate, give the old one `disabled = true`",
        );
    }
}

pub fn mlock(config: &Config, checked: &mut Checked) {
    let release = config.release;
    let raft = config.last("storage").filter(|it| it.section == Section::Raft);
    match (config.get("disable_mlock"), raft) {
        (Some(setting), _) if !release.is_vault() && setting.flag() == Some(false) => {
            let what = "OpenBao has no mlock, and does not start with `disable_mlock = false`";
            checked.error(
                Code::UnsupportedOption,
                setting.at,
                what,
                "remove it, and disable or encrypt swap",
            );
        }
        _ if config.surroundings.has_other_files
            || config.surroundings.has("DISABLE_MLOCK") == Some(true) => {}
        (None, Some(raft)) if release.is_since(Product::Vault, [1, 20, 0]) => {
            let what = format!(
                "with Raft, {release} does not start unless `disable_mlock` or VAULT_DISABLE_MLOCK is set"
            );
            let fix =
                "add `disable_mlock = true` at the top level if swap is off or encrypted, otherwise `false`";
            checked.error(Code::MlockUnset, raft.at, what, fix);
        }
        _ => {}
    }
}
