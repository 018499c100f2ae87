//! What a machine is given when it boots: user data, the parts of cloud-init, and what provisioners copy and
//! run.

use super::uncertainties::{leave_unread, mark_all_uncertain};
use crate::intake::deployed::Deployed;
use crate::intake::deployers::hosts;
use crate::intake::server::ServerText;
use crate::intake::terraform::{Stack, Value};
use crate::intake::{FileRole, SourceLocation};

const USER_DATA: &str = "user_data user_data_base64 custom_data os_profile.custom_data cloud_init \
                         metadata_startup_script metadata.startup-script metadata.user-data \
                         metadata.user_data";

/// The scripts in the arguments of a machine or of its template.
pub fn scripts(arguments: &Value, stack: &Stack) -> Vec<Value> {
    let mut scripts = user_data(arguments, stack);
    scripts.extend(arguments.all("provisioner").iter().filter_map(provisioned));
    scripts
}

/// The arguments that hold its user data.
pub fn user_data_arguments(arguments: &Value) -> impl Iterator<Item = &'static str> {
    let paths = USER_DATA.split_whitespace().filter(|path| arguments.get(path).is_some());
    paths.filter_map(|path| path.split('.').next())
}

/// The scripts that are part of the machine's definition.
pub fn user_data(arguments: &Value, stack: &Stack) -> Vec<Value> {
    let mut scripts = Vec::new();
    for data in USER_DATA.split_whitespace().flat_map(|path| arguments.all(path)) {
        match stack.follow(&data, "cloudinit_config") {
            Some(config) => scripts.extend(config.all("part.content")),
            None => scripts.extend(parts(data)),
        }
    }
    scripts
}

/// A plan or a state has the parts of cloud-init as one MIME message.
fn parts(data: Value) -> Vec<Value> {
    let text = data.written();
    let header = text.lines().next().filter(|line| line.starts_with("Content-Type: multipart/"));
    let Some((_, boundary)) = header.and_then(|header| header.split_once("boundary=")) else {
        return vec![data];
    };
    let separator = format!("\n--{}", boundary.trim_matches('"'));
    let body = |part: &str| {
        Some(Value::from(part.split_once("\n\n")?.1).within(&data).made_uncertain(&data.any_uncertainty()))
    };
    text.replace("\r\n", "\n").split(&separator).skip(1).filter_map(body).collect()
}

/// A script that does what the provisioner does to the machine.
fn provisioned(provisioner: &Value) -> Option<Value> {
    let script = match provisioner.get("content").zip(provisioner.get("destination")) {
        Some((content, path)) => {
            format!("cat > {} <<'PROVISIONED'\n{}\nPROVISIONED\n", path.written(), content.written())
        }
        None => [provisioner.all("inline"), provisioner.all("content")]
            .concat()
            .iter()
            .map(|line| line.written() + "\n")
            .collect(),
    };
    let uncertainty = provisioner.uncertainty_at("content").or_else(|| provisioner.uncertainty_at("inline"));
    let counts = !script.is_empty() && provisioner.get("when").is_none();
    if counts { Some(Value::from(script).within(provisioner).made_uncertain(&uncertainty)) } else { None }
}

pub fn follow(scripts: &[Value], location: &SourceLocation, deployed: &mut Deployed) {
    let mut certain = deployed.clone();
    for script in scripts {
        match script.source(location) {
            Some(source) if !script.is_unknown() => {
                hosts::follow(&source, deployed);
                deployed.take(&source.file, FileRole::BootScript);
            }
            _ => leave_unread(deployed, location, "the boot script of the resource"),
        }
    }
    if scripts.iter().any(Value::is_unknown) {
        mark_all_uncertain(deployed, "a part of the boot script cannot be evaluated");
    } else if let Some(reason) = scripts.iter().find_map(Value::any_uncertainty) {
        // Through the variables of the shell, one value can change anything. A second reading, with gaps for
        // the doubtful values, shows what does not depend on them.
        mark_all_uncertain(deployed, &reason);
        if let Some(scripts) = scripts.iter().map(Value::without_guesses).collect::<Option<Vec<_>>>() {
            follow(&scripts, location, &mut certain);
            confirm(deployed, certain);
        }
    }
}

/// Replaces guesses by what the scripts show without any doubtful value.
fn confirm(guessed: &mut Deployed, certain: Deployed) {
    if certain.facts.version.known().is_some_and(|version| Some(version) == guessed.facts.version.value()) {
        guessed.facts.version = certain.facts.version;
    }
    let is_decided = |text: &ServerText| {
        !text.is_uncertain && !text.has_guess_about(&["storage", "backend", "seal", "disabled"])
    };
    let is_alike =
        certain.configurations.iter().map(Vec::len).eq(guessed.configurations.iter().map(Vec::len))
            && certain.facts.seal.value() == guessed.facts.seal.value();
    if !is_alike || !certain.configurations.iter().flatten().all(is_decided) {
        return;
    }
    guessed.configurations = certain.configurations;
    guessed.facts.seal = certain.facts.seal;
    let notes = &mut guessed.operations.notes;
    for file in &mut notes.destinations {
        let mut others = certain.operations.notes.destinations.iter();
        let same = others.find(|other| other.fingerprint == file.fingerprint && other.path == file.path);
        file.uncertainty = same.map_or(file.uncertainty, |same| same.uncertainty);
    }
    if certain.operations.audit_devices == guessed.operations.audit_devices {
        notes.audit_uncertainty = certain.operations.notes.audit_uncertainty;
    }
}

/// Whether it starts a server whose configuration may be in the machine's image.
pub fn starts_server(script: &Value) -> bool {
    let Some(text) = script.rendered() else { return false };
    let commands: Vec<_> = text.content.lines().filter(|line| !line.trim_start().starts_with('#')).collect();
    let starts = |line: &&str| {
        let has = |wanted: &[&str]| line.split([' ', '/']).any(|word| wanted.contains(&word));
        let is_of_unit = has(&["systemctl"]) && has(&["start", "restart", "enable"]);
        is_of_unit && has(&["vault", "vault.service", "openbao", "openbao.service"])
            || has(&["run-vault"])
            || ["vault server -config", "bao server -config"].iter().any(|command| line.contains(command))
    };
    let is_of_agent =
        |line: &&str| ["--agent", "vault agent", "auto_auth"].iter().any(|word| line.contains(word));
    commands.iter().any(starts) && !commands.iter().any(is_of_agent)
}
