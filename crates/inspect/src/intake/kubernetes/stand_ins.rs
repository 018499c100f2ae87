//! Makes a configuration with unevaluated parts readable, line for line.

use crate::intake::Source;
use crate::intake::server::ServerText;

/// A comment that takes the place of a part of a template that is not decided.
pub const UNDECIDED: &str = "/*undecided*/";

/// A placeholder for whole options becomes [`UNDECIDED`], and one for a value gets quotes.
pub fn fill(text: &str) -> String {
    text.split_inclusive('\n').map(fill_line).collect()
}

fn fill_line(line: &str) -> String {
    let mut filled = String::new();
    let mut rest = line;
    let mut is_quoted = false;
    while let Some((before, (inside, after))) =
        rest.split_once("${").and_then(|(before, after)| Some((before, after.split_once('}')?)))
    {
        if filled.is_empty() && before.trim().is_empty() {
            return format!("{UNDECIDED}{}", &line[line.trim_end().len()..]);
        }
        is_quoted ^= before.matches('"').count() % 2 == 1;
        let quote = if is_quoted { "" } else { "\"" };
        filled.extend([before, quote, "${", &inside.replace(['"', '\\'], ""), "}", quote]);
        rest = after;
    }
    filled + rest
}

pub fn server_text(source: &Source) -> ServerText {
    let text = fill(&source.text);
    // The lines of a text that cannot be edited share one place. A placeholder in a value must not put them
    // all in doubt.
    let is_in_value = |before: &str| before.contains('=') || before.contains("\":");
    let is_guessed = |line: &str| {
        line.split_once("${").is_some_and(|(before, _)| source.is_editable || !is_in_value(before))
    };
    let guessed = (1..).zip(text.lines()).filter(|(_, line)| is_guessed(line));
    let guessed_lines = guessed.map(|(number, _)| number).collect();
    let plain = ServerText::plain(Source { text: text.replace(UNDECIDED, ""), ..source.clone() });
    ServerText { guessed_lines, is_uncertain: text.contains(UNDECIDED), ..plain }
}
