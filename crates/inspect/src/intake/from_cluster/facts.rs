//! The facts that follow from a record, and where the user's files say something else.

use crate::intake::deployed::Deployed;
use crate::intake::running::options::{Section, quantity};
use crate::intake::running::{AuditRecord, CONFIGURATION, NodeReport, Record, Routing, api_location};
use crate::intake::server::{NodeFiles, Stanza};
use crate::intake::{AuditDevice, Basis, Configuration, Deployment, Fact, FactName, Facts};
use crate::intake::{Located, Route, Source, SourceLocation};
use crate::rules::details::Disagreement;
use std::path::Path;
use vaultquake_input::Hcl;
use vaultquake_model::{Product, Version};

fn read<T>(value: Option<T>, path: &str) -> Fact<T> {
    value.map_or(Fact::Unknown, |value| Fact::Read(value, api_location(path)))
}

/// The facts that override the files.
pub fn facts(record: &Record) -> Facts {
    let is_type =
        |name: &String| name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter));
    let listed_by = record.listed_by.as_deref().unwrap_or(&record.address);
    let non_voters = record.non_voters().filter(|member| member.is_alive != Some(false)).count();
    let count = |count: usize| if record.living_voters() > 0 { u8::try_from(count).ok() } else { None };
    let mut nodes = read(count(record.living_voters() + non_voters), listed_by);
    if record.voters().any(|voter| voter.is_alive.is_none()) {
        nodes = nodes.made_uncertain("not every voter is known to be alive");
    }
    Facts {
        product: read(record.product.as_deref().and_then(Product::from_name), "sys/health"),
        version: read(
            record.version.clone().filter(|version| Version::parse(version).is_some()),
            "sys/health",
        ),
        nodes,
        non_voters: read(count(non_voters), listed_by),
        storage: read(record.storage.clone().filter(is_type), "sys/seal-status"),
        seal: read(record.seal.clone().filter(is_type), "sys/seal-status"),
        audit: audit_devices(record),
        reported_options: record.nodes.first().and_then(|node| node.options.clone()),
        ..Facts::default()
    }
}

/// Files in different folders fail together if they are on one disk.
fn audit_devices(record: &Record) -> Fact<Vec<Located<AuditDevice>>> {
    let Some(all) = &record.audit else { return Fact::Unknown };
    let devices: Vec<_> = all.iter().filter_map(device).collect();
    let disks = all.iter().map(|device| record.nodes.first()?.disk_of(device.file.as_ref()?));
    let fact = |devices| read(Some(devices), "sys/audit");
    match disks.collect::<Option<Vec<_>>>() {
        _ if !crate::intake::may_share_a_disk(&devices) => fact(devices),
        Some(disks) if disks.iter().any(|disk| *disk != disks[0]) => fact(devices),
        Some(disks) => {
            let value = AuditDevice::File(disks[0].path.clone());
            fact(vec![Located { value, ..devices[0].clone() }; devices.len()])
        }
        None => fact(devices).made_uncertain("nothing shows that the files are on different disks"),
    }
}

/// Adds what counts only where the files are silent.
pub fn complete(record: &Record, deployed: &mut Deployed) {
    if deployed.configurations.is_empty() {
        let guess = |reason| Fact::guessed(Configuration::Defaults, reason);
        deployed.facts.configuration = match record.nodes.first() {
            Some(NodeReport { store: Some(_), .. }) => read(Some(Configuration::Defaults), CONFIGURATION),
            Some(NodeReport { options: Some(_), .. }) => {
                guess("the server does not report the options of its storage")
            }
            _ => guess("the configuration was not read"),
        };
    }
    // A tunnel such as `kubectl port-forward` leads to one node, whatever the route of the clients is.
    let is_local = ["://127.", "://localhost", "://[::1]"].iter().any(|host| record.address.contains(host));
    if !is_local && let Some(Routing { leader: 1.., standby: 0, sealed: 0, failed: 0 }) = record.routing {
        let guess =
            Fact::guessed(Route::Leader, format!("every connection to {} led to the leader", record.address));
        deployed.facts.route = std::mem::take(&mut deployed.facts.route).or(guess);
    }
    let location = api_location("sys/storage/raft/autopilot/configuration");
    deployed.operations.notes.reported_autopilot =
        record.autopilot.clone().map(|value| Located { value, location });
    let leasing = record.roles.iter().filter(|role| role.has_leases);
    if let Some((ttl, path)) = leasing.filter_map(|role| Some((role.token_ttl?, &role.path))).max() {
        deployed.operations.details.token_ttls.longest =
            Some(Located { value: ttl, location: api_location(path) });
        deployed.operations.details.token_ttls.is_tuned = true;
    }
}

/// A statement can be stale, so what the cluster has told counts before it.
pub fn overrule(mut stated: Facts, told: Facts) -> Facts {
    fn give_way<T>(stated: &mut Fact<T>, told: &Fact<T>) {
        if told.is_known() {
            *stated = Fact::Unknown;
        }
    }
    give_way(&mut stated.product, &told.product);
    give_way(&mut stated.version, &told.version);
    give_way(&mut stated.nodes, &told.nodes);
    give_way(&mut stated.non_voters, &told.non_voters);
    give_way(&mut stated.storage, &told.storage);
    give_way(&mut stated.seal, &told.seal);
    give_way(&mut stated.audit, &told.audit);
    stated.or(told)
}

fn device(device: &AuditRecord) -> Option<Located<AuditDevice>> {
    let value = match (device.kind.as_str(), device.file.as_deref().and_then(Path::to_str)) {
        ("file", Some("discard" | "/dev/null")) => return None,
        ("file", Some("stdout" | "/dev/stdout" | "/dev/stderr")) => AuditDevice::Stdout,
        ("file", file) => AuditDevice::File(
            file.and_then(|file| Path::new(file).parent()).unwrap_or(Path::new("")).to_owned(),
        ),
        ("syslog", _) => AuditDevice::Syslog,
        _ => AuditDevice::Socket,
    };
    Some(Located { value, location: api_location("sys/audit") })
}

/// `of_files` was made without the record.
pub fn disagreements(record: &Record, of_files: &Deployment) -> Vec<Disagreement> {
    let mut found = Vec::new();
    for (running, written) in facts(record).sheet().into_iter().zip(of_files.facts.sheet()) {
        let (Some(value), Some(other), Some(location)) = (running.value, written.value, written.location)
        else {
            continue;
        };
        let is_of_series = running.fact == FactName::Version && value.starts_with(&format!("{other}."));
        if running.basis == Basis::Read && value != other && !is_of_series {
            let locations = [location].into_iter().chain(running.location);
            found.push(Disagreement {
                name: running.fact.describe().label,
                running: value,
                written: other,
                locations: locations.collect(),
            });
        }
    }
    if of_files.facts.configuration.value() == Some(&Configuration::Files) {
        for node in &record.nodes {
            let of_each = of_files.server.configurations.iter().map(|sources| other_options(node, sources));
            found.extend(of_each.min_by_key(Vec::len).unwrap_or_default());
        }
    }
    found
}

/// `sources` are the files of one node.
fn other_options(node: &NodeReport, sources: &[Source]) -> Vec<Disagreement> {
    let (Some(options), Some(files)) = (&node.options, NodeFiles::parse(sources)) else { return Vec::new() };
    let sections =
        Section::ALL.into_iter().filter(|section| *section != Section::Raft || node.store.is_some());
    let differing = |(section, name): (Section, &'static str)| {
        let written = written_values(section, name, &files);
        let running = options.get(name).and_then(quantity);
        let of_file = |value: &Option<Hcl>| quantity(value.as_ref()?.scalars().first()?);
        let may_be_same = |(value, _): &(Option<Hcl>, SourceLocation)| {
            of_file(value) == running || value.as_ref().is_some_and(Hcl::is_template)
        };
        if written.iter().any(may_be_same) {
            return None;
        }
        let (value, index) = written.first()?;
        let [running, written] = [running, of_file(value)]
            .map(|number| number.map_or("the default".to_owned(), |number| number.to_string()));
        Some(Disagreement {
            name,
            running,
            written,
            locations: vec![index.clone(), api_location(CONFIGURATION)],
        })
    };
    sections
        .flat_map(|section| section.names().map(move |name| (section, name)))
        .filter_map(differing)
        .collect()
}

/// The value of an option in each stanza that could have it.
fn written_values(section: Section, name: &str, files: &NodeFiles) -> Vec<(Option<Hcl>, SourceLocation)> {
    let stanzas = match section {
        Section::Top => files.top_levels().collect(),
        Section::Raft => files.stanzas("storage"),
        Section::Listener => files.stanzas("listener"),
    };
    let value = |stanza: Stanza| match stanza.options(name).pop() {
        Some(option) => (Some(option.value.clone()), option.location),
        None => (None, stanza.location),
    };
    let mut found: Vec<_> = stanzas.into_iter().map(value).collect();
    // The top levels of all files are merged.
    if section == Section::Top && found.iter().any(|(value, _)| value.is_some()) {
        found.retain(|(value, _)| value.is_some());
    }
    found
}
