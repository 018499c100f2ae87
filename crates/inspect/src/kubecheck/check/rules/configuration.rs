//! Whether the server gets its configuration, starts with it and unseals.

use crate::kubecheck::check::finding::{Change, Checked, Code, Edit, Fix, Severity};
use crate::kubecheck::check::process::mounts::mounted;
use crate::kubecheck::check::server::{Election, Server};
use crate::kubecheck::installation::Product;
use crate::kubecheck::resources::name;
use k8s_openapi::api::core::v1::ConfigMap;
use serde_json::json;
use std::path::Path;
use vaultquake_input::configcheck::{Finding, Setting, check_texts_in};

pub fn files(server: &Server, checked: &mut Checked) {
    let process = server.process;
    let is_read = process.unseen.is_empty() || server.has_read::<ConfigMap>("the configuration", checked);
    if is_read {
        let what = if process.files.is_empty() {
            "the server's configuration"
        } else {
            "a part of the configuration, which may add to or replace the rest"
        };
        checked.not_checked.extend(process.unseen.iter().map(|unseen| format!("{what}: {unseen}")));
    }
    for path in &process.missing {
        checked
            .error(Code::FileNotMounted, server.set, "The server does not start")
            .reason("it ends if a path after `-config` does not exist")
            .seen(format!("no volume has a file at {path}"))
            .fix(Fix::by_hand(
                "correct the path in server.extraArgs, or mount the file with server.volumes and \
                 server.volumeMounts",
            ));
    }
    if let Some(path) = &process.read_twice {
        checked
            .error(Code::ReadTwice, server.set, "The server does not start")
            .reason("it reads the file with its listener twice, and cannot bind that address again")
            .seen(format!(
                "two `-config` lead to {}, counting that of the image's entrypoint",
                path.display()
            ))
            .fix(Fix::by_hand("remove the `-config` that leads to the file again"));
    }
    let context = server.container.security_context.as_ref();
    let is_read_only = context.and_then(|context| context.read_only_root_filesystem) == Some(true);
    let mut written =
        process.written.keys().filter(|path| mounted(server, &path.to_string_lossy()).is_none());
    if let (Some(path), true) = (written.next(), is_read_only) {
        let volume = json!({ "name": "start-files", "emptyDir": {} });
        let mount = json!({ "name": "start-files", "mountPath": path.parent() });
        checked
            .error(Code::ReadOnlyRoot, server.set, "The server does not start")
            .reason("its start command writes a file, and the root of the container is read-only")
            .seen(format!("readOnlyRootFilesystem: true, and no volume at {}", path.display()))
            .fix(
                Fix::default()
                    .and(Change::Append { key: "server.volumes".into(), item: volume })
                    .and(Change::Append { key: "server.volumeMounts".into(), item: mount }),
            );
    }
}

pub fn rules_of_check(server: &Server, checked: &mut Checked) {
    let parsed = server.parsed;
    if parsed.texts.is_empty() {
        return;
    }
    if parsed.is_release_guessed {
        checked.cannot_see(format!(
            "the server's version, which the image's tag does not tell; {} is assumed",
            parsed.release
        ));
    }
    let found = match check_texts_in(&parsed.texts, &parsed.release, server.config.surroundings.clone()) {
        Ok(found) => found,
        Err(error) => return checked.not_checked.push(format!("the server's configuration: {error}")),
    };
    checked.unknown.extend(found.unknown);
    for mut finding in found.findings {
        match (finding.code, finding.severity) {
            (Code::NoRetryJoin | Code::SlowFailover, _) if server.replicas() < 2 => continue,
            // The number of replicas decides what follows from it.
            (Code::NoHighAvailability, Severity::Note) => continue,
            _ => {}
        }
        let (first, rest) = finding.what.split_at_checked(1).unwrap_or(("", &finding.what));
        finding.what = first.to_uppercase() + rest;
        if let Some((path, line)) = &finding.location {
            finding.object = Some(server.holder_of(path));
            finding.seen = format!("{}:{line}", path.display());
            finding.fix = fix_of(server, &finding, path, *line);
        }
        checked.findings.push(finding);
    }
}

fn fix_of(server: &Server, finding: &Finding, path: &Path, line: usize) -> Fix {
    const RAFT: &str = "storage \"raft\"";
    let configure = |edit| server.configure(path, edit);
    let file = server.file_at(path);
    let is_appended = file.is_some_and(|file| {
        file.text.lines().count() == line && file.text.ends_with("\ndisable_mlock = true")
    });
    match (finding.code, finding.option) {
        (Code::SetTwice, Some(option @ "disable_mlock")) if is_appended => {
            configure(Edit::Remove { option }).advise("the chart appends `disable_mlock = true` itself")
        }
        (Code::Misplaced, Some(option @ "retry_join")) if server.election() == Election::Raft => {
            configure(Edit::Move { option, block: RAFT })
        }
        (Code::NoRetryJoin, _) => {
            let has_tls = server.has_tls_on(server.port()).unwrap_or(server.is_tls());
            let fix = configure(Edit::Add {
                block: Some(RAFT),
                text: joins(server, has_tls, server.is_json(path)),
            });
            match (has_tls, server.process.variable("CACERT")) {
                (false, _) => fix,
                (true, Some(_)) => fix.advise("the certificate must be valid for these names"),
                (true, None) => fix.advise(
                    "the certificate must be valid for these names; add `leader_ca_cert_file` for a CA of \
                     your own",
                ),
            }
        }
        _ => configure(Edit::Described { line: Some(line), text: finding.fix.to_string() }),
    }
}

fn joins(server: &Server, has_tls: bool, is_json: bool) -> String {
    let ca = server.process.variable("CACERT").filter(|path| has_tls && path.starts_with('/'));
    let joins = server.pod_names().into_iter().map(|pod| {
        let scheme = if has_tls { "https" } else { "http" };
        let address = json!(format!("{scheme}://{pod}.{}:{}", server.headless_service(), server.port()));
        match (is_json, ca.map(|path| json!(path))) {
            (true, Some(ca)) => {
                format!("{{ \"leader_api_addr\": {address}, \"leader_ca_cert_file\": {ca} }}")
            }
            (true, None) => format!("{{ \"leader_api_addr\": {address} }}"),
            (false, Some(ca)) => {
                format!("retry_join {{\n  leader_api_addr = {address}\n  leader_ca_cert_file = {ca}\n}}")
            }
            (false, None) => format!("retry_join {{ leader_api_addr = {address} }}"),
        }
    });
    let joins: Vec<String> = joins.collect();
    if is_json { format!("\"retry_join\": [\n  {}\n],", joins.join(",\n  ")) } else { joins.join("\n") }
}

/// The charts replace words such as `TRANSIT_ADDR`, but only if the variable is set.
pub fn placeholders(server: &Server, checked: &mut Checked) {
    let is_overridden = |setting: &Setting| {
        matches!(setting.key, "api_addr" | "cluster_addr")
            && server.process.variable(&setting.key.to_uppercase()).is_some()
    };
    for setting in
        server.config.stanzas.iter().flat_map(|stanza| stanza.settings()).filter(|it| !is_overridden(it))
    {
        let texts = setting.value.scalars().into_iter().filter_map(|value| value.as_str());
        let mut words =
            texts.flat_map(|text| text.split(|it: char| !it.is_ascii_alphanumeric() && it != '_'));
        let Some(word) = words.find(|word| server.process.unset_placeholders.iter().any(|it| it == word))
        else {
            continue;
        };
        checked
            .error(
                Code::PlaceholderLeft,
                server.holder_of(setting.at.path),
                format!("The server takes the word {word} for an address"),
            )
            .reason("the start command replaces it only if a variable of that name is set")
            .seen(format!("{}, and the container has no variable {word}", setting.at))
            .fix(Fix::by_hand(format!("set server.extraEnvironmentVars.{word} to the address")));
    }
}

pub fn mlock(server: &Server, checked: &mut Checked) {
    let setting = server.config.get("disable_mlock").filter(|setting| setting.flag() == Some(false));
    let is_decided = server.product == Product::Vault
        && server.is_config_complete()
        && server.lacks_variable("DISABLE_MLOCK");
    let Some(setting) = setting else { return };
    let cannot_lock = server.image().contains("hashicorp/vault")
        && !server.parsed.is_release_guessed
        && server.parsed.release.has_image_without_mlock();
    if !is_decided || server.may_lock_memory() && !cannot_lock {
        return;
    }
    let holder = server.holder_of(setting.at.path);
    let finding = if cannot_lock {
        checked.error(Code::MlockDenied, holder, "The server does not start: `Failed to lock memory`").reason(
            "the program in this image cannot use the capability IPC_LOCK (hashicorp/vault#31919; read, not run)",
        )
    } else {
        checked
            .warn(
                Code::MlockDenied,
                holder,
                "Vault does not start on a node that limits locked memory, as most do",
            )
            .reason("it is set to lock all of its memory, and lacks the capability IPC_LOCK")
    };
    finding.seen(format!("{}: `disable_mlock` is false", setting.at)).fix(
        server
            .configure(setting.at.path, Edit::Remove { option: "disable_mlock" })
            .advise("the chart then sets it to true, so swap must be off or encrypted"),
    );
}

pub fn licence(server: &Server, checked: &mut Checked) {
    let has_none = server.config.get("license_path").is_none()
        && ["LICENSE", "LICENSE_PATH"].iter().all(|it| server.lacks_variable(it));
    if server.parsed.release.is_enterprise && has_none && server.is_config_complete() {
        checked
            .error(Code::NoLicence, server.set, "Vault Enterprise does not start")
            .reason("it needs a licence")
            .seen("none of `license_path`, VAULT_LICENSE and VAULT_LICENSE_PATH is set")
            .fix(Fix::by_hand("name the Secret with your licence in server.enterpriseLicense"));
    }
}

pub fn seal(server: &Server, checked: &mut Checked) {
    let resources = server.resources;
    let others = server.pod_spec().containers.iter().filter(|other| other.name != server.container.name);
    let mut helpers: Vec<(&str, String)> = others.map(|it| (&*it.name, json!(it).to_string())).collect();
    helpers.push(("the hook after its start", json!(server.container.lifecycle).to_string()));
    helpers.extend(server.near(&resources.deployments).map(|it| (name(it), json!(it.spec).to_string())));
    helpers.extend(server.near(&resources.cron_jobs).map(|it| (name(it), json!(it.spec).to_string())));
    let helper = helpers.iter().find(|(_, text)| text.contains("unseal"));
    match (server.unseals_itself(), helper) {
        (Some(true), _) => {}
        (_, Some((helper, _))) => checked.cannot_see(format!("whether {helper} unseals the servers")),
        (None, _) => {
            checked.cannot_see("whether the servers unseal themselves: a seal may be in what cannot be seen")
        }
        (Some(false), None) => {
            let text = "add a `seal` stanza, such as one for the KMS of your cloud".to_owned();
            checked
                .warn(
                    Code::UnsealedByHand,
                    server.holder_of(server.main_file()),
                    "After every restart of a pod, somebody has to unseal it",
                )
                .reason(
                    "drains, evictions, updates and crashes restart pods, also at night; until then the pod \
                     serves nobody",
                )
                .seen("the configuration has no `seal` stanza that unseals")
                .fix(
                    server
                        .configure(server.main_file(), Edit::Described { line: None, text })
                        .advise("servers that are initialised then need `operator unseal -migrate`"),
                );
        }
    }
}
