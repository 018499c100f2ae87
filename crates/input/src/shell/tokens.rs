//! Splits a script into words and operators, and finds the bodies of its heredocs.

const OPERATORS: [&str; 19] = [
    "<<<", "<<-", "&>>", "&&", "||", ";;", "<<", ">>", ">&", "<&", "&>", ";", "&", "|", "(", ")", "<", ">",
    "\n",
];

#[derive(Clone)]
pub enum Token {
    /// With its quotes.
    Word(String),
    Operator(&'static str),
    /// A redirection of another stream than the standard input and output.
    OtherStream,
    Heredoc {
        body: String,
        first_line: usize,
        is_literal: bool,
    },
}

pub struct Tokens {
    /// Each with its line.
    pub all: Vec<(Token, usize)>,
    /// Whether every quote and bracket is closed.
    pub is_complete: bool,
}

pub fn tokens(script: &str) -> Tokens {
    let mut found = Tokens { all: Vec::new(), is_complete: true };
    let mut rest = script.trim_start_matches('\u{feff}');
    let mut line = 1;
    let mut line_start = 0;
    let mut is_in_test = false;
    while !rest.is_empty() {
        let is_substitution = ["<(", ">(", "(("].iter().any(|start| rest.starts_with(start));
        let operator = OPERATORS.into_iter().find(|operator| rest.starts_with(operator) && !is_substitution);
        let length = if rest.starts_with([' ', '\t', '\r']) {
            1
        } else if rest.starts_with("\\\n") {
            2
        } else if rest.starts_with('#') {
            rest.find('\n').unwrap_or(rest.len())
        } else if let [stream @ b'0'..=b'9', b'>', ..] = rest.as_bytes() {
            if *stream == b'1' {
                1
            } else {
                found.all.push((Token::OtherStream, line));
                rest.len() - rest[1..].trim_start_matches(['>', '&']).len()
            }
        } else if operator == Some("\n") {
            let length = take_heredocs(&mut found.all[line_start..], &rest[1..], line + 1);
            if !is_in_test {
                found.all.push((Token::Operator("\n"), line));
            }
            line_start = found.all.len();
            1 + length
        } else if let Some(operator) = operator {
            found.all.push((
                if is_in_test { Token::Word(operator.into()) } else { Token::Operator(operator) },
                line,
            ));
            operator.len()
        } else {
            let length = word_length(rest);
            found.is_complete &= length.is_some();
            let word = &rest[..length.unwrap_or(rest.len())];
            is_in_test = word == "[[" || is_in_test && word != "]]";
            found.all.push((Token::Word(word.into()), line));
            word.len()
        };
        line += rest[..length].matches('\n').count();
        rest = &rest[length..];
    }
    found
}

/// Puts each body in the place of its delimiter, and returns the length of all bodies.
fn take_heredocs(tokens: &mut [(Token, usize)], rest: &str, mut line: usize) -> usize {
    let mut length = 0;
    for index in 1..tokens.len() {
        let (Token::Operator("<<" | "<<-"), Token::Word(word)) = (&tokens[index - 1].0, &tokens[index].0)
        else {
            continue;
        };
        let end = word.replace(['"', '\'', '\\'], "");
        let mut body = String::new();
        let first_line = line;
        for text in rest[length..].split_inclusive('\n') {
            length += text.len();
            line += 1;
            if text.trim() == end {
                break;
            }
            body += text;
        }
        tokens[index].0 = Token::Heredoc { body, first_line, is_literal: end != *word };
    }
    length
}

fn word_length(text: &str) -> Option<usize> {
    let bytes = text.as_bytes();
    let mut at = 0;
    while at < bytes.len() {
        at += match bytes[at..] {
            [b'\\', ..] => 2,
            [b'$', b'(' | b'{', ..] | [b'=' | b'<' | b'>', b'(', ..] => {
                1 + enclosed_length(&bytes[at + 1..])?
            }
            [b'"' | b'\'' | b'`', ..] | [b'{', b'{' | b'%', ..] | [b'(', b'(', ..] => {
                enclosed_length(&bytes[at..])?
            }
            [byte, ..] if b" \t\r\n;&|()<>".contains(&byte) => break,
            _ => 1,
        };
    }
    Some(at.min(bytes.len()))
}

/// The length from an opening quote or bracket to its end.
pub(super) fn enclosed_length(bytes: &[u8]) -> Option<usize> {
    let mut awaited = Vec::new();
    let mut at = 0;
    loop {
        let byte = *bytes.get(at)?;
        let inside = awaited.last().copied();
        match byte {
            _ if inside == Some(byte) => {
                awaited.pop();
            }
            _ if inside == Some(b'\'') => {}
            b'\\' => at += 1,
            b'(' | b'{' if inside != Some(b'"') || bytes[at - 1] == b'$' => {
                awaited.push(if byte == b'(' { b')' } else { b'}' });
            }
            b'\'' if inside == Some(b'"') => {}
            b'"' | b'\'' | b'`' => awaited.push(byte),
            _ => {}
        }
        at += 1;
        if awaited.is_empty() {
            return Some(at);
        }
    }
}
