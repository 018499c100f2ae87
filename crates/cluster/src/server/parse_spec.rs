//! Parses the name of a server: `product`, `product@version`, `product=/path/to/binary` or `image:REF`.
//! Whether such a server exists is checked later, when it is provisioned.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;
use vaultquake_model::Product;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerSpec {
    /// `openbao`: the version on PATH, whichever it is.
    OnPath { product: Product },
    /// `openbao@2.7.2`
    Version { product: Product, version: String },
    /// `openbao=/path/to/bao`
    Binary { product: Product, path: PathBuf },
    /// `image:REF`, for the docker backend.
    Image { reference: String },
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SpecError {
    #[error(
        "`{text}` is not a server: expected `product@version` (openbao@2.7.2, vault@1.21.1), \
         `product=/path/to/binary` (openbao=/usr/bin/bao), `openbao` or `vault` alone for the one on PATH, \
         or `image:REF`{}",
        hint(nearest)
    )]
    Form { text: String, nearest: Option<String> },
    #[error("unknown product `{name}`: expected `openbao` or `vault`{}", hint(nearest))]
    Product { name: String, nearest: Option<String> },
    #[error("`{text}`: `{version}` is not a version: expected one such as {}{}", example(*product), hint(nearest))]
    Version { text: String, product: Product, version: String, nearest: Option<String> },
}

fn hint(nearest: &Option<String>) -> String {
    nearest.as_ref().map(|nearest| format!("; did you mean `{nearest}`?")).unwrap_or_default()
}

fn example(product: Product) -> &'static str {
    match product {
        Product::OpenBao => "2.7.2",
        Product::Vault => "1.21.1",
    }
}

impl FromStr for ServerSpec {
    type Err = SpecError;

    fn from_str(text: &str) -> Result<Self, SpecError> {
        if let Some(reference) = text.strip_prefix("image:") {
            if reference.is_empty() {
                return Err(SpecError::Form { text: text.to_owned(), nearest: None });
            }
            return Ok(ServerSpec::Image { reference: reference.to_owned() });
        }
        // A path may contain an `@`, but a version never contains a `=`. So the first of the two decides.
        match text.find(['@', '=']) {
            Some(at) if at + 1 < text.len() => {
                let name = &text[..at];
                let rest = &text[at + 1..];
                let separator = &text[at..=at];
                let product = product(name, &format!("{separator}{rest}"))?;
                if separator == "=" {
                    return Ok(ServerSpec::Binary { product, path: PathBuf::from(rest) });
                }
                check_version(text, product, rest)?;
                // The tag of an image has `-ent` where the version has `+ent`.
                Ok(ServerSpec::Version { product, version: rest.replacen("-ent", "+ent", 1) })
            }
            found => {
                if let Some(product) = Product::from_name(text) {
                    return Ok(ServerSpec::OnPath { product });
                }
                let nearest = nearest_product(text.trim_end_matches(['@', '='])).map(|product| match found {
                    Some(_) => format!("{product}@{}", example(product)),
                    None => product.to_string(),
                });
                Err(SpecError::Form { text: text.to_owned(), nearest })
            }
        }
    }
}

impl fmt::Display for ServerSpec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ServerSpec::OnPath { product } => write!(f, "{product}"),
            ServerSpec::Version { product, version } => write!(f, "{product}@{version}"),
            ServerSpec::Binary { product, path } => write!(f, "{product}={}", path.display()),
            ServerSpec::Image { reference } => write!(f, "image:{reference}"),
        }
    }
}

fn product(name: &str, rest: &str) -> Result<Product, SpecError> {
    Product::from_name(name).ok_or_else(|| SpecError::Product {
        name: name.to_owned(),
        nearest: nearest_product(name).map(|product| format!("{product}{rest}")),
    })
}

fn nearest_product(name: &str) -> Option<Product> {
    let name = name.to_lowercase();
    // Some people use the name of the program for the product: `bao@2.7.2`.
    Product::ALL
        .into_iter()
        .flat_map(|product| [(product, product.name()), (product, product.binary())])
        .map(|(product, word)| (strsim::damerau_levenshtein(&name, word), product))
        .filter(|(distance, _)| *distance <= 2 && *distance < name.len())
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, product)| product)
}

/// The version becomes part of file names and of command-line arguments. So separators and a leading dash are
/// not allowed.
fn check_version(text: &str, product: Product, version: &str) -> Result<(), SpecError> {
    let sound = |version: &str| {
        version.starts_with(|c: char| c.is_ascii_digit())
            && version.contains('.')
            && !version.contains("..")
            && version.len() <= 64
            && version.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '+'))
    };
    if sound(version) {
        return Ok(());
    }
    let without_v = version.trim_start_matches(['v', 'V']);
    let nearest = if sound(without_v) { Some(format!("{product}@{without_v}")) } else { None };
    Err(SpecError::Version { text: text.to_owned(), product, version: version.to_owned(), nearest })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(text: &str) -> String {
        text.parse::<ServerSpec>().unwrap_err().to_string()
    }

    #[test]
    fn an_enterprise_version_may_be_written_like_the_tag_of_its_image() {
        let spec: ServerSpec = "vault@1.21.1-ent.hsm".parse().unwrap();
        assert_eq!(spec.to_string(), "vault@1.21.1+ent.hsm");
    }

    #[test]
    fn reads_each_form_and_writes_it_again() {
        for text in [
            "openbao@2.7.2",
            "vault@1.20.0+ent",
            "openbao=/opt/b@o/bao",
            "vault=./vault",
            "vault",
            "openbao",
            "image:ghcr.io/openbao/openbao:2.7.2@sha256:00",
        ] {
            assert_eq!(text.parse::<ServerSpec>().unwrap().to_string(), text);
        }
        let spec: ServerSpec = "openbao=/opt/b@o/bao".parse().unwrap();
        assert_eq!(spec, ServerSpec::Binary { product: Product::OpenBao, path: "/opt/b@o/bao".into() });
    }

    #[test]
    fn errors_suggest_the_nearest_valid_name() {
        assert!(error("opnbao@2.7.2").ends_with("did you mean `openbao@2.7.2`?"));
        assert!(error("bao@2.7.2").ends_with("did you mean `openbao@2.7.2`?"));
        assert!(error("Vualt=/x/vault").ends_with("did you mean `vault=/x/vault`?"));
        assert!(error("openbao@v2.7.2").ends_with("did you mean `openbao@2.7.2`?"));
        assert!(error("vault@1").contains("such as 1.21.1"));
        assert!(error("openbao@").ends_with("did you mean `openbao@2.7.2`?"));
        assert!(error("vualt").ends_with("did you mean `vault`?"));
        assert!(error("bao").ends_with("did you mean `openbao`?"));
        assert!(error("consul@1.0.0").ends_with("expected `openbao` or `vault`"));
    }

    #[test]
    fn refuses_what_could_leave_the_cache_or_become_an_option() {
        for text in ["openbao@../../2.7", "openbao@-rf.1", "openbao@2..7", "openbao@2.7/x", "openbao@2.7 2"] {
            assert!(matches!(text.parse::<ServerSpec>(), Err(SpecError::Version { .. })), "{text}");
        }
        for text in ["", "@", "=", "openbao@", "openbao=", "image:", "2.7.2"] {
            assert!(matches!(text.parse::<ServerSpec>(), Err(SpecError::Form { .. })), "{text}");
        }
        assert!(matches!("@2.7.2".parse::<ServerSpec>(), Err(SpecError::Product { .. })));
    }
}
