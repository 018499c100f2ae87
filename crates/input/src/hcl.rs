//! Reads the HCL of policies and server configurations, and its JSON form.
//!
//! Servers read version 1 of HCL. It allows repeated attributes, quoted keys and commas between attributes,
//! which the crates for version 2 refuse. What a server refuses is refused here too. So is broken JSON, of
//! which a server may silently read a part.

use serde_json::Value;
use std::ops::Range;

/// Far more than any policy or configuration has. The limit protects the stack.
const DEPTH_MAX: usize = 32;

/// `seal "transit" { a = 1 }` is the attribute `seal`, whose block has the attribute `transit`.
#[derive(Clone, Debug, PartialEq)]
pub enum Hcl {
    /// A string, a number or a boolean. Only JSON has null.
    Scalar(Value),
    List(Vec<Hcl>),
    /// In the order of the text. A key may be repeated.
    Block(Vec<Attribute>),
}

#[derive(Clone, Debug, PartialEq)]
pub struct Attribute {
    pub key: String,
    pub value: Hcl,
    /// The line of the key, counted from 1.
    pub line: usize,
    pub form: Form,
    /// The bytes of the key in the text, with its quotes.
    pub key_span: Range<usize>,
    /// The bytes of the value, or of the labels and their block.
    pub value_span: Range<usize>,
}

/// How an attribute is written. Servers differ in which forms they allow twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Form {
    /// `key = value`
    Assigned,
    /// `"key" = value`
    AssignedQuoted,
    /// `key { … }`
    Block,
    /// `key "label" { … }`
    Labelled,
    /// `"key": value`
    Json,
}

/// Never quotes the text, which may contain secrets.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {why}")]
pub struct HclError {
    pub line: usize,
    pub why: &'static str,
}

impl Hcl {
    pub fn parse(text: &str) -> Result<Self, HclError> {
        let length = text.len();
        let text = text.trim_start_matches('\u{feff}');
        let is_json = text.trim_start().starts_with('{');
        let mut parser = Parser { length, rest: text, is_json, counted: text, line: 1 };
        parser.document().map_err(|reason| HclError { line: parser.line(), why: reason })
    }

    /// The attributes of a block, with their lines. JSON may write a block as a list of blocks.
    pub fn entries(&self) -> Vec<&Attribute> {
        match self {
            Self::Scalar(_) => Vec::new(),
            Self::List(blocks) => blocks.iter().flat_map(Self::entries).collect(),
            Self::Block(attributes) => attributes.iter().collect(),
        }
    }

    /// The keys and values of [`Self::entries`].
    pub fn attributes(&self) -> Vec<(&str, &Hcl)> {
        self.entries().into_iter().map(|entry| (entry.key.as_str(), &entry.value)).collect()
    }

    /// The values of all attributes with this key.
    pub fn all(&self, key: &str) -> Vec<&Hcl> {
        let named = self.attributes().into_iter().filter(|(name, _)| name.eq_ignore_ascii_case(key));
        named.map(|(_, value)| value).collect()
    }

    /// The scalar itself, or those of a list.
    pub fn scalars(&self) -> Vec<&Value> {
        match self {
            Self::Scalar(value) => vec![value],
            Self::List(values) => values.iter().flat_map(Self::scalars).collect(),
            Self::Block(_) => Vec::new(),
        }
    }
}

type Parsed<T> = Result<T, &'static str>;

struct Parser<'t> {
    /// The length of the whole text, in bytes.
    length: usize,
    rest: &'t str,
    is_json: bool,
    /// What was left when `line` was last counted.
    counted: &'t str,
    line: usize,
}

impl<'t> Parser<'t> {
    fn line(&mut self) -> usize {
        self.line += self.counted[..self.counted.len() - self.rest.len()].matches('\n').count();
        self.counted = self.rest;
        self.line
    }

    fn offset(&self) -> usize {
        self.length - self.rest.len()
    }

    fn document(&mut self) -> Parsed<Hcl> {
        let has_braces = self.is_json && self.take('{')?;
        let block = self.block(has_braces, 0)?;
        self.skip_comments()?;
        if self.rest.is_empty() { Ok(block) } else { Err("text follows the last closing brace") }
    }

    fn block(&mut self, has_braces: bool, depth: usize) -> Parsed<Hcl> {
        let opened = self.line();
        let mut attributes = Vec::new();
        let mut is_separated = true;
        loop {
            if self.take('}')? {
                return if has_braces {
                    Ok(Hcl::Block(attributes))
                } else {
                    Err("this brace closes nothing")
                };
            }
            if self.rest.is_empty() {
                self.line();
                self.line = opened;
                let block = if has_braces { None } else { Some(Hcl::Block(attributes)) };
                return block.ok_or("the closing brace of this block is missing");
            }
            if !is_separated {
                return Err("a comma is missing before this key");
            }
            attributes.push(self.attribute(depth, false)?);
            is_separated = self.take(',')? || !self.is_json;
        }
    }

    fn attribute(&mut self, depth: usize, is_label: bool) -> Parsed<Attribute> {
        if depth > DEPTH_MAX {
            return Err("blocks are nested too deeply");
        }
        let line = self.line();
        let start = self.offset();
        let is_quoted = self.take('"')?;
        let key = if is_quoted { self.string()? } else { self.name()?.to_owned() };
        let key_span = start..self.offset();
        let form = if self.is_json {
            self.take(':')?.then_some(Form::Json).ok_or("a colon is expected")?
        } else if self.take('=')? {
            let form = if is_quoted { Form::AssignedQuoted } else { Form::Assigned };
            (!is_label).then_some(form).ok_or("two words stand before `=`, here or in the line above")?
        } else if self.rest.starts_with(':') {
            return Err("HCL has `=` between a key and its value, not a colon");
        } else if self.rest.starts_with('{') {
            Form::Block
        } else {
            Form::Labelled
        };
        self.skip_comments()?;
        let value_start = self.offset();
        let value = match form {
            Form::Labelled => Hcl::Block(vec![self.attribute(depth + 1, true)?]),
            _ => self.value(depth + 1)?,
        };
        Ok(Attribute { key, value, line, form, key_span, value_span: value_start..self.offset() })
    }

    fn value(&mut self, depth: usize) -> Parsed<Hcl> {
        if depth > DEPTH_MAX {
            return Err("blocks are nested too deeply");
        }
        if self.take('{')? {
            return self.block(true, depth);
        }
        if self.take('[')? {
            return self.list(depth);
        }
        let scalar = if self.take('"')? {
            Value::String(self.string()?)
        } else if self.rest.starts_with("<<") && !self.is_json {
            Value::String(self.heredoc()?)
        } else {
            self.bare_value()?
        };
        Ok(Hcl::Scalar(scalar))
    }

    /// What follows an opening bracket.
    fn list(&mut self, depth: usize) -> Parsed<Hcl> {
        let mut values = Vec::new();
        let mut is_separated = true;
        loop {
            if self.take(']')? {
                return Ok(Hcl::List(values));
            } else if self.take(',')? {
                is_separated = true;
            } else if is_separated {
                values.push(self.value(depth + 1)?);
                is_separated = self.is_json || matches!(values.last(), Some(Hcl::List(_)));
            } else {
                return Err("a comma or the closing bracket of the list is missing");
            }
        }
    }

    fn name(&mut self) -> Parsed<&'t str> {
        if self.is_json || !self.rest.starts_with(|c: char| c.is_alphabetic() || c == '_') {
            return Err(if self.is_json { "a key in quotes is expected" } else { "a name is expected" });
        }
        Ok(self.word(|c| matches!(c, '_' | '-' | '.')))
    }

    fn bare_value(&mut self) -> Parsed<Value> {
        let word = self.word(|c| matches!(c, '_' | '-' | '.' | '+'));
        let (sign, digits) = word.strip_prefix('-').map_or((1, word), |digits| (-1, digits));
        let whole = |digits, radix| i64::from_str_radix(digits, radix).ok().map(|n| Value::from(sign * n));
        let value = match (word, digits.as_bytes()) {
            ("", _) if self.rest.starts_with('\'') => return Err("a string needs double quotes"),
            ("", _) => return Err("a value is expected"),
            ("true" | "false", _) => Some(Value::Bool(word == "true")),
            ("null", _) if self.is_json => Some(Value::Null),
            (_, [b'0', b'x' | b'X', b'0'..=b'9' | b'a'..=b'f' | b'A'..=b'F', ..]) => whole(&digits[2..], 16),
            (_, [b'0', ..]) if digits.bytes().all(|digit| digit.is_ascii_digit()) => whole(digits, 8),
            (_, [b'0'..=b'9' | b'.', ..]) => whole(digits, 10).or(word.parse::<f64>().ok().map(Value::from)),
            _ => None,
        };
        value.ok_or("a value that is no number or boolean needs quotes")
    }

    fn word(&mut self, is_also_part: fn(char) -> bool) -> &'t str {
        let end = self.rest.find(|c: char| !c.is_alphanumeric() && !is_also_part(c));
        let (word, rest) = self.rest.split_at(end.unwrap_or(self.rest.len()));
        self.rest = rest;
        word
    }

    /// What follows an opening quote. Inside `${…}`, HCL keeps quotes, backslashes and line breaks as they
    /// are.
    fn string(&mut self) -> Parsed<String> {
        const OPEN: &str = "a closing quote is missing";
        let mut text = String::new();
        let mut braces = 0;
        let mut chars = self.rest.chars();
        loop {
            let mut next = chars.next().ok_or(OPEN)?;
            match (next, braces) {
                ('"', 0) => break,
                ('\n', 0) => return Err(OPEN),
                ('\\', 0) => {
                    let unknown = "a backslash in a string must be written twice";
                    next = escaped(&mut chars, self.is_json).ok_or(unknown)?;
                }
                ('{', _) if braces > 0 || text.ends_with('$') && !self.is_json => braces += 1,
                ('}', 1..) => braces -= 1,
                _ => {}
            }
            text.push(next);
        }
        self.rest = chars.as_str();
        Ok(text)
    }

    fn heredoc(&mut self) -> Parsed<String> {
        const OPEN: &str = "the end of a heredoc is missing";
        let (first, mut rest) = self.rest.split_once('\n').ok_or(OPEN)?;
        let marker = first.trim_start_matches(['<', '-']).trim();
        let mut text = String::new();
        while !rest.is_empty() {
            let (line, after) = rest.split_once('\n').unwrap_or((rest, &rest[rest.len()..]));
            rest = after;
            if line.trim() == marker {
                self.rest = rest;
                return Ok(text);
            }
            text.extend([line.trim_end_matches('\r'), "\n"]);
        }
        Err(OPEN)
    }

    /// Whether the next character after comments is `wanted`, which is then read.
    fn take(&mut self, wanted: char) -> Parsed<bool> {
        self.skip_comments()?;
        Ok(self.rest.strip_prefix(wanted).map(|rest| self.rest = rest).is_some())
    }

    fn skip_comments(&mut self) -> Parsed<()> {
        loop {
            self.rest = self.rest.trim_start_matches([' ', '\t', '\r', '\n']);
            let ends_with_line = self.rest.starts_with('#') || self.rest.starts_with("//");
            self.rest = if self.is_json && (ends_with_line || self.rest.starts_with("/*")) {
                return Err("JSON has no comments");
            } else if ends_with_line {
                &self.rest[self.rest.find('\n').unwrap_or(self.rest.len())..]
            } else if let Some(comment) = self.rest.strip_prefix("/*") {
                comment.split_once("*/").ok_or("the end of a comment is missing")?.1
            } else if self.rest.starts_with(char::is_whitespace) {
                return Err("this line has a no-break space or another unusual space; type a plain one");
            } else if self.rest.starts_with(['“', '”', '„']) {
                return Err("this line has typographic quotes; type plain ones");
            } else {
                return Ok(());
            };
        }
    }
}

/// The character that the escape after a backslash stands for.
fn escaped(chars: &mut std::str::Chars, is_json: bool) -> Option<char> {
    let rest = chars.as_str();
    let (skip, count, radix) = match chars.next()? {
        'x' => (1, 2, 16),
        'u' => (1, 4, 16),
        'U' => (1, 8, 16),
        '0'..='7' => (0, 3, 8),
        '/' if is_json => return Some('/'),
        letter => return "\x07\x08\x0c\n\r\t\x0b\\\"".chars().nth("abfnrtv\\\"".find(letter)?),
    };
    // JSON writes a character beyond 16 bits as two escapes.
    let pair = rest.get(..11).and_then(|pair| serde_json::from_str(&format!("\"\\{pair}\"")).ok());
    if let Some(wide @ '\u{10000}'..) = pair {
        *chars = rest[11..].chars();
        return Some(wide);
    }
    let code = u32::from_str_radix(rest.get(skip..skip + count)?, radix).ok()?;
    *chars = rest[skip + count..].chars();
    Some(char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};
    use serde_json::json;

    fn capabilities(text: &str) -> Vec<(String, Vec<Value>)> {
        let policy = Hcl::parse(text).unwrap();
        let rules = policy.all("path").into_iter().flat_map(Hcl::attributes);
        let listed =
            |rule: &Hcl| rule.all("capabilities").into_iter().flat_map(Hcl::scalars).cloned().collect();
        rules.map(|(path, rule)| (path.to_owned(), listed(rule))).collect()
    }

    #[test]
    fn every_spelling_of_a_policy_has_the_same_rules() {
        for text in [
            "path \"a/*\" { capabilities = [\"read\", \"list\"] }",
            "\u{feff}# a\r\npath \"a/*\" /* b */ {\r\n  \"capabilities\" = [\"read\", // c\r\n \
             \"list\",],\r\n}\r\n",
            "path \"a/*\" {\n capabilities = [\"read\"]\n capabilities = [\"list\"]\n}",
            "path = { \"a/*\" = { capabilities = [\"read\", \"list\"] } }",
            r#"{ "path": { "a\/*": { "capabilities": ["read", "list"] } } }"#,
            r#"{ "path": [{ "a/*": [{ "capabilities": ["read", "list"] }] }] }"#,
        ] {
            assert_eq!(
                capabilities(text),
                [("a/*".to_owned(), vec![json!("read"), json!("list")])],
                "{text}"
            );
        }
    }

    #[test]
    fn numbers_booleans_and_heredocs_are_values() {
        let read = Hcl::parse("a = 3\nb = true\nc = <<-EOT\nline\n  EOT\n").unwrap();
        let values: Vec<_> = read.attributes().into_iter().flat_map(|(_, value)| value.scalars()).collect();
        assert_eq!(values, [&json!(3), &json!(true), &json!("line\n")]);
    }

    #[test]
    fn numbers_and_escapes_are_those_of_hcl_1() {
        let text = r#"a = [0640, 0x1F, -2, 1.5, "\x41\101\u00e9\ud83d\ude00\v", "${f("{}")}"]"#;
        let wanted = json!([416, 31, -2, 1.5, "AAé😀\u{b}", "${f(\"{}\")}"]);
        assert_eq!(json!(Hcl::parse(text).unwrap().all("a")[0].scalars()), wanted);
    }

    #[test]
    fn an_error_names_the_line_and_quotes_nothing() {
        for (text, line, reason) in [
            ("seal \"a\" {\n token = \"hunter2\n}", 2, "closing quote"),
            ("seal \"a\" {\n\n token = hunter2 }", 3, "needs quotes"),
            ("a = 1\nseal \"a\" {\n b = 1\n", 2, "closing brace"),
            ("a { }\n}", 2, "closes nothing"),
            ("a = 1\nb: 2", 2, "not a colon"),
            ("storage \"raft\" = {}", 1, "two words"),
            ("a = [1\n2]", 2, "a comma"),
            ("a = null", 1, "needs quotes"),
            ("a = 10s", 1, "needs quotes"),
            ("a = 'b'", 1, "double quotes"),
            ("a = “b”", 1, "typographic"),
            ("a = 1\n\u{a0}b = 2", 2, "no-break space"),
            ("a = \"C:\\data\"", 1, "backslash"),
            ("{ \"a\": 1\n \"b\": 2 }", 2, "a comma"),
            ("{ \"a\": 1 # b\n}", 1, "no comments"),
            (&"a = ".chars().chain(['['; 100]).collect::<String>(), 1, "too deeply"),
        ] {
            let error = Hcl::parse(text).unwrap_err();
            assert!(error.line == line && error.why.contains(reason), "{text}: {error}");
        }
    }

    proptest! {
        #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

        #[test]
        fn no_text_causes_a_panic(text in "([a-z=:,{}\\[\\]\"\\\\ \n#é]|<<|/\\*|\\*/|//){0,60}") {
            let _ = Hcl::parse(&text);
        }

        #[test]
        fn every_attribute_keeps_its_line_form_and_value(written in prop::collection::vec((
            prop::sample::select(vec![" ", "\n", "\r\n\n", " # a\n", " /* b\n */ ", "// c\n"]),
            prop::sample::select(vec![
                ("k = 1", Form::Assigned), ("\"k\" = [1,\n],", Form::AssignedQuoted), ("k = <<E\n\nE\n", Form::Assigned),
                ("k {\n a = \"\\n\" }", Form::Block), ("k \"l\" m {\n},", Form::Labelled),
            ]),
        ), 0..20)) {
            let mut text = String::new();
            let mut wanted = Vec::new();
            for (gap, (attribute, form)) in written {
                text.push_str(gap);
                let alone = Hcl::parse(attribute).unwrap().all("k")[0].scalars().into_iter().cloned().collect();
                wanted.push((text.matches('\n').count() + 1, form, Value::Array(alone)));
                text.push_str(attribute);
            }
            let read = Hcl::parse(&text).unwrap();
            let read: Vec<_> = read.entries().iter().map(|it| (it.line, it.form, json!(it.value.scalars()))).collect();
            prop_assert_eq!(read, wanted);
        }

        #[test]
        fn any_path_is_read_as_it_was_written(path in "\\PC{0,30}") {
            prop_assume!(!path.contains("${"));
            let text = format!("path {} {{ capabilities = [] }}", json!(path));
            prop_assert_eq!(capabilities(&text), [(path, Vec::new())]);
        }
    }
}
