//! Says what the files hold instead of a deployment.

use super::content::has_ending;
use super::observations::Observation;
use super::recognise::{DetectedKind, File};
use crate::intake::address::names_the_server;
use crate::intake::yaml_tree;
use std::collections::BTreeMap;
use vaultquake_model::counted;

const KINDS_SHOWN: usize = 4;

pub fn seen(files: &[File]) -> String {
    let mut by_kind: BTreeMap<Observation, Vec<&File>> = BTreeMap::new();
    for file in files {
        if let Some(kind) = recognised_as(&file.kind).map(Observation::Other).or(file.observation) {
            by_kind.entry(kind).or_default().push(file);
        }
    }
    let line = |(kind, files): (&Observation, &Vec<&File>)| {
        let is_named = |file: &&&File| file.location.parts().any(names_the_server);
        let first = files.iter().find(is_named).unwrap_or(&files[0]);
        let cause = error_in(first).map(|error| format!(" ({error})")).unwrap_or_default();
        let more = if files.len() > 1 { Some(format!(", and {} more", files.len() - 1)) } else { None };
        format!(
            "\n  {}: {}{cause}{}",
            kind.kind(),
            first.path.to_string_lossy().replace(char::is_control, "?"),
            more.unwrap_or_default()
        )
    };
    let lines: String = by_kind.iter().take(KINDS_SHOWN).map(line).collect();
    let heading = if lines.is_empty() { "" } else { " These are about the server:" };
    format!("{}.{heading}{lines}", counted(files.len() as u64, "file"))
}

fn error_in(file: &File) -> Option<String> {
    match &file.kind {
        DetectedKind::Unusable(reason) => Some(reason.clone()),
        DetectedKind::Text { source, .. } if has_ending(&file.path, "json tfstate") => {
            let error = serde_json::from_str::<serde::de::IgnoredAny>(&source.text).err()?;
            Some(format!("line {} is not valid JSON", error.line()))
        }
        DetectedKind::Text { source, .. } if has_ending(&file.path, "yaml yml") => {
            Some(format!("line {} is not valid YAML", yaml_tree::documents(source).err()?.line))
        }
        _ => None,
    }
}

fn recognised_as(kind: &DetectedKind) -> Option<&'static str> {
    Some(match kind {
        DetectedKind::Snapshot => "a snapshot",
        DetectedKind::AuditLog => "an audit log",
        DetectedKind::Keys => "keys",
        DetectedKind::Promises(_) => {
            "a sheet that states neither `storage` nor `config`, so answer one of those questions in it"
        }
        DetectedKind::Balancer(_) => "a load balancer",
        DetectedKind::Client(_) => "an Agent or a Proxy",
        DetectedKind::Rules(_) => "alert rules",
        DetectedKind::Unusable(_) => "a file that cannot be used",
        DetectedKind::Text { .. } | DetectedKind::Other => return None,
    })
}
