//! Finds the secrets and the fields that a template uses, without evaluating it.

use super::tokens::{Token, TokenKind, tokens};
use crate::{Attribute, Hcl};
use std::collections::BTreeSet;

pub(super) const READERS: [&str; 3] = ["secret", "secrets", "pkiCert"];

#[derive(Default)]
pub struct Template {
    pub requests: Vec<SecretRequest>,
    /// Whether the path of a further request is known only when it is rendered.
    pub computes_path: bool,
    /// Its keywords, functions and chains of fields.
    pub words: BTreeSet<String>,
    pub strings: BTreeSet<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct SecretRequest {
    /// `secret`, `secrets` or `pkiCert`.
    pub function: String,
    pub path: String,
    /// With any, it is a write. `None` stands for what is computed.
    pub arguments: Vec<Option<String>>,
    /// The chains below `.Data` up to the next request, such as `data.password`.
    pub fields: Vec<String>,
}

impl SecretRequest {
    /// The mount and the role, if it issues a certificate.
    pub fn pki_role(&self) -> Option<(&str, &str)> {
        if self.path.contains("/data/") {
            return None;
        }
        self.path.rsplit_once("/issue/")
    }
}

pub fn template_stanzas(file: &Hcl) -> Vec<&Hcl> {
    let is_template = |entry: &&Attribute| matches!(&*entry.name(), "template" | "env_template");
    let blocks = file.entries().into_iter().filter(is_template).flat_map(Attribute::blocks);
    blocks.map(|block| block.body).collect()
}

impl Template {
    pub fn parse(text: &str, stanza: &Hcl) -> Self {
        let mut template = Self::default();
        let mut tokens = tokens(text, stanza);
        tokens.retain(|token| token.kind != TokenKind::Space);
        template.strings.extend(tokens.iter().filter_map(Token::string).map(String::from));
        for (index, word) in tokens.iter().enumerate().filter(|(_, token)| token.kind == TokenKind::Word) {
            template.words.insert(word.text.to_owned());
            if let Some((field, request)) = word.text.strip_prefix(".Data.").zip(template.requests.last_mut())
            {
                request.fields.push(field.to_owned());
            }
            let is_argument = |token: &&Token| token.kind != TokenKind::Punctuation || token.text == "(";
            match tokens.get(index + 1).and_then(Token::string) {
                _ if !READERS.contains(&word.text) => {}
                Some(path) => template.requests.push(SecretRequest {
                    function: word.text.to_owned(),
                    path: path.trim().trim_matches('/').to_owned(),
                    arguments: tokens[index + 2..]
                        .iter()
                        .take_while(is_argument)
                        .map(|token| token.string().map(String::from))
                        .collect(),
                    fields: Vec::new(),
                }),
                None => template.computes_path = true,
            }
        }
        template
    }
}
