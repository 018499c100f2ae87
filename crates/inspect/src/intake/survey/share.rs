//! Names the deployments, and decides to which of them each other file belongs.

use super::clusters::Site;
use super::recognise::File;
use crate::intake::location::{Location, names_tool, words};
use vaultquake_input::client_path::is_in;

/// Such words do not tell one deployment from another.
const COMMON_WORDS: &str = "vault openbao bao server config configs conf etc d templates template files \
                            values hcl json yaml yml j2 tpl tftpl tmpl erb sh tf roles modules docker \
                            compose";

/// A unique name for each site: the shortest of its environment, its folders and its file that no other site
/// has.
pub fn names(sites: &[&Site], root_name: &str, files: &[File]) -> Vec<String> {
    if let [only] = sites {
        let name = only.variables_of.as_deref().or(only.environment()).unwrap_or(root_name);
        return vec![Some(words(name).join("-")).filter(|name| !name.is_empty()).unwrap_or("default".into())];
    }
    let with_default = |site: &&Site| {
        let mut candidates = choices(site);
        let has_variants =
            sites.iter().any(|other| other.paths == site.paths && other.variables_of.is_some());
        if candidates[0].is_empty() && has_variants {
            candidates[0] = "default".to_owned();
        }
        candidates
    };
    let choices: Vec<_> = sites.iter().map(with_default).collect();
    let mut names: Vec<String> = Vec::new();
    for candidates in &choices {
        let is_unique = |(rank, name): &(usize, &String)| {
            // The name of a tool is the last resort, unless a sheet of facts already uses it.
            let is_wanted = !names_tool(name) || files.iter().any(|file| is_sheet_of(&file.location, name));
            is_wanted
                && !name.is_empty()
                && choices.iter().filter(|other| other[*rank] == **name).count() == 1
        };
        let unique = candidates.iter().enumerate().find(is_unique).map(|(_, name)| name);
        let name = unique.or(candidates.last().filter(|name| !name.is_empty()));
        let name = name.map_or("default", String::as_str);
        let numbered =
            (1..).map(|number| if number == 1 { name.to_owned() } else { format!("{name}-{number}") });
        names.extend(numbered.take(sites.len()).find(|name| !names.contains(name)));
    }
    names
}

pub fn choices(site: &Site) -> [String; 5] {
    let first = &site.locations[0];
    let depth = site.locations.iter().map(|other| other.nearness(first)).min().unwrap_or(0);
    let folders: Vec<_> =
        first.folders[..depth].iter().map(|name| telling(name)).filter(|name| !name.is_empty()).collect();
    let file = match site.locations.len() {
        1 => telling(&first.name),
        _ => telling(&first.parts().nth(depth).unwrap_or_default().replace(|c: char| c.is_ascii_digit(), "")),
    };
    let variables = site.variables_of.clone().unwrap_or_default();
    let joined = |parts: &[&str]| words(&parts.join("-")).join("-");
    [
        site.variables_of.as_deref().or(site.environment()).unwrap_or_default().to_owned(),
        folders.last().cloned().unwrap_or_default(),
        joined(&[&folders.join("-"), &variables]),
        file.clone(),
        joined(&[&folders.join("-"), &file, &variables]),
    ]
}

fn telling(name: &str) -> String {
    let is_telling = |word: &String| !is_in(COMMON_WORDS, word);
    words(name).into_iter().filter(is_telling).collect::<Vec<_>>().join("-")
}

pub fn nearness(location: &Location, site: &Site) -> usize {
    site.locations.iter().map(|other| other.nearness(location)).max().unwrap_or(0)
}

/// Whether the file is the sheet of facts of only this deployment.
pub fn is_sheet_of(location: &Location, name: &str) -> bool {
    location.name == format!("vaultquake-{name}.yaml")
}

/// The indexes of the sites that a file belongs to: the nearest, and of those the ones that its path names. A
/// site without a name is one that cannot be used.
pub fn owners(location: &Location, sites: &[&Site], names: &[String]) -> Vec<usize> {
    if let Some(named) = names.iter().position(|name| is_sheet_of(location, name)) {
        return vec![named];
    }
    let environment = location.environment();
    let path_words = location.parts().flat_map(words).collect::<Vec<_>>();
    let score = |(index, site): (usize, &&Site)| {
        if environment.zip(site.environment()).is_some_and(|(ours, theirs)| ours != theirs) {
            return None;
        }
        let is_named =
            names.get(index).is_some_and(|name| words(name).iter().all(|word| path_words.contains(word)));
        Some((environment.is_some() && environment == site.environment(), nearness(location, site), is_named))
    };
    let scores: Vec<_> = sites.iter().enumerate().map(score).collect();
    let best = scores.iter().flatten().max();
    (0..sites.len()).filter(|index| best.is_some() && scores[*index].as_ref() == best).collect()
}
