//! `vaultquake scenarios`: lists the included scenarios with their requirements, and copies them for editing.

mod copy;
mod requirements;

use crate::cli::args::{ScenariosArgs, ScenariosCommand};
use crate::exit::Exit;
use crate::frontend::{errln, outln, print_json};
use requirements::{minutes, requirements, server};
use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::Path;
use vaultquake_model::{Scenario, Suite};
use vaultquake_scenario::{
    FileErrors, as_typed, estimated_duration, load_scenario, load_suite, shipped_scenarios, shipped_suites,
};

pub fn scenarios(args: &ScenariosArgs) -> Exit {
    if let Some(ScenariosCommand::Copy(args)) = &args.command {
        return copy::copy(args);
    }
    let all = match shipped() {
        Ok(all) => all,
        Err(errors) => {
            errln!("{errors}");
            return Exit::Trouble;
        }
    };
    let rows: Vec<&Row> = all.iter().filter(|row| row.is_wanted(args)).collect();
    if rows.is_empty() {
        let tags: BTreeSet<_> = all.iter().flat_map(|row| &row.tags).map(String::as_str).collect();
        let tags = tags.into_iter().collect::<Vec<_>>().join(", ");
        errln!("vaultquake: no scenario matches; `vaultquake scenarios` lists all; possible tags: {tags}");
        return Exit::Usage;
    }
    outln!("{}", render(&rows));
    print_json(&rows);
    Exit::Pass
}

/// One scenario or suite.
#[derive(serde::Serialize)]
pub struct Row {
    /// The name to type after `run`.
    pub name: String,
    pub minutes: u64,
    pub summary: String,
    pub requirements: Vec<String>,
    tags: Vec<String>,
}

impl Row {
    fn is_wanted(&self, args: &ScenariosArgs) -> bool {
        let Row { name, summary, requirements, tags, .. } = self;
        let text = format!("{name} {summary} {} {}", requirements.join(" "), tags.join(" ")).to_lowercase();
        let has_word =
            args.words.is_empty() || args.words.iter().any(|word| text.contains(&word.to_lowercase()));
        has_word && args.tag.as_ref().is_none_or(|tag| tags.contains(tag))
    }
}

pub fn shipped() -> Result<Vec<Row>, FileErrors> {
    let name = |path: &Path| as_typed(path).display().to_string();
    let paths = shipped_suites();
    let suites = paths.iter().map(|path| load_suite(path)).collect::<Result<Vec<Suite>, _>>()?;
    let mut rows = Vec::new();
    for path in shipped_scenarios() {
        let scenario = load_scenario(&path)?;
        let (backend, mut requirements) = requirements(&scenario);
        requirements.extend(server(&path, &suites).map(|server| format!("--server {server}")));
        let minutes = minutes(estimated_duration(&scenario, backend));
        let Scenario { summary, tags, .. } = scenario;
        rows.push(Row { name: name(&path), minutes, summary, requirements, tags });
    }
    rows.extend(paths.iter().zip(suites).map(|(path, suite)| Row {
        name: name(path),
        minutes: minutes(suite.within),
        summary: suite.summary,
        requirements: Vec::new(),
        tags: Vec::new(),
    }));
    Ok(rows)
}

/// One line for each scenario, grouped by folder.
fn render(rows: &[&Row]) -> String {
    let split = |row: &Row| match row.name.rsplit_once('/') {
        Some((folder, name)) => (folder.to_owned(), name.to_owned()),
        None => ("suites".to_owned(), row.name.clone()),
    };
    let width = rows.iter().map(|row| split(row).1.len()).max().unwrap_or(0);
    let mut text = String::new();
    let mut last = String::new();
    for row in rows {
        let (folder, name) = split(row);
        if folder != last {
            let _ = writeln!(text, "{folder}");
        }
        let requirements = if row.requirements.is_empty() {
            String::new()
        } else {
            format!(" [needs {}]", row.requirements.join(", "))
        };
        let _ = writeln!(text, "  {name:<width$}  {:>2} min  {}{requirements}", row.minutes, row.summary);
        last = folder;
    }
    text + "\n`vaultquake run NAME` runs one; `vaultquake scenarios copy NAME` copies it here, so that you \
            can edit it."
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_list_shows_the_requirements() {
        let all = shipped().unwrap();
        let of = |name: &str| all.iter().find(|row| row.name == name).unwrap();
        let requirements = |name: &str| of(name).requirements.join(", ");
        assert_eq!(requirements("failover/leader-kill"), "");
        assert_eq!(requirements("disk/audit-full"), "root");
        assert_eq!(requirements("disk/slow-leader"), "--backend docker, root");
        assert_eq!(requirements("resource/oom-follower"), "--backend docker");
        assert_eq!(requirements("network/lossy-link"), "--backend docker, root, nftables");
        assert_eq!(requirements("partition/leader-isolated"), "");
        assert_eq!(requirements("leases/lease-revoked"), "PostgreSQL");
        assert_eq!(requirements("alerts/sealed"), "Prometheus");
        assert_eq!(requirements("clients/hvac-leader-kill"), "`python3 -c import hvac`");
        assert_eq!(requirements("clients/bao-leader-kill"), "");
        assert_eq!(requirements("awskms/awskms-slow"), "moto_server, --server openbao@2.6.2");
        assert_eq!((of("failover/leader-kill").minutes, of("nightly").minutes), (1, 60));
    }

    #[test]
    fn words_and_tags_filter_the_list() {
        let all = shipped().unwrap();
        let chosen = |words: &[&str], tag: Option<&str>| {
            let search_terms = words.iter().map(|word| word.to_string()).collect();
            let args = ScenariosArgs { words: search_terms, tag: tag.map(str::to_owned), command: None };
            all.iter().filter(|row| row.is_wanted(&args)).map(|row| row.name.as_str()).collect::<Vec<_>>()
        };
        assert!(chosen(&["Postgres"], None).contains(&"leases/lease-revoked"));
        assert_eq!(chosen(&["partition/"], Some("ci")), ["partition/leader-isolated"]);
        assert_eq!(chosen(&["zookeeper"], None), [""; 0]);
    }
}
