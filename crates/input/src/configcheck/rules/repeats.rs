//! What is set twice.

use crate::configcheck::checked::{Checked, Code, ConfigLocation, Severity, quoted};
use crate::configcheck::options;
use crate::configcheck::stanza::{Config, Setting};
use crate::{Form, Hcl};
use std::collections::HashMap;
use std::path::Path;
use vaultquake_model::Product;

/// A file may have only one of each, and that of a later file replaces it.
const SINGLE: [&str; 4] = ["storage", "ha_storage", "telemetry", "service_registration"];

pub fn options(config: &Config, checked: &mut Checked) {
    config.all("").for_each(|top| within(top.body, top.at.path, config, checked));
}

fn within(hcl: &Hcl, path: &Path, config: &Config, checked: &mut Checked) {
    let entries = match hcl {
        Hcl::Scalar(_) => return,
        Hcl::List(values) => return values.iter().for_each(|value| within(value, path, config, checked)),
        Hcl::Block(entries) => entries,
    };
    let mut spellings = HashMap::new();
    let mut scalars = HashMap::new();
    for entry in entries {
        within(&entry.value, path, config, checked);
        let is_scalar = matches!(entry.value, Hcl::Scalar(_));
        let is_assigned = matches!(entry.form, Form::Assigned | Form::AssignedQuoted);
        let same = if is_assigned { spellings.insert((&entry.key, entry.form), entry.line) } else { None };
        let replaced = if is_scalar { scalars.insert(&entry.key, entry.line) } else { None };
        let Some(first) = same.or(replaced) else { continue };
        let (severity, effect) =
            match (same.is_some() && config.release.is_since(Product::Vault, [1, 21, 0]), is_scalar) {
                (true, _) => (Severity::Error, format!("{} does not start", config.release)),
                (false, true) => (Severity::Warning, "only the last value counts".to_owned()),
                (false, false) if config.release.is_vault() => {
                    (Severity::Warning, "Vault 1.21 will not start".to_owned())
                }
                (false, false) => continue,
            };
        let what = format!("{} is already set in line {first}, so {effect}", quoted(&entry.key));
        let fix =
            if is_scalar { "remove one of the two" } else { "join the two, or write blocks without `=`" };
        checked.add(severity, Code::SetTwice, ConfigLocation { path, line: entry.line }, what, fix).option =
            options::all().map(|known| known.name).find(|name| *name == entry.key);
    }
}

pub fn stanzas(config: &Config, checked: &mut Checked) {
    for name in SINGLE {
        for (first, second) in config.all(name).zip(config.all(name).skip(1)) {
            if first.at.path == second.at.path {
                let what =
                    format!("`{name}` is already in line {}, so the server does not start", first.at.line);
                checked.error(Code::SetTwice, second.at, what, "keep one block");
            } else {
                overridden(name, &config.surroundings.name(first.at), second.at, checked);
            }
        }
    }
}

pub fn across_files(config: &Config, checked: &mut Checked) {
    let mut seen: HashMap<&str, Setting> = HashMap::new();
    for setting in config.all("").flat_map(|top| top.settings()) {
        if let (Some(first), Hcl::Scalar(_)) = (seen.insert(setting.key, setting), setting.value)
            && first.at.path != setting.at.path
            && first.text() != setting.text()
        {
            overridden(setting.key, &config.surroundings.name(first.at), setting.at, checked);
        }
    }
}

fn overridden(name: &str, first: &str, second: ConfigLocation, checked: &mut Checked) {
    let what = format!(
        "{} is also set in {first}, and only one counts. A server reads the files of a folder in no fixed \
         order",
        quoted(name)
    );
    checked.add(Severity::Note, Code::Overridden, second, what, "set it in one file");
}
