//! Tells whether a file mentions the server, and names its kind, so that one that no reader understood is not
//! passed over.

use super::content::has_ending;
use crate::intake::address::names_the_server;
use crate::intake::server::{mentions_stanza, shape};
use std::path::Path;
use vaultquake_input::client_path::is_in;

/// Other things that are called a vault.
const NAMESAKES: [&str; 10] = [
    "ansible_vault",
    "hc_vault",
    "ansible-vault",
    "!vault",
    "key_vault",
    "key-vault",
    "key vault",
    "backup_vault",
    "vault_password",
    "vaultquake",
];
/// Such files deploy nothing.
const INERT: &str = "txt pem crt cer csr key pub log csv drawio mod";
/// A part of the name of a file that sets up a workstation, a handbook or the repository itself.
const TOOLING: &str = "lock package-lock pnpm-lock mise rtx envrc tool-versions devbox devcontainer Brewfile \
                       editorconfig gitattributes gitleaks pre-commit-config yamllint ansible-lint tflint \
                       markdownlint cspell typos renovate renovaterc dependabot labeler CODEOWNERS mkdocs \
                       book antora readthedocs terraform-docs catalog-info";

/// The endings of a kind of file, a word in it, and its name. No reader follows these kinds.
const FOREIGN: [(&str, &str, &str); 9] = [
    ("nix", "", "a NixOS module"),
    ("pp", "", "a Puppet manifest"),
    ("sls", "", "a Salt state"),
    ("rb", "node[", "a Chef recipe"),
    ("py ts js go cs java", "pulumi", "a Pulumi program"),
    ("py", "pyinfra", "a pyinfra script"),
    ("yaml yml json template", "AWS::", "a CloudFormation template"),
    ("jsonnet libsonnet", "", "a Jsonnet program"),
    ("bicep", "", "a Bicep file"),
];
const FAMILIAR: [(&str, &str, &str); 5] = [
    ("tf tofu", "", "a Terraform file"),
    ("yaml yml json", "apiVersion", "a Kubernetes manifest"),
    ("yaml yml", "", "a YAML file"),
    ("sh bash", "", "a shell script"),
    ("service timer", "", "a systemd unit"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Observation {
    /// A packaging that no reader follows, so it may be what really deploys the server.
    Foreign(&'static str),
    Other(&'static str),
}

impl Observation {
    /// `None` if the file does not mention the server, or cannot change a fact.
    pub fn of(path: &Path, text: &str) -> Option<Self> {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let is_inert = has_ending(path, INERT) || name.ends_with("ignore") || name.starts_with("LICEN");
        // Some of these tools also run tasks, which may do anything.
        let is_tooling = name.split('.').any(|part| is_in(TOOLING, part))
            && !has_ending(path, "tf tofu sh bash service timer")
            && !["#!", "tasks", "scripts\""].iter().any(|word| text.contains(word));
        let is_policy =
            has_ending(path, "hcl policy") && text.contains("capabilities") && text.contains("path \"");
        let is_part = has_ending(path, "hcl json") && mentions_stanza(text) && shape(text).is_some();
        if is_inert || is_policy || !(is_part || !is_tooling && mentions_server(text)) {
            return None;
        }
        let kind_in = |kinds: &[(&str, &str, &'static str)]| {
            let found =
                kinds.iter().find(|(endings, word, _)| has_ending(path, endings) && text.contains(word));
            found.map(|(.., kind)| *kind)
        };
        Some(
            kind_in(&FOREIGN)
                .map_or_else(|| Self::Other(kind_in(&FAMILIAR).unwrap_or("a text file")), Self::Foreign),
        )
    }

    pub fn kind(self) -> &'static str {
        let (Self::Foreign(kind) | Self::Other(kind)) = self;
        kind
    }
}

/// By its name or its port, outside comments and entries of a table of contents.
fn mentions_server(text: &str) -> bool {
    let may_mention = |text: &&str| ["vault", "bao", "8200"].iter().any(|word| text.contains(word));
    let text = text.to_lowercase();
    let lines = Some(text.as_str()).filter(may_mention).into_iter().flat_map(str::lines).filter(may_mention);
    let lines = lines.filter(|line| {
        let entry = line.rsplit(": ").next().unwrap_or(line).trim_matches([' ', '-', '"', '\'', ',']);
        entry.contains(' ') || !has_ending(entry.as_ref(), "md mdx rst adoc")
    });
    lines.map(str::trim_start).filter(|line| !line.starts_with('#') && !line.starts_with("//")).any(|line| {
        let line = NAMESAKES.iter().fold(line.to_owned(), |line, namesake| line.replace(namesake, " "));
        names_the_server(&line) || line.split(|c: char| !c.is_alphanumeric()).any(|word| word == "8200")
    })
}
