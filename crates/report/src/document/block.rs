//! The parts of a document. A paragraph, list or table without content is not shown.

use super::Format;
use vaultquake_model::Verdict;

pub enum Block {
    Group(Vec<Block>),
    Title(String),
    /// The head of a report.
    Banner {
        verdict: Verdict,
        word: String,
        title: Text,
        body: Box<Block>,
    },
    Section(SectionKind, Text, Box<Block>),
    Paragraph(ParagraphKind, Text),
    /// Each item with what belongs below it.
    List(Vec<(Text, Block)>),
    /// The same, counted from 1.
    Numbered(Vec<(Text, Block)>),
    Table(Table),
    /// Names and values, side by side.
    Facts(Vec<(&'static str, String)>),
    Command(String),
    /// The lines of one command, which is pasted as a whole.
    Script(Vec<String>),
    /// Lines of a journal or a log.
    Evidence(Vec<String>),
    /// In a terminal, indented by so many more columns.
    Indented(usize, Box<Block>),
    /// An empty line in a terminal.
    Gap,
    /// Names and values, one below the other. Only pages show this and the following blocks.
    Definitions(Vec<(&'static str, String)>),
    /// SVG from `chart`, which escapes its own text.
    Svg(String),
    /// The same, with a version for phones.
    Chart {
        wide: String,
        narrow: String,
    },
    /// Charts side by side, each with its title.
    Grid(Vec<(String, Block)>),
    Footer(&'static str),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SectionKind {
    Main,
    Sub,
    /// One of several of a kind, with a rule between them.
    Article,
    Folded,
    /// It can be folded on a page.
    Unfolded,
}

#[derive(Clone, Copy)]
pub enum ParagraphKind {
    Normal,
    /// The sentence that sums a report up.
    Lead,
    Small,
    /// Small print that only pages have room for.
    Caption,
    /// A terminal indents its further lines.
    Hanging,
    /// A terminal does not wrap it.
    Line,
    /// A terminal cuts it at its edge.
    CutLine,
}

/// A [`Block::Group`] of blocks, optional blocks and tables.
#[macro_export]
macro_rules! group {
    ($($part:expr),* $(,)?) => {
        $crate::document::Block::Group(vec![$($crate::document::Block::from($part)),*])
    };
}
pub use group;

impl From<Option<Block>> for Block {
    fn from(block: Option<Block>) -> Self {
        block.unwrap_or(Block::Group(Vec::new()))
    }
}

impl From<Table> for Block {
    fn from(table: Table) -> Self {
        let more = more(table.left_out, 0, table.rest);
        group![(!table.rows.is_empty()).then_some(Block::Table(table)), more]
    }
}

impl SectionKind {
    pub fn titled(self, title: impl Into<Text>, body: impl Into<Block>) -> Block {
        Block::Section(self, title.into(), Box::new(body.into()))
    }
}

impl ParagraphKind {
    pub fn text(self, text: impl Into<Text>) -> Block {
        let text = text.into();
        (!text.0.is_empty()).then_some(Block::Paragraph(self, text)).into()
    }
}

pub fn banner(verdict: Verdict, word: &str, title: Text, body: Block) -> Block {
    Block::Banner { verdict, word: word.to_owned(), title, body: Box::new(body) }
}

pub fn icon(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Pass => "✅",
        Verdict::Fail => "❌",
        Verdict::Inconclusive => "⚠️",
    }
}

pub fn each<T>(items: impl IntoIterator<Item = T>, block: impl FnMut(T) -> Block) -> Block {
    Block::Group(items.into_iter().map(block).collect())
}

pub fn list(items: impl IntoIterator<Item = impl Into<Text>>) -> Block {
    Block::List(items.into_iter().map(|item| (item.into(), group![])).collect())
}

pub fn indented(columns: usize, block: Block) -> Block {
    Block::Indented(columns, Box::new(block))
}

/// Says what was cut from a list, if anything. `rest` is for example `outages in result.json`.
pub fn more(total: usize, shown: usize, rest: &str) -> Option<Block> {
    if total > shown {
        Some(ParagraphKind::Small.text(format!("… {} more {rest}", total - shown)))
    } else {
        None
    }
}

/// Running text. `+` joins texts.
#[derive(Default)]
pub struct Text(pub(super) Vec<Span>);

pub enum Span {
    Styled(Style, String),
    /// Leads to the report of the run in this folder.
    Link {
        folder: String,
        text: String,
    },
    /// Leads to a file beside the page.
    File {
        path: String,
        text: String,
    },
    Break,
    /// Inside a cell. Only pages show it.
    Block(Block),
}

#[derive(Clone, Copy)]
pub enum Style {
    Plain,
    Strong,
    Code,
    /// In a cell of a page, it has a line of its own.
    Muted,
    Note,
    Tag,
    Limit,
    Measured,
    /// In the colour of a verdict.
    Badge(Verdict),
    /// The same for what decides nothing.
    QuietBadge(Verdict),
}

impl Style {
    pub fn text(self, text: impl AsRef<str>) -> Text {
        let text = text.as_ref();
        if text.is_empty() { Text::default() } else { Span::Styled(self, text.to_owned()).into() }
    }
}

/// A sentence in which backticks enclose names, as those of files and options are written.
pub fn with_code(sentence: &str, format: Format) -> Text {
    if format == Format::Terminal {
        return sentence.into();
    }
    let parts = sentence.split('`').enumerate();
    parts.fold(Text::default(), |text, (index, part)| {
        text + if index % 2 == 1 { Style::Code.text(part) } else { part.into() }
    })
}

impl Text {
    /// The text between `before` and `after`, or nothing if it is empty.
    pub fn between(self, before: impl Into<Text>, after: &str) -> Text {
        if self.0.is_empty() { self } else { before.into() + self + after }
    }

    /// The raw pieces, for a format without links and nested blocks.
    pub(super) fn pieces(&self) -> impl Iterator<Item = (Style, &str)> {
        self.0.iter().map(|span| match span {
            Span::Styled(style, text) => (*style, text.as_str()),
            Span::Link { text, .. } | Span::File { text, .. } => (Style::Plain, text.as_str()),
            Span::Break | Span::Block(_) => (Style::Plain, " "),
        })
    }

    pub fn unstyled(&self) -> String {
        self.pieces().map(|(_, text)| text).collect()
    }
}

impl<S: AsRef<str>> From<S> for Text {
    fn from(text: S) -> Self {
        Style::Plain.text(text)
    }
}

impl From<Span> for Text {
    fn from(span: Span) -> Self {
        Text(vec![span])
    }
}

impl<T: Into<Text>> std::ops::Add<T> for Text {
    type Output = Text;

    fn add(mut self, other: T) -> Text {
        self.0.extend(other.into().0);
        self
    }
}

/// How a column is set.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Shape {
    Short,
    /// A page wraps it.
    Prose,
    Number,
}

/// How a table is set on a page, above all on a narrow one.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Layout {
    #[default]
    Plain,
    Compact,
    /// A list on a phone and in a terminal: the first cell of each row, and the others below it.
    Findings,
    /// The same, but a terminal sets the first cell, which is a date or a label, to the left of the others.
    Dated,
    /// On a phone, each row is a card.
    Cards,
    Objectives,
    Parts,
    Steps,
    Rules,
    Incidents,
    Cases,
    Slo,
}

#[derive(Default)]
pub struct Table {
    pub layout: Layout,
    /// If no column has a name, the table has no head.
    pub columns: Vec<(String, Shape)>,
    pub rows: Vec<Row>,
    /// In a terminal, a longer cell is cut. It first takes the room of an empty cell to its right.
    pub widths_max: Vec<usize>,
    pub left_out: usize,
    /// What the rows are that were left out, and where to find them.
    pub rest: &'static str,
}

#[derive(Default)]
pub struct Row {
    pub cells: Vec<Text>,
    /// On a page, a group of rows with this heading begins here.
    pub group: Option<&'static str>,
    /// A terminal shows it below the row.
    pub note: String,
}

/// A [`Row`] of texts and strings.
#[macro_export]
macro_rules! row {
    ($($cell:expr),* $(,)?) => {
        $crate::document::Row::from(vec![$($crate::document::Text::from($cell)),*])
    };
}
pub use row;

impl<T: Into<Text>> From<Vec<T>> for Row {
    fn from(cells: Vec<T>) -> Self {
        Row { cells: cells.into_iter().map(Into::into).collect(), ..Row::default() }
    }
}

impl Table {
    pub fn new(columns: &[(&str, Shape)], rows: impl IntoIterator<Item = impl Into<Row>>) -> Self {
        let columns = columns.iter().map(|(name, shape)| ((*name).to_owned(), *shape)).collect();
        Self { columns, rows: rows.into_iter().map(Into::into).collect(), ..Self::default() }
    }

    pub fn layout(self, layout: Layout) -> Self {
        Self { layout, ..self }
    }

    /// The rows are a selection from `total`.
    pub fn out_of(self, total: usize, rest: &'static str) -> Self {
        Self { left_out: total - self.rows.len(), rest, ..self }
    }

    /// Keeps the first rows.
    pub fn cut(mut self, most: usize, rest: &'static str) -> Self {
        let total = self.rows.len() + self.left_out;
        self.rows.truncate(most);
        self.out_of(total, rest)
    }

    pub(super) fn has_head(&self) -> bool {
        self.columns.iter().any(|(name, _)| !name.is_empty())
    }
}
