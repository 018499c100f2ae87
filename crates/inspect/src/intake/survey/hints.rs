//! Guesses for the facts that no reference leads to, from the names and the files beside a deployment.

use super::clusters::Site;
use super::recognise::File;
use super::scopes::Scopes;
use crate::intake::location::words;
use crate::intake::release;
use crate::intake::server::Node;
use crate::intake::{Fact, Facts, Source};
use regex_lite::Regex;
use std::sync::LazyLock;
use vaultquake_input::configcheck::options::types;
use vaultquake_model::Product;

/// The commands that start or install a server. Each captures the name of its program, unit or package.
static COMMANDS: LazyLock<Regex> = LazyLock::new(|| {
    let commands = [
        r"(?:^|[\s/=])(vault|bao) server +-+config",
        r"systemctl +(?:--now +)?(?:enable|start|restart) +(?:--now +)?(vault|openbao)(?:\.service)?(?:\s|$)",
        r"\b(?:apt|apt-get|yum|dnf|zypper|apk) .*\b(?:install|add)\b.* (vault|openbao)(?:-enterprise)?(?:[\s=]|$)",
    ];
    Regex::new(&commands.join("|")).unwrap()
});

/// The product and its version. The nearest of `files` come first.
pub fn release(site: &Site, files: &[&File], scopes: &Scopes) -> Facts {
    let variable = scopes.version(&site.locations[0], site.variables_of.as_deref());
    let variable = variable.filter(|(.., path)| files.iter().any(|file| file.path == *path));
    let of_variable = variable
        .and_then(|(product, value, path)| Some((release::of_text(product, &value.to_string())?, path)));
    // In a manifest of another application, an image is that of an Agent.
    let sources = files.iter().filter(|file| file.observation.is_some()).filter_map(|file| file.source());
    let mut sources = sources.filter(|source| !source.text.contains("apiVersion:"));
    let mentioned =
        || sources.find_map(|source| Some((release::mentions(&source.text).release?, &*source.file)));
    let Some((release, path)) = of_variable.or_else(mentioned) else { return Facts::default() };
    let reason = format!("{} names it", path.display());
    Facts {
        product: Fact::guessed(release.product, &reason),
        version: release.full_version().map_or(Fact::Unknown, |version| Fact::guessed(version, reason)),
        ..Facts::default()
    }
}

/// Users of OpenBao keep the word `vault` in many paths, so that word shows nothing.
pub fn product(site: &Site, node: &Node) -> Fact<Product> {
    let has_name = |text: &str| words(text).iter().any(|word| word == "openbao" || word == "bao");
    let lines = node.texts.iter().flat_map(|text| text.source.text.lines());
    let mut lines = lines.filter(|line| !line.trim_start().starts_with(['#', '/']));
    let has_storage = |product| {
        types("storage", &vaultquake_input::configcheck::Release::newest(product))
            .contains(&&*node.storage.value)
    };
    if !node.stanzas("audit").is_empty() || node.config.seal.as_deref() == Some("static") {
        Fact::guessed(Product::OpenBao, "the configuration has a stanza that only OpenBao knows")
    } else if site.locations[0].parts().any(has_name) || lines.any(has_name) {
        Fact::guessed(Product::OpenBao, "the configuration or its path has that name")
    } else if has_storage(Product::Vault) && !has_storage(Product::OpenBao) {
        Fact::guessed(Product::Vault, "OpenBao lacks this storage")
    } else {
        Fact::Unknown
    }
}

/// The product that a line of these files starts or installs. OpenBao counts first, because its users often
/// keep a unit or a client named `vault`.
pub fn started_product<'s>(sources: impl Iterator<Item = &'s Source>) -> Fact<Product> {
    let mut found = Vec::new();
    for source in sources {
        for (number, line) in (1..).zip(source.text.lines()) {
            let may_count =
                (line.contains("vault") || line.contains("bao")) && !line.trim_start().starts_with('#');
            let captures = if may_count { COMMANDS.captures(line) } else { None };
            let name = captures.and_then(|captures| captures.iter().skip(1).flatten().next());
            found.extend(name.map(|name| (name.as_str(), source.location(number))));
        }
    }
    let Some((name, location)) = found.iter().min_by_key(|(name, _)| *name == "vault") else {
        return Fact::Unknown;
    };
    let product = if *name == "vault" { Product::Vault } else { Product::OpenBao };
    Fact::guessed(product, format!("{location} installs or starts `{name}`"))
}
