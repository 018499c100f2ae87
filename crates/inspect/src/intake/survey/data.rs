//! Finds a configuration that is given as data, as in the pillars of Salt and in Hiera. Nothing shows how it
//! is rendered, so all that follows from it is a guess.

use super::content::has_ending;
use crate::intake::deployed::Deployed;
use crate::intake::server::{self, shape};
use crate::intake::yaml_tree::{self, Node};
use crate::intake::{Fact, FileRole, Source};
use vaultquake_model::Version;

pub fn find(source: &Source) -> Option<Deployed> {
    if !has_ending(&source.file, "yaml yml sls") || !source.text.contains("listener:") {
        return None;
    }
    yaml_tree::documents(source).ok()?.iter().find_map(below)
}

fn below(parent: &Node) -> Option<Deployed> {
    parent.children().find_map(|child| deployed(child, parent).or_else(|| below(child)))
}

fn deployed(data: &Node, parent: &Node) -> Option<Deployed> {
    data.get("listener")?;
    let text = server::of_data(&data.to_json(), &data.location)?;
    shape(&text.source.text).filter(|shape| shape.has_storage)?;
    let mut deployed = Deployed::new("a configuration that is given as data", data.location.clone());
    deployed.take(&data.location.file, FileRole::ServerConfiguration);
    deployed.configurations = vec![vec![text]];
    if let Some(version) = parent.text("version").filter(|version| Version::parse(version).is_some()) {
        deployed.facts.version = Fact::guessed(version.to_owned(), "it stands beside the configuration");
    }
    Some(deployed)
}
