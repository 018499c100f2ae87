//! Writes inline SVG. Each shape has its colour as an attribute and as a class. The class supports light and
//! dark mode, and the attribute still works without the style sheet. All text is escaped here.

use super::palette::ColourRole;
use crate::sanitize;
use std::fmt::Write;

#[derive(Default)]
pub struct Svg {
    id: String,
    width: f64,
    height: f64,
    title: String,
    description: String,
    definitions: String,
    body: String,
}

/// How a shape looks. By default nothing is painted.
#[derive(Clone, Default)]
pub struct Style {
    fill: Option<ColourRole>,
    pattern: Option<String>,
    stroke: Option<(ColourRole, f64)>,
    dash: Option<&'static str>,
    opacity: Option<f64>,
    round: Option<f64>,
}

impl Style {
    pub fn fill(ink: ColourRole) -> Self {
        Self { fill: Some(ink), ..Self::default() }
    }

    pub fn stroke(ink: ColourRole, width: f64) -> Self {
        Self { stroke: Some((ink, width)), ..Self::default() }
    }

    /// A fill from [`Svg::hatch`] or [`Svg::dots`].
    pub fn pattern(pattern: String) -> Self {
        Self { pattern: Some(pattern), ..Self::default() }
    }

    pub fn outlined(self, ink: ColourRole, width: f64) -> Self {
        Self { stroke: Some((ink, width)), ..self }
    }

    pub fn dashed(self, dash: &'static str) -> Self {
        Self { dash: Some(dash), ..self }
    }

    pub fn opacity(self, opacity: f64) -> Self {
        Self { opacity: Some(opacity), ..self }
    }

    pub fn round(self, radius: f64) -> Self {
        Self { round: Some(radius), ..self }
    }

    fn attributes(&self) -> String {
        let mut classes = vec![];
        let mut text = String::new();
        match (&self.pattern, self.fill) {
            (Some(pattern), _) => text.push_str(&format!(" fill=\"{pattern}\"")),
            (None, Some(ink)) => {
                classes.push(format!("f-{}", ink.name()));
                text.push_str(&format!(" fill=\"{}\"", ink.light()));
            }
            (None, None) => text.push_str(" fill=\"none\""),
        }
        if let Some((ink, width)) = self.stroke {
            classes.push(format!("s-{}", ink.name()));
            text.push_str(&format!(" stroke=\"{}\" stroke-width=\"{}\"", ink.light(), number(width)));
        }
        if let Some(dash) = self.dash {
            text.push_str(&format!(" stroke-dasharray=\"{dash}\""));
        }
        if let Some(opacity) = self.opacity {
            text.push_str(&format!(" opacity=\"{opacity}\""));
        }
        if let Some(radius) = self.round {
            text.push_str(&format!(" rx=\"{}\"", number(radius)));
        }
        if !classes.is_empty() {
            text.push_str(&format!(" class=\"{}\"", classes.join(" ")));
        }
        text
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Anchor {
    Start,
    Middle,
    End,
}

/// A text: its anchor, size in pixels and colour.
#[derive(Clone, Copy)]
pub struct Label {
    pub anchor: Anchor,
    pub size: f64,
    pub ink: ColourRole,
    pub bold: bool,
    /// Has an outline in the background colour, so that it is readable in front of lines.
    pub halo: bool,
}

impl Label {
    pub fn new(anchor: Anchor, ink: ColourRole) -> Self {
        Self { anchor, size: TEXT_SIZE, ink, bold: false, halo: false }
    }

    pub fn muted(anchor: Anchor) -> Self {
        Self::new(anchor, ColourRole::Muted)
    }

    /// For the line of a promised latency.
    pub fn of_promise() -> Self {
        Self::new(Anchor::Start, ColourRole::Tail).halo().size(10.0)
    }

    pub fn bold(self) -> Self {
        Self { bold: true, ..self }
    }

    pub fn halo(self) -> Self {
        Self { halo: true, ..self }
    }

    pub fn size(self, size: f64) -> Self {
        Self { size, ..self }
    }
}

pub const TEXT_SIZE: f64 = 11.0;

/// The approximate width of a text of [`TEXT_SIZE`], to check whether it fits. Rather too wide than too
/// narrow.
pub fn text_width(text: &str) -> f64 {
    text.chars().count() as f64 * 6.1
}

/// The same for bold text.
pub fn bold_width(text: &str) -> f64 {
    text_width(text) * BOLD
}

/// How much wider bold text is.
const BOLD: f64 = 1.15;

/// Bold text, cut to about `width` pixels.
pub fn fitting_bold(text: &str, width: f64) -> String {
    fitting(text, width / BOLD)
}

/// Bold names, cut to about `width` pixels. If their beginnings are the same, such as `openbao-0` and
/// `openbao-1`, they keep their ends.
pub fn fitting_names(names: &[&str], width: f64) -> Vec<String> {
    let cut: Vec<_> = names.iter().map(|name| fitting_bold(name, width)).collect();
    let is_unclear = cut.iter().enumerate().any(|(index, name)| cut[..index].contains(name));
    if !is_unclear {
        return cut;
    }
    let backwards = |text: &str| text.chars().rev().collect::<String>();
    names.iter().map(|name| backwards(&fitting_bold(&backwards(name), width))).collect()
}

/// Text, cut to about `width` pixels. `…` shows that something is missing.
pub fn fitting(text: &str, width: f64) -> String {
    let room = (width / 6.1).floor().max(1.0) as usize;
    if text.chars().count() <= room {
        return text.to_owned();
    }
    text.chars().take(room.saturating_sub(1)).chain(['…']).collect()
}

impl Svg {
    /// `id` must be unique within the page, because patterns are referenced by it.
    pub fn new(id: &str, width: f64, height: f64, title: &str, description: &str) -> Self {
        let title = escape(title);
        let description = escape(description);
        Self { id: id.to_owned(), width, height, title, description, ..Self::default() }
    }

    pub fn rect(&mut self, x: f64, y: f64, width: f64, height: f64, look: &Style) {
        let x = number(x);
        let y = number(y);
        let width = number(width.max(0.0));
        let height = number(height.max(0.0));
        self.shape(&format!("rect x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"{height}\""), look);
    }

    pub fn line(&mut self, from: (f64, f64), to: (f64, f64), look: &Style) {
        let x1 = number(from.0);
        let y1 = number(from.1);
        let x2 = number(to.0);
        let y2 = number(to.1);
        self.shape(&format!("line x1=\"{x1}\" y1=\"{y1}\" x2=\"{x2}\" y2=\"{y2}\""), look);
    }

    pub fn circle(&mut self, x: f64, y: f64, radius: f64, look: &Style) {
        let x = number(x);
        let y = number(y);
        let radius = number(radius);
        self.shape(&format!("circle cx=\"{x}\" cy=\"{y}\" r=\"{radius}\""), look);
    }

    pub fn path(&mut self, path: &Path, look: &Style) {
        if !path.0.is_empty() {
            self.shape(&format!("path d=\"{}\"", path.0), look);
        }
    }

    fn shape(&mut self, element: &str, look: &Style) {
        let _ = writeln!(self.body, "<{element}{}/>", look.attributes());
    }

    pub fn text(&mut self, x: f64, y: f64, label: Label, text: &str) {
        let anchor = match label.anchor {
            Anchor::Start => "",
            Anchor::Middle => " text-anchor=\"middle\"",
            Anchor::End => " text-anchor=\"end\"",
        };
        let weight = if label.bold { " font-weight=\"600\"" } else { "" };
        let size = if label.size == TEXT_SIZE {
            String::new()
        } else {
            format!(" font-size=\"{}\"", number(label.size))
        };
        let (halo, class) = if label.halo {
            let ink = ColourRole::Surface.light();
            let stroke = format!(
                " stroke=\"{ink}\" stroke-width=\"3\" stroke-linejoin=\"round\" paint-order=\"stroke\""
            );
            (stroke, format!("f-{} s-{}", label.ink.name(), ColourRole::Surface.name()))
        } else {
            (String::new(), format!("f-{}", label.ink.name()))
        };
        let _ = writeln!(
            self.body,
            "<text x=\"{}\" y=\"{}\"{anchor}{weight}{size}{halo} fill=\"{}\" class=\"{class}\">{}</text>",
            number(x),
            number(y),
            label.ink.light(),
            escape(text)
        );
    }

    /// Diagonal lines. Pass the result to [`Style::pattern`].
    pub fn hatch(&mut self, ink: ColourRole) -> String {
        self.pattern("hatch", ink, 6.0, |attributes| {
            format!("<path d=\"M0 0V6\" stroke-width=\"2.4\"{attributes}/>")
        })
    }

    /// Dots. Pass the result to [`Style::pattern`].
    pub fn dots(&mut self, ink: ColourRole) -> String {
        self.pattern("dots", ink, 5.0, |attributes| {
            format!("<path d=\"M2.5 2.5h.01\" stroke-width=\"2.4\" stroke-linecap=\"round\"{attributes}/>")
        })
    }

    fn pattern(&mut self, kind: &str, ink: ColourRole, step: f64, draw: impl Fn(String) -> String) -> String {
        let id = format!("{}-{kind}-{}", self.id, ink.name());
        if !self.definitions.contains(&format!("id=\"{id}\"")) {
            let mark = draw(format!(" stroke=\"{}\" class=\"s-{}\"", ink.light(), ink.name()));
            let _ = writeln!(
                self.definitions,
                "<pattern id=\"{id}\" width=\"{step}\" height=\"{step}\" patternUnits=\"userSpaceOnUse\" \
                 patternTransform=\"rotate(45)\">{mark}</pattern>"
            );
        }
        format!("url(#{id})")
    }

    pub fn finish(self) -> String {
        let id = &self.id;
        let width = number(self.width);
        let height = number(self.height);
        let definitions = match self.definitions.as_str() {
            "" => String::new(),
            definitions => format!("<defs>{definitions}</defs>\n"),
        };
        format!(
            "<svg viewBox=\"0 0 {width} {height}\" width=\"{width}\" role=\"img\" \
             aria-labelledby=\"{id}-t {id}-d\" \
             font-size=\"{TEXT_SIZE}\" font-family=\"system-ui, sans-serif\">\n\
             <title id=\"{id}-t\">{}</title>\n<desc id=\"{id}-d\">{}</desc>\n{definitions}{}</svg>",
            self.title, self.description, self.body
        )
    }
}

/// The `d` attribute of a path, point by point.
#[derive(Clone, Default)]
pub struct Path(String);

impl Path {
    pub fn through(points: impl IntoIterator<Item = (f64, f64)>) -> Self {
        let mut path = Self::default();
        for (x, y) in points {
            if path.0.is_empty() { path.move_to(x, y) } else { path.line_to(x, y) }
        }
        path
    }

    pub fn move_to(&mut self, x: f64, y: f64) {
        let _ = write!(self.0, "M{} {}", number(x), number(y));
    }

    pub fn line_to(&mut self, x: f64, y: f64) {
        let _ = write!(self.0, "L{} {}", number(x), number(y));
    }

    pub fn close(&mut self) {
        self.0.push('Z');
    }
}

/// A coordinate with one decimal. Anything that is not a number becomes 0, so that the drawing stays valid.
fn number(value: f64) -> String {
    if !value.is_finite() {
        return "0".to_owned();
    }
    let text = format!("{value:.1}");
    text.strip_suffix(".0").map_or(text.clone(), str::to_owned)
}

/// Escapes text for XML content and attributes.
pub fn escape(text: &str) -> String {
    let text = sanitize::visible(text).replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    text.replace('"', "&quot;").replace('\'', "&#39;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_names_stay_distinct() {
        assert_eq!(fitting_names(&["openbao-0", "openbao-1"], 50.0), ["…nbao-0", "…nbao-1"]);
        assert_eq!(fitting_names(&["a.example.com", "b.example.com"], 50.0), ["a.exam…", "b.exam…"]);
        assert_eq!(fitting_names(&["n1", "n2"], 50.0), ["n1", "n2"]);
    }
}
