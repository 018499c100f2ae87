//! Finds the syntax error of a file that is no template, and makes a text without the faulty lines.

use super::content::has_ending;
use crate::intake::server::is_meant_for_a_server;
use crate::intake::{Source, balancer, yaml_tree};
use regex_lite::{Captures, Regex};
use std::sync::LazyLock;
use vaultquake_input::Hcl;

/// A file with more faulty lines is cut off before its first error.
const REMOVED_LINES_MAX: usize = 16;
/// A parser may notice a mistake only some lines after it.
const SUSPECTS_MAX: usize = 4;
/// Each attempt parses the whole text.
const MENDED_BYTES_MAX: usize = 256 * 1024;

/// The tags of Jinja, Go and ERB, and the variables of a shell and of Terraform's templates.
static PLACEHOLDER: LazyLock<Regex> = LazyLock::new(|| {
    let pattern =
        r"(?s:\{#.*?#\}|\{\{-? ?/\*.*?\}\})|\{\{.*?\}\}|\{%.*?%\}|<%.*?%>|(?<own>[$%]\{.*?\}|\$\w+)";
    Regex::new(pattern).expect("it is valid")
});

#[derive(Clone, Copy, PartialEq)]
pub enum Syntax {
    Yaml,
    Json,
    /// The HCL of servers and Agents.
    Hcl,
    /// The HCL of Terraform, Terragrunt and Nomad.
    Terraform,
    Balancer,
}

pub struct SyntaxError {
    pub line: usize,
    /// It quotes nothing of the file.
    pub cause: String,
}

impl Syntax {
    pub fn of(source: &Source) -> Option<Self> {
        let has = |endings| has_ending(&source.file, endings);
        let is_agent = || source.text.lines().any(|line| line.starts_with("auto_auth"));
        if has("hcl")
            && (is_meant_for_a_server(&source.text) || is_agent() || Hcl::parse(&source.text).is_ok())
        {
            return Some(Self::Hcl);
        }
        let by_ending = [
            ("yaml yml", Self::Yaml),
            ("json", Self::Json),
            ("hcl tf tofu tfvars nomad", Self::Terraform),
            ("cfg conf", Self::Balancer),
        ];
        by_ending.into_iter().find(|(endings, _)| has(endings)).map(|(_, syntax)| syntax)
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Yaml => "YAML",
            Self::Json => "JSON",
            Self::Hcl | Self::Terraform => "HCL",
            Self::Balancer => "syntax for a load balancer",
        }
    }

    fn error(self, text: &str) -> Option<SyntaxError> {
        let of_hcl = || Hcl::parse(text).err().map(|error| (error.line, error.why.to_owned()));
        let (line, cause) = match self {
            Self::Yaml => no_break_space(text).or_else(|| yaml_tree::error(text))?,
            // The servers forgive more than JSON allows.
            Self::Json => serde_json::from_str::<serde::de::IgnoredAny>(text).err().and_then(|_| of_hcl())?,
            Self::Hcl => of_hcl()?,
            Self::Terraform => {
                let error = hcl_edit::parser::parse_body(text).err()?;
                (error.location().line(), error.message().to_owned())
            }
            Self::Balancer => balancer::syntax_error(text).map(|error| (error.line, error.reason))?,
        };
        Some(SyntaxError { line: line.clamp(1, text.lines().count().max(1)), cause })
    }

    /// `None` also for a template, whose error goes away or moves once its placeholders are filled in.
    pub fn error_unless_template(self, text: &str, may_be_template: bool) -> Option<SyntaxError> {
        let error = self.error(text)?;
        let is_same = |other: SyntaxError| other.line == error.line;
        (!may_be_template || self.error(&self.filled(text)).is_some_and(is_same)).then_some(error)
    }

    /// The text with a number for each placeholder, and without the placeholders that have a line to
    /// themselves.
    fn filled(self, text: &str) -> String {
        const MARK: char = '\u{1}';
        let marked = PLACEHOLDER.replace_all(text, |groups: &Captures| {
            let is_own_syntax = groups.name("own").is_some() && matches!(self, Self::Terraform);
            if is_own_syntax {
                groups[0].to_owned()
            } else {
                format!("{MARK}{}", "\n".repeat(groups[0].matches('\n').count()))
            }
        });
        let line = |line: &str| {
            let is_alone = line.chars().all(|letter| letter == MARK || letter.is_whitespace());
            line.replace(MARK, if is_alone { "" } else { "1" })
        };
        marked.split_inclusive('\n').map(line).collect()
    }

    /// A valid text that has as much of this one as possible, line for line.
    pub fn mended(self, text: &str) -> String {
        let text = &text.split_inclusive('\n').map(without_paste_marks).collect::<String>();
        let mut lines: Vec<_> = text.lines().collect();
        let joined = |lines: &[&str]| lines.join("\n") + "\n";
        let mut first_error = None;
        for _ in 0..=REMOVED_LINES_MAX {
            let whole = joined(&lines);
            let Some(SyntaxError { line, .. }) = self.error(&whole) else { return whole };
            first_error.get_or_insert(line);
            let suspects = (0..line.min(lines.len())).rev().filter(|at| !lines[*at].trim().is_empty());
            let suspects: Vec<_> = suspects.take(SUSPECTS_MAX).collect();
            if suspects.is_empty() || text.len() > MENDED_BYTES_MAX {
                break;
            }
            let without = |at: &usize| joined(&[&lines[..*at], &[""], &lines[at + 1..]].concat());
            let closed = (self != Self::Yaml).then(|| whole.clone() + "}\n");
            if let Some(valid) =
                closed.into_iter().chain(suspects.iter().map(without)).find(|text| self.error(text).is_none())
            {
                return valid;
            }
            lines[suspects[0]] = "";
        }
        let start = joined(&text.lines().take(first_error.unwrap_or(1) - 1).collect::<Vec<_>>());
        if self.error(&start).is_none() { start } else { String::new() }
    }
}

/// YAML takes such a line for a text, so its key is lost even where the file is still valid.
fn no_break_space(text: &str) -> Option<(usize, String)> {
    let is_key = |key: &str| {
        key.trim_start_matches([' ', '-'])
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || "_-./".contains(letter))
    };
    let index =
        text.lines().position(|line| line.split_once(":\u{a0}").is_some_and(|(key, _)| is_key(key)))?;
    Some((index + 1, "a no-break space follows the colon, and a plain one is needed".to_owned()))
}

/// Undoes what editors, chats and web pages do to all lines of a text.
fn without_paste_marks(line: &str) -> String {
    if line.starts_with("```") { "\n".to_owned() } else { line.replace('\t', "  ").replace('\u{a0}', " ") }
}
