//! Finds the texts of server configurations, and puts those together that one server reads.

use super::content::has_ending;
use super::recognise::{DetectedKind, File};
use super::scopes::Scopes;
use crate::intake::Source;
use crate::intake::embedded::embedded;
use crate::intake::location::{Location, PRODUCTION, environment_in};
use crate::intake::server::{ServerText, Shape, mentions_stanza, shape};
use crate::intake::template::{Variables, render, script_variables};
use std::collections::{BTreeMap, BTreeSet};

/// A heredoc in cloud-init in Terraform has three levels.
const NESTING_MAX: usize = 4;
/// Such a file may hold a configuration, but is none.
const HOLDERS: &str = "sh bash tf yml yaml py rb ps1 nomad";

#[derive(Clone)]
pub struct Piece {
    pub text: ServerText,
    pub location: Location,
    shape: Shape,
    /// The environment with whose variables it was rendered, if those of others give another text.
    environment: Option<String>,
    /// Pieces with the same one may be read together: a folder or a script.
    container: Vec<String>,
    /// Whether the file has nothing but this text, as it is.
    is_literal: bool,
}

/// The pieces of one server, in the order in which it reads them.
pub struct Draft {
    pub pieces: Vec<Piece>,
    /// The location of the piece that only this server has.
    pub location: Location,
    pub environment: Option<String>,
}

impl Draft {
    /// Why the server may get another configuration.
    pub fn uncertainty(&self) -> Option<&'static str> {
        if !self.pieces.iter().all(|piece| piece.is_literal) {
            return Some("nothing shows how that text reaches a server");
        }
        let is_split = self.pieces.len() > 1 && !self.pieces.iter().all(Piece::is_in_configuration_folder);
        if is_split { Some("nothing shows that a server reads these files together") } else { None }
    }
}

impl Piece {
    /// Such as `vault.d`, which a server reads whole.
    fn is_in_configuration_folder(&self) -> bool {
        self.container.last().is_some_and(|folder| folder.ends_with(".d"))
    }
}

pub fn drafts(files: &[File], scopes: &Scopes) -> Vec<Draft> {
    let mut containers: BTreeMap<_, Vec<Piece>> = BTreeMap::new();
    for piece in files.iter().flat_map(|file| pieces_of(file, scopes)) {
        containers.entry(piece.container.clone()).or_default().push(piece);
    }
    let mut drafts = Vec::new();
    let mut loose = Vec::new();
    for pieces in containers.into_values() {
        let mut environments: BTreeSet<_> = pieces.iter().map(|piece| piece.environment.clone()).collect();
        if environments.len() > 1 {
            environments.remove(&None);
        }
        for environment in environments {
            let holds = |piece: &&Piece| piece.environment.is_none() || piece.environment == environment;
            let (servers, left) = combine(&pieces.iter().filter(holds).collect::<Vec<_>>());
            drafts
                .extend(servers.into_iter().map(|draft| Draft { environment: environment.clone(), ..draft }));
            loose.extend(left);
        }
    }
    for draft in drafts.iter_mut().filter(|draft| !draft.pieces.iter().any(|piece| piece.shape.has_listener))
    {
        let is_shared = |piece: &&Piece| {
            piece.location.environment().is_none_or(|name| Some(name) == draft.location.environment())
        };
        let shared = loose.iter().filter(|piece| piece.shape.has_listener).filter(is_shared);
        if let Some(nearest) = shared.max_by_key(|piece| piece.location.nearness(&draft.location)) {
            let beside = loose.iter().filter(|piece| piece.container == nearest.container);
            draft.pieces.splice(..0, beside.cloned());
        }
    }
    drafts
}

/// The servers of one container, and the pieces that are left.
fn combine(pieces: &[&Piece]) -> (Vec<Draft>, Vec<Piece>) {
    let draft = |main: &Piece, pieces: Vec<&Piece>| Draft {
        pieces: pieces.into_iter().cloned().collect(),
        location: main.location.clone(),
        environment: None,
    };
    let having = |has: fn(&Shape) -> bool| {
        pieces.iter().copied().filter(|piece| has(&piece.shape)).collect::<Vec<_>>()
    };
    // Beside a template that includes others, those that it does not include are alternatives.
    let including: Vec<_> = pieces.iter().filter(|piece| !piece.text.includes.is_empty()).collect();
    if !including.is_empty() {
        let with_included = |main: &&&Piece| {
            let is_included =
                |piece: &&Piece| main.text.includes.iter().any(|name| piece.text.source.file.ends_with(name));
            draft(main, [**main].into_iter().chain(pieces.iter().copied().filter(is_included)).collect())
        };
        return (including.iter().map(with_included).collect(), Vec::new());
    }
    let with_storage = having(|shape| shape.has_storage);
    let with_address = having(|shape| shape.has_address);
    let is_read_whole = pieces.first().is_some_and(|piece| piece.is_in_configuration_folder());
    let owns = match with_storage[..] {
        [] => return (Vec::new(), pieces.iter().copied().cloned().collect()),
        [only] if with_address.len() > 1 && !only.shape.has_address => with_address,
        // A later file may replace the storage of an earlier one.
        [.., last]
            if is_read_whole && with_address.len() < 2 && having(|shape| shape.has_listener).len() < 2 =>
        {
            vec![last]
        }
        _ => with_storage,
    };
    let is_own = |piece: &Piece| owns.iter().any(|main| std::ptr::eq(*main, piece));
    let mut drafts = Vec::new();
    let mut used = BTreeSet::new();
    for node_variables in &owns {
        let fits = |piece: &&Piece| {
            piece
                .location
                .environment()
                .is_none_or(|name| Some(name) == node_variables.location.environment())
        };
        let shared: Vec<_> = pieces.iter().copied().filter(|piece| !is_own(piece)).filter(fits).collect();
        let seals = shared.iter().chain([node_variables]).filter(|piece| piece.shape.has_seal).count();
        // Elsewhere, files with several seals are alternatives, of which nothing shows the one in use.
        let is_read = |piece: &Piece| is_read_whole || seals < 2 || !piece.shape.has_seal;
        let is_shared =
            |piece: &Piece| is_read(piece) && shared.iter().any(|other| std::ptr::eq(*other, piece));
        let read = (0..pieces.len())
            .filter(|at| std::ptr::eq(pieces[*at], *node_variables) || is_shared(pieces[*at]));
        let read: Vec<_> = read.collect();
        drafts.push(draft(node_variables, read.iter().map(|at| pieces[*at]).collect()));
        used.extend(read);
    }
    (drafts, (0..pieces.len()).filter(|at| !used.contains(at)).map(|at| pieces[at].clone()).collect())
}

fn pieces_of(file: &File, scopes: &Scopes) -> Vec<Piece> {
    let Some(source) = file.source().filter(|source| mentions_stanza(&source.text)) else {
        return Vec::new();
    };
    let in_file: Vec<String> = file.location.parts().map(str::to_owned).collect();
    let mut candidates: Vec<_> =
        innermost(source, 0).into_iter().map(|source| (source, in_file.clone())).collect();
    if candidates.is_empty() && !has_ending(&file.path, HOLDERS) && !source.text.starts_with("#!") {
        candidates.push((source.clone(), file.location.folders.clone()));
    }
    let mut pieces = Vec::new();
    for (candidate, container) in candidates {
        let is_whole = container != in_file;
        let variables = if is_whole { Variables::new() } else { script_variables(&source.text) };
        for (environment, mut text) in renderings(&candidate, &file.location, scopes, &variables) {
            let Some(shape) = shape(&text.source.text) else { continue };
            let is_literal = is_whole && text.source.text == candidate.text;
            // The tools that render a template drop its mark.
            text.has_byte_order_mark =
                is_literal && matches!(file.kind, DetectedKind::Text { has_byte_order_mark: true, .. });
            pieces.push(Piece {
                text,
                location: file.location.clone(),
                shape,
                is_literal,
                environment,
                container: container.clone(),
            });
        }
    }
    pieces
}

/// The embedded texts that may be a configuration, and hold none themselves.
fn innermost(source: &Source, depth: usize) -> Vec<Source> {
    let texts =
        embedded(source).into_iter().filter(|text| depth < NESTING_MAX && mentions_stanza(&text.text));
    let of_text = |text: Source| match innermost(&text, depth + 1) {
        inner if inner.is_empty() => {
            shape(&render(&text, &Variables::new()).source.text).map(|_| text).into_iter().collect::<Vec<_>>()
        }
        inner => inner,
    };
    texts.flat_map(of_text).collect()
}

fn renderings(
    source: &Source,
    at: &Location,
    scopes: &Scopes,
    own: &Variables,
) -> Vec<(Option<String>, ServerText)> {
    let bare = render(source, &Variables::new());
    let has_stanza = |line: &str| {
        ["storage", "backend", "listener", "seal"]
            .iter()
            .any(|stanza| line.trim_start().trim_start_matches('"').starts_with(stanza))
    };
    if bare.source.text == source.text
        || shape(&bare.source.text).is_none() && !source.text.lines().any(has_stanza)
    {
        return vec![(None, bare)];
    }
    let rendered = |environment: Option<&str>| {
        let mut variables = scopes.variables(at, environment);
        variables.extend(own.clone());
        render(source, &variables)
    };
    let shared = rendered(None);
    let all: Vec<_> =
        scopes.environments(at).into_iter().map(|name| (Some(name.clone()), rendered(Some(&name)))).collect();
    let is_same = |(_, text): &(_, ServerText)| {
        (&text.source.text, &text.includes, &text.peers)
            == (&shared.source.text, &shared.includes, &shared.peers)
    };
    if all.iter().all(is_same) {
        return vec![(None, shared)];
    }
    // Where only a test has variables of its own, the defaults are those of production.
    let has_production =
        all.iter().any(|(label, _)| label.as_deref().and_then(environment_in) == Some(PRODUCTION));
    all.into_iter().chain((!has_production).then(|| (Some("default".to_owned()), shared))).collect()
}
