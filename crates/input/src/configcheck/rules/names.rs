//! Options that the server ignores, and types that it does not have.

use crate::configcheck::checked::{Checked, Code, Severity, quoted};
use crate::configcheck::options::{self, Known, Section, Servers};
use crate::configcheck::release::Release;
use crate::configcheck::stanza::{Config, Setting, Stanza, nearest};
use crate::how_to_write_type;

/// No storage, seal or registration has an option of these names.
const NEVER_UNLISTED: [&str; 11] = [
    "storage",
    "listener",
    "seal",
    "telemetry",
    "service_registration",
    "retry_join",
    "ui",
    "api_addr",
    "disable_mlock",
    "default_lease_ttl",
    "max_lease_ttl",
];

/// Names that many blocks have, so they do not show which block was meant.
const COMMON: [&str; 6] = ["path", "address", "type", "token", "role", "tls_ca_file"];

const ENTERPRISE: &str = "only Vault Enterprise has it; for that edition, add `+ent` to the version";

pub fn options(config: &Config, checked: &mut Checked) {
    for stanza in &config.stanzas {
        let is_storage = stanza.name.ends_with("storage");
        for setting in stanza.settings() {
            let is_read = match stanza.section {
                Section::Unlisted => !NEVER_UNLISTED.contains(&setting.key),
                _ if is_storage && options::is_of_every_storage(setting.key) => true,
                section => options::find(section, setting.key, config.release).is_some(),
            };
            // Without a type, the block is refused as a whole.
            if !is_read && (stanza.kind().is_some() || !needs_type(stanza)) {
                ignored(stanza, setting, config, checked);
            }
        }
        if let (Section::Unlisted, Some(kind), true) =
            (stanza.section, stanza.kind(), stanza.name != "plugin")
        {
            let name = stanza.name;
            let kind = quoted(&kind);
            checked
                .unknown
                .push(format!("whether the options of the {name} {kind} are right ({})", stanza.at));
        }
    }
}

fn ignored(stanza: &Stanza, setting: Setting, config: &Config, checked: &mut Checked) {
    let release = config.release;
    let section = stanza.section;
    let name = quoted(setting.key);
    let named: Vec<Known> = options::all().filter(|known| known.name == setting.key).collect();
    let is_used = |section| {
        !matches!(section, Section::Postgres | Section::Consul)
            || config.stanzas.iter().any(|it| it.section == section)
    };
    let home = named.iter().find(|known| known.servers.include(release) && is_used(known.section));
    let of_others = named.iter().find(|known| known.section == section);
    let here = options::all().filter(|known| known.section == section && known.servers.include(release));
    let similar = if of_others.is_none() { nearest(setting.key, here.map(|known| known.name)) } else { None };
    let comes_later = options::find(section, setting.key, &Release::newest_known(release.product)).is_some();
    let is_common = COMMON.contains(&setting.key);
    let (code, what, fix) = match (home, similar) {
        (Some(home), _) if !is_common && (similar.is_none() || section == Section::Unlisted) => (
            Code::Misplaced,
            format!("{name} has no effect {}", section.location()),
            format!("move it: it belongs {}", home.section.location()),
        ),
        (_, Some(similar)) => (
            Code::UnknownOption,
            format!("{release} ignores {name} here"),
            format!("did you mean `{similar}`?"),
        ),
        _ if release.may_have_more() && setting.key != "audit"
            || comes_later && release.may_have_later_options() =>
        {
            return checked.unknown.push(format!("whether {release} has {name} ({})", setting.at));
        }
        _ => match of_others {
            Some(known) => {
                let (what, fix) = of_another_server(known, release, comes_later);
                (Code::UnsupportedOption, what, fix.to_owned())
            }
            None => {
                let what = format!("{release} ignores {name}, which is no option {}", section.location());
                (Code::UnknownOption, what, instead(section, setting.key).to_owned())
            }
        },
    };
    checked.add(Severity::Warning, code, setting.at, what, fix).option =
        named.first().map(|known| known.name);
}

fn of_another_server(known: &Known, release: &Release, comes_later: bool) -> (String, &'static str) {
    let owner = match known.servers {
        _ if comes_later => Release::newest_known(release.product).to_string(),
        Servers::VaultBefore(_) if release.is_vault() => "earlier releases".to_owned(),
        _ => release.other_product().title().into(),
    };
    let fix = match known.name {
        "audit" => "remove it, and enable the device with `vault audit enable`",
        _ if comes_later => "remove it, or upgrade",
        _ => "remove it",
    };
    (format!("{release} ignores `{}`, which is an option of {owner}", known.name), fix)
}

fn instead(section: Section, key: &str) -> &'static str {
    match (section, key) {
        (Section::Top | Section::Raft, "autopilot" | "cleanup_dead_servers" | "min_quorum") => {
            "remove it, and use `operator raft autopilot set-config`"
        }
        (Section::Top, "replication" | "reporting" | "sentinel" | "kms_library" | "enable_multiseal") => {
            ENTERPRISE
        }
        (Section::Audit, _) => "move it into `options { … }`",
        _ => "remove it",
    }
}

fn needs_type(stanza: &Stanza) -> bool {
    matches!(stanza.name, "storage" | "ha_storage" | "listener" | "seal" | "service_registration" | "audit")
}

pub fn types(config: &Config, checked: &mut Checked) {
    let release = config.release;
    for stanza in config.stanzas.iter().filter(|stanza| needs_type(stanza)) {
        let name = stanza.name;
        let types = options::types(name.trim_start_matches("ha_"), release);
        let Some(kind) = stanza.kind() else {
            let what = format!("`{name}` has no type, so the server does not start");
            checked.error(Code::UnsupportedType, stanza.at, what, how_to_write_type(name));
            continue;
        };
        // Vault looks the type of a storage up as it is written.
        let written =
            if release.is_vault() && name.ends_with("storage") { stanza.labels.first() } else { None };
        let kind = written.map_or(kind.as_str(), |label| *label);
        let is_plugin = name == "seal" && config.all("plugin").any(|plugin| plugin.labels == ["kms", kind]);
        let is_replaced = matches!(name, "storage" | "ha_storage")
            && config.last(name).is_some_and(|last| last.at.path != stanza.at.path);
        if types.contains(&kind) || is_plugin || is_replaced {
            continue;
        }
        if config.surroundings.has_other_files && name.ends_with("storage") {
            checked.unknown.push(format!(
                "whether another file replaces the `{name}` in {}, which {release} lacks",
                stanza.at
            ));
            continue;
        }
        let similar = nearest(kind, types.iter().copied());
        let of_other_product =
            options::types(name, &Release::newest(release.other_product())).contains(&kind);
        let fix = match similar {
            Some(similar) => format!("did you mean `{similar}`?"),
            None if kind.contains(['$', '{']) || release.may_have_more() && !of_other_product => {
                checked.unknown.push(format!("whether {release} has this type of `{name}` ({})", stanza.at));
                continue;
            }
            None if kind == "pkcs11" && release.is_vault() => ENTERPRISE.to_owned(),
            None if name == "seal" && !release.is_vault() => {
                "it is not built in: declare its plugin with `plugin \"kms\" \"TYPE\" { … }`".to_owned()
            }
            None if name == "storage" && of_other_product => {
                "move the data to `raft` with `operator migrate`, using a server that has both; try that \
                 first with `vaultquake rehearse --migrate`"
                    .to_owned()
            }
            None if matches!(name, "storage" | "seal") => {
                format!("it has {}; existing data needs a migration to another type", types.join(", "))
            }
            None => format!("it has {}", types.join(", ")),
        };
        let what = format!("{release} has no {name} of the type {}, and does not come up", quoted(kind));
        checked.error(Code::UnsupportedType, stanza.at, what, fix);
    }
}
