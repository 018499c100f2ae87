//! What the grammar of a balancer tells about one word of its file.

use crate::client_path::is_in;
use std::ops::Range;

/// A header with one of these words in its name carries a credential.
const CREDENTIAL_WORDS: &str = "authorization token secret password key apikey";

#[derive(Clone, Copy, PartialEq)]
pub enum Program {
    Haproxy,
    Nginx,
}

/// What may stay of a word.
#[derive(Clone, Copy, PartialEq)]
pub enum Position {
    /// A name, an address or a file path stays whole.
    Name,
    /// Numbers stay, beside all that stays of a text.
    Setting,
    /// The position of which nothing is known. A path, a request or a call keeps its syntax, and any other
    /// word is a value.
    Text,
    /// A regular expression keeps its operators.
    Pattern,
    /// A text that the user chooses freely. It stays only if all of it is known to be public.
    Value,
    /// A text that must fit into a bucket of nginx's hash tables.
    MapKey,
    /// Not even a keyword stays, because people choose passwords such as `admin`.
    Credential,
    /// Two credentials with a colon between them.
    Login,
    /// Nothing stays, and the stand-in must be hexadecimal too.
    Hex,
}

impl Position {
    pub fn is_credential(self) -> bool {
        matches!(self, Self::Credential | Self::Login)
    }

    pub fn is_value(self) -> bool {
        self == Self::Value || self.is_credential()
    }
}

/// What a stand-in in a word can change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum WordEffect {
    /// What is logged or shown.
    Display,
    /// What a request carries.
    Request,
    /// Which requests a rule matches. Those of a drill have neither the word nor its stand-in.
    Match,
    /// Whether the program starts, or how it treats the requests and nodes of a drill.
    Result,
}

pub struct Word {
    /// Its bytes in the file, with its quotes.
    pub span: Range<usize>,
    pub position: Position,
    pub effect: WordEffect,
    /// Whether nginx expands variables in it, or HAProxy the items of a log format.
    pub expands: bool,
    /// The variable whose value it is.
    pub value_of: Option<String>,
}

pub fn unquoted(word: &str) -> &str {
    word.trim_matches(['"', '\''])
}

pub fn position_in_header(name: &str) -> Position {
    let name = unquoted(name).to_lowercase().replace('_', "-");
    if is_in("host x-forwarded-host x-vault-namespace", &name) {
        Position::Name
    } else if is_in("content-length x-forwarded-port x-vault-wrap-ttl strict-transport-security", &name) {
        Position::Setting
    } else if name.split('-').any(|part| is_in(CREDENTIAL_WORDS, part)) {
        Position::Credential
    } else {
        Position::Value
    }
}

/// A regular expression can match a part of any API path, unless it fixes the path's first letters.
pub fn effect_of_path_regex(regex: &str) -> WordEffect {
    let start = unquoted(regex).trim_start_matches(['~', '*']).strip_prefix("^/");
    let is_anchored =
        start.is_some_and(|rest| rest.trim_start_matches('(').starts_with(char::is_alphanumeric));
    if is_anchored { WordEffect::Match } else { WordEffect::Result }
}
