//! Chooses one deployment of the user's files, and says what the files that it lacks would add.

use std::path::PathBuf;
use vaultquake_driver::shell::shell_quote;
use vaultquake_intake::{Deployment, Edit, IntakeError, Promises, Survey, UnreadFile};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const NAMES_SHOWN_MAX: usize = 20;

/// The deployment with this name or the only one, and the files that are of no known kind.
pub fn read(paths: &[PathBuf], name: Option<&str>, edits: &[Edit]) -> Result<(Deployment, Vec<PathBuf>)> {
    choose(vaultquake_intake::survey(paths, edits).map_err(|error| refusal(&error, paths))?, paths, name)
}

/// The same deployment as it would be with these edits.
pub fn edited(own: &Deployment, paths: &[PathBuf], edits: &[Edit]) -> Result<Deployment> {
    Ok(choose(vaultquake_intake::survey_with(paths, edits, own.running.as_ref())?, paths, Some(&own.name))?.0)
}

/// Where the files describe no cluster, the way out is a sheet that does.
pub fn refusal(error: &IntakeError, paths: &[PathBuf]) -> String {
    if !error.lacks_facts() {
        return error.to_string();
    }
    format!(
        "{error}\nAny deployment can be assessed from a sheet of its facts. Write one, and answer its \
         questions:\n  {}",
        command_for_sheet(paths, None)
    )
}

/// The command that writes a sheet to where the next assessment of these paths finds it.
pub fn command_for_sheet(paths: &[PathBuf], name: Option<&str>) -> String {
    let folder = paths
        .iter()
        .find(|path| path.is_dir() && !path.join("index.json").exists())
        .cloned()
        .unwrap_or_default();
    let sheet = name.map_or("vaultquake.yaml".to_owned(), |name| format!("vaultquake-{name}.yaml"));
    let quoted = |path: &PathBuf| shell_quote(&path.to_string_lossy());
    let choice = name.map(|name| format!(" --env {}", shell_quote(name))).unwrap_or_default();
    let paths = String::from_iter(paths.iter().map(|path| format!(" {}", quoted(path))));
    format!("vaultquake assess{paths}{choice} --plan --write {}", quoted(&folder.join(sheet)))
}

/// Without a name it is the only deployment that is no example.
pub fn choose(survey: Survey, paths: &[PathBuf], name: Option<&str>) -> Result<(Deployment, Vec<PathBuf>)> {
    let mut all = survey.deployments;
    all.sort_by_key(|deployment| deployment.is_example);
    let chosen = match (name, &all[..]) {
        (Some(name), _) => all.iter().position(|deployment| deployment.name == name).or_else(|| {
            let mut called =
                (0..all.len()).filter(|index| all[*index].aliases.iter().any(|alias| alias == name));
            called.next().filter(|_| called.next().is_none() && !name.is_empty())
        }),
        (None, [first, second, ..]) if first.is_example == second.is_example => None,
        (None, _) => Some(0),
    };
    if let Some(chosen) = chosen {
        let mut deployment = all.swap_remove(chosen);
        // Who names a file expects it to count.
        let is_named =
            |file: &PathBuf| paths.iter().any(|path| path.strip_prefix(".").unwrap_or(path) == file);
        let (named, ignored): (Vec<_>, Vec<_>) = survey.ignored.into_iter().partition(is_named);
        deployment.not_understood.retain(|file| !is_named(&file.path));
        let why = "it is of no kind that can be assessed; render it if it is a template, or leave it out";
        deployment.unread.extend(named.into_iter().map(|path| UnreadFile { path, why: why.to_owned() }));
        for UnreadFile { path, why } in &mut deployment.unread {
            if let Some(rest) = why.strip_prefix(&format!("{}:", path.display())) {
                *why =
                    if rest.starts_with(' ') { rest.trim_start().to_owned() } else { format!("line {rest}") };
            }
        }
        return Ok((deployment, ignored));
    }
    let line = |it: &Deployment| {
        format!("\n  --env {}    {} at {}", shell_quote(&it.name), it.deployed_by, it.place)
    };
    let mut names: String = all.iter().take(NAMES_SHOWN_MAX).map(line).collect();
    if all.len() > NAMES_SHOWN_MAX {
        names += &format!("\n  and {} more; name a smaller folder", all.len() - NAMES_SHOWN_MAX);
    }
    match name {
        Some(name) => bail!("the files have no deployment `{name}`; choose one of these:{names}"),
        None => {
            bail!("the files describe {} deployments, which are never mixed; choose one:{names}", all.len())
        }
    }
}

pub fn missing(deployment: &Deployment) -> Vec<String> {
    let kinds = [
        (
            deployment.promises == Promises::default(),
            "Your SLO, RTO, RPO and rates of events, in a vaultquake.yaml, would replace our guesses.",
        ),
        (
            deployment.running.is_none(),
            "The running cluster, with --cluster, would add its size, its voters and its disks.",
        ),
        (
            deployment.running.as_ref().is_some_and(|record| record.history.is_none()),
            "Your Prometheus, with --prometheus, would add real rates of events.",
        ),
        (
            deployment.clients.is_empty(),
            "The configuration of an Agent or Proxy would show whether it comes back by itself.",
        ),
        (deployment.rules.is_none(), "Alert rules would show which outages page nobody."),
        (
            deployment.audit_logs.is_empty(),
            "An audit log would add your mix of requests, the growth of leases, and the number of writes at \
             stake.",
        ),
        (
            deployment.snapshots.is_empty() && deployment.facts.storage_type() == "raft",
            "A snapshot with its keys would add the restore drill, and a calendar of what expires.",
        ),
    ];
    kinds.into_iter().filter(|(is_missing, _)| *is_missing).map(|(_, adds)| adds.to_owned()).collect()
}

pub fn limits(deployment: &Deployment) -> Vec<String> {
    let has_kms = deployment.server.config.seal.as_deref().is_some_and(|seal| seal != "static");
    let limits = [
        (
            deployment.running.is_some(),
            "All nodes ran on one machine, under a light load. Only the drill of the takeover has a filled \
             store, and that has none of your secrets.",
        ),
        (
            deployment.running.is_none(),
            "All nodes ran on one machine, under a light load and with a nearly empty store. Production's \
             latency, capacity and data are not in these times.",
        ),
        (
            true,
            "The forecast counts only the events of the table. Mistakes of operators, bad releases, expired \
             certificates and the network to your clients are not in it.",
        ),
        (
            true,
            "Links are cut by TCP proxies. A network that drops packets can add some seconds to a failover.",
        ),
        (has_kms, "A transit server on this machine stood in for your KMS."),
        (
            deployment.is_on_kubernetes,
            "The servers ran as processes, so scheduling, volumes and evictions were only read from the \
             files. `run --backend kubernetes` tries them.",
        ),
        (
            deployment.rules.is_some(),
            "The rules ran with shorter waiting times, and saw only the servers' own metrics. Whether a \
             page reaches a person was not tested.",
        ),
    ];
    limits.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text.to_owned()).collect()
}
