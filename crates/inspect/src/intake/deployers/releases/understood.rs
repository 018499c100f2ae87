//! The files of Kubernetes and Helm that are at most about a client of the server.

use super::files::{File, ReleaseFiles};
use super::follow::FoundReleases;
use crate::intake::deployed::Deployed;
use std::collections::HashSet;
use std::path::PathBuf;

/// With one of these, a file that mentions the server may be more than its client.
const TELLING: &str = "raft snapshot,raft/snapshot,vault-backup,backup-vault,unseal,audit enable,sys/audit,\
                       auto_auth,sys/health,velero.io/v,LOCAL_CONFIG, raft:, standalone:";

pub fn paths(all: &[Deployed], found: &FoundReleases, files: &ReleaseFiles) -> Vec<PathBuf> {
    let taken: HashSet<_> = all.iter().flat_map(|one| &one.files).map(|file| &file.path).collect();
    let are_configured = all.iter().all(|one| !one.configurations.is_empty());
    let is_understood = |file: &&File| {
        let is_reached = found.reached.contains(&file.path);
        let chart = files.chart_of_template(file);
        if found.server_files.contains(&file.source.file)
            || is_reached && chart.is_some_and(|chart| files.is_official_copy(chart.folder()))
        {
            return true;
        }
        let is_of_helm = file.name.contains("values") || chart.is_some();
        let is_of_kubernetes = (file.is_data() || file.name.ends_with(".tpl"))
            && (is_reached || is_of_helm || file.has("apiVersion:"));
        // Such as the configuration of a base, which an overlay has replaced.
        let is_spare = is_reached && are_configured;
        is_of_kubernetes && (is_spare || !file.has("listener \"")) && !is_telling(file)
    };
    let paths = files.all.iter().filter(is_understood).map(|file| &file.source.file);
    paths.filter(|path| !taken.contains(path)).cloned().collect()
}

fn is_telling(file: &File) -> bool {
    let lines = || file.source.text.lines().filter(|line| !line.trim_start().starts_with('#'));
    let has = |word: &str| file.has(word) && lines().any(|line| line.contains(word));
    let is_broken = file.matters && file.documents().is_empty() && file.fault().is_some();
    is_broken || has("alert:") || file.mentions_server && TELLING.split(',').any(has)
}
