//! Lays what the user states over what was found. A statement always counts, but none contradicts a file in
//! silence.

use super::clusters::Cluster;
use crate::intake::server::Node;
use crate::intake::template::{Variables, render};
use crate::intake::tree::normalised;
use crate::intake::{
    Basis, Code, Configuration, Fact, FactName, Facts, FileRole, PromisesFile, SheetRow, Tree, UnreadFile,
};
use vaultquake_input::InputError;

/// Gives the cluster the stated configuration, and removes the findings that a statement corrects.
pub fn apply(stated: &PromisesFile, cluster: &mut Cluster, tree: &Tree) -> Result<(), InputError> {
    let deployed = &mut cluster.deployed;
    if !stated.configuration_files.is_empty() {
        let named: Vec<_> = stated.configuration_files.iter().map(|path| normalised(path)).collect();
        let replaced = deployed.configurations.iter().flatten().next().filter(|text| {
            cluster.uncertainty.is_none()
                && !text.is_uncertain
                && !named.contains(&normalised(&text.source.file))
        });
        if let Some(text) = replaced {
            let reason = "it has a configuration, and `config` names another; if that is the right one, list \
                       this file under `reviewed`";
            deployed.unread.push(UnreadFile { path: text.source.file.clone(), reason: reason.to_owned() });
        }
        let mut texts = Vec::new();
        for path in &stated.configuration_files {
            let no_text = || InputError::new(path, "`config` names this file, and it is no configuration");
            let source = tree.get(path).ok_or_else(no_text)?;
            deployed.take(&source.file, FileRole::ServerConfiguration);
            texts.push(render(source, &Variables::new()));
        }
        deployed.configurations = vec![Node::read(texts)?.texts];
        // It settles what was only guessed.
        for fact in [&mut deployed.facts.storage, &mut deployed.facts.seal] {
            if !fact.is_known() {
                *fact = Fact::Unknown;
            }
        }
    }
    if stated.facts.configuration.value() == Some(&Configuration::Files) {
        cluster.uncertainty = None;
    }
    // This finding only repeats a fact, and its rule derives it again from the stated value.
    if corrections(&stated.facts, &deployed.facts)
        .any(|(row, _)| matches!(row.fact, FactName::Nodes | FactName::Storage))
    {
        deployed.findings.retain(|finding| finding.code != Code::TooFewReplicas);
    }
    Ok(())
}

/// Each stated row that differs from what was found, with the latter.
fn corrections(stated: &Facts, found: &Facts) -> impl Iterator<Item = (SheetRow, SheetRow)> + use<> {
    stated.sheet().into_iter().zip(found.sheet()).filter(|(stated, found)| {
        let differs = stated.value != found.value && stated.statement != found.statement;
        stated.basis == Basis::Stated && found.value.is_some() && differs
    })
}

/// The files in which something else was read than the user states.
pub fn contradicted(stated: &Facts, found: &Facts) -> Vec<UnreadFile> {
    let file = |(stated, found): (SheetRow, SheetRow)| {
        let location = found.location?;
        let reason = format!(
            "line {} gives `{}`, and {} states `{}`",
            location.line, found.statement?, stated.location?, stated.statement?
        );
        Some(UnreadFile { path: location.file, reason: reason + UnreadFile::AFTER_A_CONTRADICTION })
    };
    corrections(stated, found).filter_map(file).collect()
}
