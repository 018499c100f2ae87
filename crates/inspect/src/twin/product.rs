//! The product, the edition and the version of a twin's server, and how they relate to the team's.

use super::claim::Claim;
use crate::intake::{Fact, Facts};
use vaultquake_input::configcheck::Release;
use vaultquake_model::{Product, Server, Version, enterprise_edition};

/// What the sources say of the team's server.
#[derive(Clone, Default)]
pub struct TeamServer {
    product: Fact<Product>,
    /// `None` unless a source shows it for certain.
    version: Option<Claim<String>>,
    guessed_version: Option<String>,
    is_enterprise: bool,
    /// Whether its version or its edition leaves no other product.
    is_only_of_vault: bool,
}

/// A part of the twin's provenance.
pub enum Line {
    Yours(String),
    StandIn(String),
}

impl TeamServer {
    pub fn new(facts: &Facts, version: Option<Claim<String>>) -> Self {
        let guessed_version = if version.is_none() { facts.version.value().cloned() } else { None };
        let is_enterprise = version
            .as_ref()
            .map_or(facts.is_enterprise(), |claim| enterprise_edition(&claim.value).is_some());
        let number = version.as_ref().map(|claim| &claim.value).or(guessed_version.as_ref());
        let is_only_of_vault = is_enterprise || number.is_some_and(|number| number.starts_with("1."));
        let product = if is_only_of_vault && !facts.product.is_known() {
            Fact::guessed(Product::Vault, "OpenBao began with version 2, and has one edition")
        } else {
            facts.product.clone()
        };
        Self { product, version, guessed_version, is_enterprise, is_only_of_vault }
    }

    pub fn has_guessed_product(&self) -> bool {
        !self.product.is_known() && !self.is_only_of_vault
    }

    pub fn number(&self) -> Option<&String> {
        self.version.as_ref().map(|claim| &claim.value).or(self.guessed_version.as_ref())
    }

    /// `None` if nothing suggests a product.
    pub fn release(&self) -> Option<Release> {
        let product = *self.product.value()?;
        let named = self.number().and_then(|number| Release::newest_patch(product, number));
        Some(named.unwrap_or(Release::newest(product)).or_enterprise(self.is_enterprise))
    }

    /// Whatever is guessed or unknown ends with the key that states it.
    pub fn line(&self, server: &Server) -> Line {
        let title = Product::from_name(&server.product).map_or(&*server.product, |product| product.title());
        let ran = format!("{title} {}", server.version);
        let name =
            self.product.value().map(|it| if self.is_enterprise { "Vault Enterprise" } else { it.title() });
        let is_other_product = self.product.value().is_some_and(|product| product.name() != server.product);
        Line::StandIn(match (name, &self.version, &self.guessed_version) {
            (Some(name), ..) if is_other_product && self.product.is_known() => {
                format!("{ran} for your {name}")
            }
            (_, Some(version), _) if runs(&version.value, server) => {
                return Line::Yours(format!("{ran} ({})", version.source));
            }
            (None, Some(Claim { value, source }), _) => {
                format!("{ran} for your {value} ({source}), whose product is not known (`server`)")
            }
            (_, Some(version), _) => format!("{ran} for your {} ({})", version.value, version.source),
            (None, ..) => format!("{ran}, as your product and version are not known (`server`)"),
            (Some(_), _, Some(guess)) if !is_other_product && *guess == server.version => {
                format!("{ran}, which is a guess (`server`)")
            }
            (Some(name), _, Some(guess)) => {
                let number = guess.split('+').next().unwrap_or(guess);
                format!("{ran} for your {name} {number}, which is a guess (`server`)")
            }
            (Some(name), ..) if !self.product.is_known() => {
                format!("{ran}, as {name} is a guess and your version is not known (`server`)")
            }
            (Some(name), ..) if self.is_enterprise => {
                format!("{ran} for your {name}, whose version is not known (`server`)")
            }
            (Some(_), ..) => format!("{ran}, as your version is not known (`server`)"),
        })
    }
}

/// Whether the server has this version, or one of this series in the same edition.
pub fn runs(version: &str, server: &Server) -> bool {
    let both = Version::parse(version).zip(Version::parse(&server.version));
    let is_of_series = both.is_some_and(|(named, ran)| named.is_series() && named.series() == ran.series());
    server.version == version
        || is_of_series && enterprise_edition(version) == enterprise_edition(&server.version)
}
