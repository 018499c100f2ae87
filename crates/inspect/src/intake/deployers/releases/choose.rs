//! Makes one deployment of the servers that were found in several ways, and names the environments.

use super::bundle::agree;
use super::files::ReleaseFiles;
use super::follow::{FoundReleases, Start, StartKind};
use super::server::{Form, HelmServer};
use crate::intake::go_template::ELLIPSIS;
use crate::intake::location::environment_in;
use crate::intake::yaml_tree::Node;

/// How near a text is to what runs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Source,
    Built,
    Rendered,
    Live,
}

pub fn distinct(found: &mut FoundReleases, files: &ReleaseFiles) {
    let FoundReleases { starts, servers, server_files, .. } = found;
    server_files.extend(servers.iter().flat_map(|server| &server.origin.files).cloned());
    // A pipeline may install what a controller also has.
    let is_scripted = |server: &HelmServer| starts[server.origin.start].kind == StartKind::Script;
    servers.sort_by_key(|server| (is_scripted(server), server.origin.gaps.len()));
    let mut kept: Vec<HelmServer> = Vec::new();
    for server in servers.drain(..) {
        let is_same = |other: &HelmServer| {
            other.origin.location == server.origin.location
                && other.origin.environment(files) == server.origin.environment(files)
                && (other.content() == server.content() || is_scripted(&server) && !is_scripted(other))
        };
        if !kept.iter().any(is_same) {
            kept.push(server);
        }
    }
    let environments: Vec<_> = kept.iter().map(|server| environment(server, &kept, files)).collect();
    kept.iter_mut().zip(environments).for_each(|(server, name)| server.environment = name);
    *servers = prefer_outputs(kept, starts, files);
    for server in servers.iter_mut() {
        let start = &starts[server.origin.start];
        if start.kind == StartKind::Manifest
            && server.output.is_none()
            && stage(server, start) == Stage::Source
            && !start.file.applies_files()
            && files.kustomization(start.file.folder()).is_some()
        {
            server.origin.gap(&start.file.location(), "is not listed by the kustomization beside it");
        }
    }

    servers.sort_by_key(|server| (server.origin.location.clone(), server.environment.clone()));
}

fn stage(server: &HelmServer, start: &Start) -> Stage {
    let documents = if start.kind == StartKind::Manifest { start.file.documents() } else { &[] };
    let is_of_helm = |node: &Node| label(node, "app.kubernetes.io/managed-by") == Some("Helm");
    match &server.form {
        _ if documents.is_empty() || server.origin.is_listed => Stage::Source,
        Form::Object(node) if node.at("metadata.uid").is_some() => Stage::Live,
        Form::Object(node) if is_of_helm(node) || start.file.has("\n# Source: ") => Stage::Rendered,
        // Kustomize leaves no mark but the order of the keys.
        _ if documents.iter().all(is_sorted) => Stage::Built,
        _ => Stage::Source,
    }
}

fn is_sorted(node: &Node) -> bool {
    // It has an order of its own for digits and signs.
    let keys = node.entries().iter().map(|(key, _)| key).filter(|key| key.chars().all(char::is_alphabetic));
    keys.is_sorted() && node.children().all(is_sorted)
}

fn label<'n>(object: &'n Node, key: &str) -> Option<&'n str> {
    object.at("metadata.labels")?.get(key)?.as_text()
}

/// An output takes the place of the one source that it can have come from.
fn prefer_outputs(mut servers: Vec<HelmServer>, starts: &[Start], files: &ReleaseFiles) -> Vec<HelmServer> {
    let stage_of = |server: &HelmServer| stage(server, &starts[server.origin.start]);
    servers.sort_by_cached_key(|server| (stage_of(server), !server.origin.is_loose));
    let mut kept: Vec<(Stage, HelmServer)> = Vec::new();
    for output in servers {
        let stage = stage_of(&output);
        let release = match &output.form {
            Form::Object(node) => label(node, "app.kubernetes.io/instance"),
            _ => None,
        };
        let may_be_source = |(earlier, source): &(Stage, HelmServer)| {
            let has_no_name = source.origin.is_loose || source.name.contains(ELLIPSIS);

            let has_its_name = source.name == output.name
                || Some(&*source.name) == release
                || matches!(source.form, Form::OtherChart(_)) && output.name.starts_with(&source.name);
            let is_earlier = match stage {
                // Manifests that were rendered once may be the base of a kustomization.
                Stage::Source => source.origin.is_loose && release.is_some() && is_beside(source, &output),
                Stage::Built => *earlier < stage && has_its_name && source.origin.is_listed,
                _ => *earlier < stage && (has_its_name || has_no_name),
            };
            is_earlier
                && agree(
                    source.namespace.as_deref(),
                    output.namespace.as_deref().filter(|name| *name != "default"),
                )
        };
        let environment = output.origin.environment(files);
        let of = |index: &usize| kept[*index].1.origin.environment(files);
        let mut sources: Vec<_> = (0..kept.len()).filter(|index| may_be_source(&kept[*index])).collect();
        narrow(&mut sources, |index| {
            output.origin.location.file.ends_with(kept[*index].1.output_name(files))
        });
        sources.retain(|index| agree(of(index), environment));
        narrow(&mut sources, |index| of(index) == environment);
        narrow(&mut sources, |index| is_beside(&kept[*index].1, &output));
        narrow(&mut sources, |index| kept[*index].1.name == release.unwrap_or(&output.name));
        match sources[..] {
            [index] if stage == Stage::Source => kept[index] = (stage, output),
            [index] => {
                let mut origin = kept[index].1.origin.clone();
                origin.gaps.clone_from(&output.origin.gaps);
                origin.command.clone_from(&output.origin.command);
                origin.files.extend_from_slice(&output.origin.files);
                let environment = kept[index].1.environment.take();
                kept[index] =
                    (stage, HelmServer { output: Some(output.origin.start), origin, environment, ..output });
            }
            _ => kept.push((stage, output)),
        }
    }
    kept.into_iter().map(|(_, server)| server).collect()
}

fn is_beside(source: &HelmServer, output: &HelmServer) -> bool {
    output.origin.files.first().is_some_and(|file| file.parent() == source.origin.location.file.parent())
}

/// Keeps the preferred ones, if there are any.
fn narrow(candidates: &mut Vec<usize>, is_preferred: impl Fn(&usize) -> bool) {
    if candidates.iter().any(&is_preferred) {
        candidates.retain(is_preferred);
    }
}

/// A name on the way to it that tells its environment, or tells it from others in the same file.
fn environment(server: &HelmServer, all: &[HelmServer], files: &ReleaseFiles) -> Option<String> {
    let file = &server.origin.location.file;
    let twins: Vec<_> = all
        .iter()
        .filter(|other| other.origin.location.file == *file && !std::ptr::eq(*other, server))
        .collect();
    let usual = server.origin.environment(files);
    if twins.is_empty() || usual.is_some() && twins.iter().all(|twin| twin.origin.environment(files) != usual)
    {
        return if files.environment(file).is_none() { usual.map(str::to_owned) } else { None };
    }
    let names = |server: &HelmServer| {
        [&server.origin.names[..], server.namespace.as_slice(), std::slice::from_ref(&server.name)].concat()
    };
    let taken: Vec<_> = twins.into_iter().flat_map(names).collect();
    let unique = names(server).into_iter().filter(|name| !taken.contains(name) && !name.contains(ELLIPSIS));
    unique.min_by_key(|name| environment_in(name).is_none())
}
