//! The parsed files of each module.

use crate::intake::tree::{file_name, folder_of, normalised};
use crate::intake::{Source, SourceLocation, Tree};
use hcl_edit::Span;
use hcl_edit::expr::Expression;
use hcl_edit::structure::{Block, Body};
use std::collections::BTreeMap;
use std::path::PathBuf;
use vaultquake_input::client_path::is_in;

/// The blocks that are evaluated, or known to change no resource.
const MODELLED: &str = "terraform provider variable locals output module resource data ephemeral moved import \
                        removed check";

/// Turns the offsets of the parser into places.
pub struct Lines {
    pub start: SourceLocation,
    ends: Vec<usize>,
}

impl Lines {
    pub fn new(start: SourceLocation, text: &str) -> Self {
        Self { start, ends: text.match_indices('\n').map(|(offset, _)| offset).collect() }
    }

    pub fn line(&self, item: &impl Span) -> usize {
        let offset = item.span().map_or(0, |span| span.start);
        self.start.line + self.ends.partition_point(|end| *end < offset)
    }

    pub fn location(&self, item: &impl Span) -> SourceLocation {
        SourceLocation { file: self.start.file.clone(), line: self.line(item) }
    }
}

pub struct File {
    pub lines: Lines,
    pub body: Body,
}

impl File {
    /// The error is the place alone, because the parser's message quotes the line.
    pub fn parse(source: &Source) -> Result<Self, SourceLocation> {
        let text = &*source.text;
        let body = text.parse::<Body>().map_err(|error| source.location(error.location().line()))?;
        Ok(Self { lines: Lines::new(source.location(1), text), body })
    }
}

#[derive(Default)]
pub struct Module {
    pub folder: PathBuf,
    pub files: Vec<File>,
    /// Files with an error, files in JSON, files that override others, and blocks of unknown types.
    pub skipped: Vec<SourceLocation>,
}

/// The modules, by their normalised folders.
pub type Modules = BTreeMap<PathBuf, Module>;

#[derive(Clone, Copy)]
pub struct Declaration<'m> {
    pub lines: &'m Lines,
    pub block: &'m Block,
}

impl<'m> Declaration<'m> {
    pub fn label(self, index: usize) -> &'m str {
        self.block.labels.get(index).map_or("", |label| label.as_str())
    }

    pub fn argument(self, name: &str) -> Option<&'m Expression> {
        self.block.body.get_attribute(name).map(|attribute| &attribute.value)
    }

    pub fn location(self) -> SourceLocation {
        self.lines.location(&self.block.ident)
    }
}

impl Module {
    pub fn blocks<'m>(&'m self, kind: &'m str) -> impl Iterator<Item = Declaration<'m>> {
        self.files.iter().flat_map(move |file| {
            file.body.get_blocks(kind).map(|block| Declaration { lines: &file.lines, block })
        })
    }

    /// The folder of a module that this one calls, unless it has to be fetched.
    pub fn callee(&self, call: Declaration) -> Option<PathBuf> {
        let source = call.argument("source")?.as_str()?;
        if source.starts_with('.') { Some(normalised(&self.folder.join(source))) } else { None }
    }
}

pub fn modules(tree: &Tree) -> Modules {
    let mut modules = Modules::new();
    for source in tree.sources() {
        let name = file_name(&source.file);
        let endings = [".tf", ".tofu", ".tf.json", ".tofu.json"];
        let Some(stem) = endings.iter().find_map(|ending| name.strip_suffix(ending)) else { continue };
        if name.ends_with(".tf") && tree.get(&source.file.with_extension("tofu")).is_some() {
            continue;
        }
        let folder = folder_of(&source.file);
        let module = modules.entry(folder.clone()).or_insert_with(|| Module { folder, ..Module::default() });
        let has_effect = |block: &Block| {
            !matches!(block.ident.as_str(), "terraform" | "provider")
                || block.body.has_blocks("features")
                || block.body.has_blocks("required_providers")
        };
        match File::parse(source) {
            Ok(file) if stem.rsplit('_').next() == Some("override") && file.body.blocks().any(has_effect) => {
                module.skipped.push(source.location(1));
            }
            Ok(file) => {
                let unknown = file.body.blocks().find(|block| !is_in(MODELLED, block.ident.as_str()));
                module.skipped.extend(unknown.map(|block| file.lines.location(&block.ident)));
                module.files.push(file);
            }
            Err(location) => module.skipped.push(location),
        }
    }
    modules
}
