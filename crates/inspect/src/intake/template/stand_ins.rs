//! Fills the gaps that a template leaves where no file has a value.

use crate::intake::lists::push_new;
use crate::intake::server::ServerText;
pub use vaultquake_input::UNKNOWN;
use vaultquake_input::configcheck::options::table;

/// Marks a gap in a text. No text file has this character.
pub const GAP: char = '\u{1}';
const TYPES: [(&str, &str); 5] = [
    ("storage", "raft"),
    ("backend", "raft"),
    ("ha_storage", "consul"),
    ("listener", "tcp"),
    ("seal", "transit"),
];

/// Puts the filled text into `result`, with what was assumed.
pub fn fill(text: &str, result: &mut ServerText) {
    let has_certificate = text.contains("tls_cert_file");
    let mut lines = Vec::new();
    let mut unknown = Vec::new();
    for (number, line) in (1..).zip(text.split('\n')) {
        if !line.contains(GAP) || line.trim_start().starts_with(['#', '/']) {
            lines.push(line.replace(GAP, ""));
            continue;
        }
        result.guessed_lines.insert(number);
        let location = result.source.location(number);
        let Some((filled, gaps)) = fill_line(line, has_certificate) else {
            result.is_uncertain = true;
            result
                .assumptions
                .push(format!("{location}: no file shows what this line becomes, so it is left out."));
            lines.push(
                line.chars()
                    .filter(|c| matches!(c, '{' | '}'))
                    .collect::<String>()
                    .replace('{', "left_out {"),
            );
            continue;
        };
        for (key, value) in gaps {
            match value {
                Some(value) => {
                    result
                        .assumptions
                        .push(format!("{location}: no file decides `{key}`, so it is taken as `{value}`."));
                }
                None => push_new(&mut unknown, location.line),
            }
        }
        lines.push(filled);
    }
    if !unknown.is_empty() {
        let numbers = unknown.iter().map(usize::to_string).collect::<Vec<_>>().join(", ");
        let file = result.source.file.display();
        let lines = if unknown.len() == 1 { "line" } else { "lines" };
        result.assumptions.push(format!(
            "{file}: no file has the values in {lines} {numbers}, so they are not judged, and drills use \
             their own or the server's defaults."
        ));
    }
    result.source.text = lines.join("\n");
}

impl ServerText {
    /// Whether a line with one of these words has a guess or a stand-in.
    pub fn has_guess_about(&self, words: &[&str]) -> bool {
        let mut guessed =
            (1..).zip(self.source.text.lines()).filter(|(number, _)| self.guessed_lines.contains(number));
        guessed.any(|(_, line)| line.split([' ', '\t', '"', '=']).any(|word| words.contains(&word)))
    }
}

/// The option of a gap, and the stand-in that it got if it cannot do without one.
type Gap = (&'static str, Option<&'static str>);

/// `None` if a gap stands for a name, or for whole options.
fn fill_line(line: &str, has_certificate: bool) -> Option<(String, Vec<Gap>)> {
    let mut filled = String::new();
    let mut gaps = Vec::new();
    let mut is_in_string = false;
    let mut chars = line.chars().peekable();
    while let Some(c) = chars.next() {
        if c != GAP {
            is_in_string ^= c == '"' && !filled.ends_with('\\');
            filled.push(c);
            if c == '#' && !is_in_string {
                break;
            }
            continue;
        }
        let before = if is_in_string { filled.strip_suffix('"') } else { Some(filled.as_str()) };
        let before = before.unwrap_or_default().trim_end();
        let is_value = before.ends_with(['=', ':', '[', ',']);
        if !is_in_string && !is_value {
            return None;
        }
        let mut words =
            before.trim_end_matches(['=', ':', ' ', '\t', '"']).rsplit([' ', '\t', '"', '{', ',']);
        let key = words.next().unwrap_or_default();
        let stand_in = match key {
            _ if !is_value => TYPES.into_iter().find(|(stanza, _)| *stanza == key).map(|(_, kind)| kind),
            "tls_disable" => Some(if has_certificate { "false" } else { "true" }),
            "ha_enabled" | "disable_mlock" => Some("true"),
            _ => None,
        };
        gaps.push((table().map(|known| known.name).find(|name| *name == key).unwrap_or_default(), stand_in));
        let value = stand_in.unwrap_or(UNKNOWN);
        if is_in_string {
            filled += value;
        } else {
            filled += &format!("\"{value}\"");
            while chars.next_if(|c| !c.is_whitespace() && !",]}".contains(*c)).is_some() {}
        }
    }
    Some((filled, gaps))
}
