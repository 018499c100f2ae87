//! Audit devices that stop the server. Only OpenBao has them in its configuration.

use crate::configcheck::checked::{Checked, Code, Severity};
use crate::configcheck::stanza::{Config, Stanza};

pub fn devices(config: &Config, checked: &mut Checked) {
    let devices: Vec<_> = config.all("audit").collect();
    let allows_api = config.get("unsafe_allow_api_audit_creation").is_some_and(|it| it.flag() != Some(false));
    if devices.is_empty() || allows_api {
        let reason = "whether a single audit device can block all requests: devices enabled through the API \
                   are in no file";
        checked.unknown.push(reason.to_owned());
    }
    let mut paths = Vec::new();
    for device in &devices {
        let path =
            device.get("path").and_then(|it| it.text()).or(device.labels.get(1).map(|&it| it.to_owned()));
        if path.is_none() {
            let what = "the audit device has no name, so the server does not start";
            checked.error(Code::Missing, device.at, what, "write `audit \"TYPE\" \"NAME\" { … }`");
        } else if paths.contains(&path) {
            let what = "another audit device has this name, so the server does not become active";
            checked.error(Code::SetTwice, device.at, what, "rename one of the two");
        } else if device.is("file") && file_path(device).is_none() {
            let what =
                "the audit device has no `file_path` among its options, so the server does not become active";
            checked.error(Code::Missing, device.at, what, "add `options { file_path = \"…\" }`");
        } else if devices.len() == 1 && !allows_api {
            single(device, checked);
        } else if device.is("socket") {
            let what = "requests wait while this collector hangs, even if another device works";
            let fix = "write to a file, and let the collector read that";
            checked.add(Severity::Note, Code::AuditCanBlock, device.at, what, fix).scenario =
                Some("audit/collector-hangs");
        }
        paths.push(path);
    }
}

fn single(device: &Stanza, checked: &mut Checked) {
    let (cause, scenario) = match file_path(device) {
        Some("stdout" | "discard" | "/dev/stdout" | "/dev/null") => return,
        Some(_) if device.is("file") => ("its disk is full", Some("disk/audit-full")),
        _ => ("its collector is away", None),
    };
    let what = format!("this is the only audit device in the configuration, so requests fail while {cause}");
    let fix = "add a second device that fails independently, such as a file on another disk";
    checked.add(Severity::Warning, Code::SingleAuditDevice, device.at, what, fix).scenario = scenario;
}

fn file_path<'c>(device: &Stanza<'c>) -> Option<&'c str> {
    let options = device.body.all("options");
    let mut paths =
        options.into_iter().flat_map(|options| [options.all("file_path"), options.all("path")].concat());
    paths.find_map(|path| path.scalars().first()?.as_str())
}
