//! Reads the keys that state facts.

use super::entry::{Result, SheetEntry};
use crate::intake::{
    AuditDevice, Backup, BalancerProgram, CheckProtocol, Configuration, Fact, Facts, HealthCheck, Located,
    Monitoring, Route, SHAMIR, Safeguard, Safeguards, Unsealer,
};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use vaultquake_input::configcheck::options::all_types;
use vaultquake_model::{Product, Span, Version};

pub const COUNTS: RangeInclusive<u8> = 1..=99;
pub const ROUTE_KEYS: [&str; 9] = [
    "check",
    "path",
    "statuses",
    "interval",
    "timeout",
    "unhealthy_after",
    "healthy_after",
    "fails_open",
    "closes_connections",
];

pub fn facts(file: SheetEntry) -> Result<Facts> {
    let server = stated(file, "server", server)?;
    let version = match server.clone() {
        Fact::Stated((_, Some(version)), location) => Fact::Stated(version, location),
        _ => Fact::Unknown,
    };
    let unsealers = [("people", Unsealer::People), ("program", Unsealer::Program), ("seal", Unsealer::Seal)];
    Ok(Facts {
        product: server.map(|(product, _)| product),
        version,
        names_enterprise: false,
        nodes: stated(file, "nodes", |entry| entry.count(COUNTS))?,
        non_voters: stated(file, "non_voters", |entry| entry.count(0..=*COUNTS.end()))?,
        zones: stated(file, "zones", |entry| entry.count(COUNTS))?,
        storage: stated(file, "storage", stanza_type)?,
        seal: stated(file, "seal", stanza_type)?,
        configuration: stated(file, "config", |entry| {
            Ok(if entry.value == "defaults" { Configuration::Defaults } else { Configuration::Files })
        })?,
        unseal: stated(file, "unseal", |entry| entry.one_of("value", &unsealers))?,
        restarts: stated(file, "restarts", SheetEntry::flag)?,
        route: stated(file, "route", route)?,
        leader_service: None,
        pods: None,
        reported_options: None,
        audit: stated(file, "audit", audit)?,
        backup: stated(file, "backup_every", |entry| match entry.written().as_str() {
            "never" | "none" => Ok(Backup::None),
            _ => entry.span().map(Backup::Every),
        })?,
        monitoring: stated(file, "monitoring", monitoring)?,
        safeguards: file.optional("safeguards", safeguards)?.unwrap_or_default(),
    })
}

fn safeguards(entry: SheetEntry) -> Result<Safeguards> {
    let entry = entry.mapping("a mapping such as `{ backup_off_nodes: true }`")?;
    entry.allow_only(&Safeguard::ALL.map(|guard| guard.describe().key))?;
    let mut all = Safeguards::default();
    for guard in Safeguard::ALL {
        all.add(guard, stated(entry, guard.describe().key, SheetEntry::flag)?);
    }
    Ok(all)
}

fn stated<'f, T>(
    file: SheetEntry<'f>,
    key: &str,
    read: impl FnOnce(SheetEntry<'f>) -> Result<T>,
) -> Result<Fact<T>> {
    Ok(file.optional(key, |entry| Ok(Fact::Stated(read(entry)?, entry.location())))?.unwrap_or_default())
}

/// The files that `config` names.
pub fn configuration_files(entry: SheetEntry) -> Result<Vec<PathBuf>> {
    if entry.value == "defaults" || entry.value == "files" {
        return Ok(Vec::new());
    }
    let folder = entry.path.parent().unwrap_or(Path::new(""));
    let form = "`defaults`, `files`, or the paths of existing files, starting from the folder of this file";
    let path = |item: SheetEntry| Some(folder.join(item.value.as_str()?)).filter(|path| path.is_file());
    entry.items().map(|item| path(item).ok_or_else(|| entry.must_be(form))).collect()
}

fn server(entry: SheetEntry) -> Result<(Product, Option<String>)> {
    let text = entry.written();
    let (name, version) = text.split_once('@').unzip();
    let name = name.unwrap_or(&text);
    let product = Product::ALL.into_iter().find(|product| product.name().eq_ignore_ascii_case(name));
    let product =
        if version.is_none_or(|version| Version::parse(version).is_some()) { product } else { None };
    let form = "`vault` or `openbao`, with or without a version; write for example `server: vault@1.21.4`";
    let version = version.map(|version| version.trim_start_matches('v').to_owned());
    Ok((product.ok_or_else(|| entry.must_be(form))?, version))
}

pub fn stanza_types(stanza: &str) -> Vec<&'static str> {
    let mut types = all_types(stanza);
    if stanza == "seal" {
        types.insert(SHAMIR);
    }
    types.into_iter().collect::<Vec<_>>()
}

fn stanza_type(entry: SheetEntry) -> Result<String> {
    let types = stanza_types(entry.key).into_iter().map(|name| (name, name.to_owned()));
    entry.one_of(entry.key, &types.collect::<Vec<_>>())
}

fn audit(entry: SheetEntry) -> Result<Vec<Located<AuditDevice>>> {
    if entry.value == "none" {
        return Ok(Vec::new());
    }
    let device = |(item, number): (SheetEntry, usize)| {
        // The file names no folders, so two files are not claimed to share a disk.
        let file = AuditDevice::File(format!("audit-{number}").into());
        let devices = [file, AuditDevice::Stdout, AuditDevice::Socket, AuditDevice::Syslog];
        let value = item.one_of("audit device", &devices.map(|device| (device.name(), device)))?;
        Ok(Located { value, location: entry.location() })
    };
    entry.items().zip(1..).map(device).collect()
}

fn monitoring(entry: SheetEntry) -> Result<Monitoring> {
    if entry.value.is_object() {
        entry.allow_only(&["pages_after"])?;
        return entry.required("pages_after", "2m")?.span().map(Monitoring::PagesAfter);
    }
    let named = entry.one_of("value", &[("none", Monitoring::None), ("rules", Monitoring::Rules)]);
    named.map_err(|_| entry.must_be("`none`, `rules`, or a time such as `{ pages_after: 2m }`"))
}

fn route(entry: SheetEntry) -> Result<Route> {
    if !entry.value.is_object() {
        let routes = [
            ("direct", Route::Direct),
            ("leader", Route::Leader),
            ("haproxy", Route::Program(BalancerProgram::Haproxy)),
            ("nginx", Route::Program(BalancerProgram::Nginx)),
        ];
        let form = "`direct`, `leader`, `haproxy`, `nginx`, or a health check such as \
                    `{ check: https, path: /v1/sys/health, interval: 10s, unhealthy_after: 2 }`";
        return entry.one_of("route", &routes).map_err(|_| entry.must_be(form));
    }
    entry.allow_only(&ROUTE_KEYS)?;
    let protocols = [
        ("https", Some(CheckProtocol::Https)),
        ("http", Some(CheckProtocol::Http)),
        ("tcp", Some(CheckProtocol::Tcp)),
        ("none", None),
    ];
    let protocol = entry.required("check", "https")?.one_of("check", &protocols)?;
    let check = protocol.map(|protocol| health_check(entry, protocol)).transpose()?;
    Ok(Route::Balanced { name: "your load balancer".to_owned(), check })
}

fn health_check(route: SheetEntry, protocol: CheckProtocol) -> Result<HealthCheck> {
    let time = |entry: SheetEntry| {
        let time =
            Some(entry.span()?).filter(|time| time.as_ms() >= 100.0 && *time <= Span::from_secs(86_400));
        time.ok_or_else(|| entry.must_be("a time from 100ms to 1d"))
    };
    let threshold = |entry: SheetEntry| entry.count(COUNTS).map(u32::from);
    let interval = time(route.required("interval", "10s")?)?;
    let unhealthy_after = threshold(route.required("unhealthy_after", "2")?)?;
    Ok(HealthCheck {
        protocol,
        path: match protocol {
            CheckProtocol::Tcp => String::new(),
            CheckProtocol::Http | CheckProtocol::Https => path(route.required("path", "/v1/sys/health")?)?,
        },
        statuses: route.optional("statuses", statuses)?.unwrap_or_else(|| vec![200..=200]),
        interval,
        timeout: route.optional("timeout", time)?.unwrap_or(interval),
        unhealthy_after,
        healthy_after: route.optional("healthy_after", threshold)?.unwrap_or(unhealthy_after),
        fails_open: route.optional("fails_open", SheetEntry::flag)?.unwrap_or(false),
        closes_connections: route.optional("closes_connections", SheetEntry::flag)?.unwrap_or(false),
    })
}

fn path(entry: SheetEntry) -> Result<String> {
    let is_path = |path: &String| path.starts_with('/') && path.chars().all(|c| c.is_ascii_graphic());
    Some(entry.written()).filter(is_path).ok_or_else(|| entry.must_be("a path such as `/v1/sys/health`"))
}

fn statuses(entry: SheetEntry) -> Result<Vec<RangeInclusive<u16>>> {
    let status = |text: &str| text.trim().parse().ok().filter(|status| (100..600).contains(status));
    let range = |text: &str| {
        let (first, last) = text.split_once('-').unwrap_or((text, text));
        Some(status(first)?..=status(last)?).filter(|range| !range.is_empty())
    };
    let all = entry.items().map(SheetEntry::written).collect::<Vec<_>>().join(",");
    let ranges: Option<_> = all.split(',').map(range).collect();
    ranges.ok_or_else(|| entry.must_be("a list of statuses such as `[200-299, 429]`"))
}
