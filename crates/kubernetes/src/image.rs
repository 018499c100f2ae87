//! References to images: whether one is valid, and which one an upgrade installs.

use std::fmt;
use vaultquake_model::bail;
use vaultquake_model::error::Result;
use vaultquake_model::repository_and_tag;

/// `[HOST[:PORT]/]PATH[:TAG][@DIGEST]`, by the grammar of container registries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Image {
    repository: String,
    tag: Option<String>,
    digest: Option<String>,
}

/// The parts of a tag that belong to its version, unlike `ubi`.
const PRERELEASES: [&str; 4] = ["alpha", "beta", "dev", "rc"];

impl Image {
    /// Kubernetes accepts any text as an image. Only the node refuses it, when the old pod is gone.
    pub fn parse(text: &str) -> Result<Self> {
        let digest = text.split_once('@').map(|(_, digest)| digest);
        let (repository, tag) = repository_and_tag(text);
        let reason = if !is_repository(repository) {
            "its name must be like `quay.io/openbao/openbao`, in lower case and without a scheme"
        } else if tag.is_some_and(|tag| tag.contains('+')) {
            "a tag cannot contain `+`; the version 1.21.1+ent has the tag 1.21.1-ent"
        } else if !tag.is_none_or(is_tag) {
            "its tag must be 1 to 128 letters, digits, `_`, `.` and `-`, and begin with none of the last two"
        } else if !digest.is_none_or(is_digest) {
            "its digest must be `sha256:` and 64 hexadecimal digits in lower case"
        } else {
            let tag = tag.map(str::to_owned);
            let digest = digest.map(str::to_owned);
            return Ok(Self { repository: repository.to_owned(), tag, digest });
        };
        bail!("`{}` is not a valid image: {reason}", text.escape_debug())
    }

    /// The image that an upgrade of `present` installs: the `named` one, or else the same with another
    /// version.
    pub fn of_upgrade(present: &str, named: Option<&str>, version: &str) -> Result<Self> {
        match named {
            Some(named) => Self::parse(named),
            None => Self::parse(present)?.with_version(version),
        }
    }

    /// A `v` and suffixes such as `-ubi` stay. A digest stays only with its tag, because it would overrule
    /// another.
    fn with_version(self, version: &str) -> Result<Self> {
        let old = self.tag.as_deref().unwrap_or_default();
        let has_v = old.strip_prefix('v').is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()));
        let version = version.trim_start_matches('v').replace('+', "-");
        let is_of_version = |part: &&str| {
            PRERELEASES.iter().any(|name| part.starts_with(name))
                || version.split('-').any(|new| new == *part)
                || (part.starts_with("ent") && version.contains("-ent"))
        };
        let suffixes = old.split('-').skip(1).filter(|part| !is_of_version(part));
        let tag =
            suffixes.fold(format!("{}{version}", if has_v { "v" } else { "" }), |tag, it| tag + "-" + it);
        if tag == old { Ok(self) } else { Self::parse(&format!("{}:{tag}", self.repository)) }
    }
}

impl fmt::Display for Image {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.repository)?;
        self.tag.iter().try_for_each(|tag| write!(f, ":{tag}"))?;
        self.digest.iter().try_for_each(|digest| write!(f, "@{digest}"))
    }
}

fn is_repository(text: &str) -> bool {
    let path = match text.split_once('/') {
        Some((host, path)) if is_host(host) => path,
        _ => text,
    };
    text.len() <= 255 && path.split('/').all(is_path_component)
}

fn is_host(text: &str) -> bool {
    let (name, port) = text.rsplit_once(':').unwrap_or((text, "443"));
    let is_label = |label: &str| {
        !label.is_empty()
            && label.trim_matches('-') == label
            && label.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
    };
    port.parse::<u16>().is_ok() && name.split('.').all(is_label)
}

/// Words in lower case, joined by `.`, `_`, `__` or dashes.
fn is_path_component(text: &str) -> bool {
    let is_in_word = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    let joins = |between: &str| [".", "_", "__"].contains(&between) || between.chars().all(|c| c == '-');
    text.starts_with(is_in_word) && text.ends_with(is_in_word) && text.split(is_in_word).all(joins)
}

fn is_tag(text: &str) -> bool {
    (1..=128).contains(&text.len())
        && !text.starts_with(['.', '-'])
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "_.-".contains(c))
}

fn is_digest(text: &str) -> bool {
    let (algorithm, hex) = text.split_once(':').unwrap_or_default();
    [("sha256", 64), ("sha384", 96), ("sha512", 128)].contains(&(algorithm, hex.len()))
        && hex.chars().all(|c| matches!(c, '0'..='9' | 'a'..='f'))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn upgraded(present: &str, version: &str) -> String {
        Image::of_upgrade(present, None, version).unwrap().to_string()
    }

    #[test]
    fn the_version_changes_and_nothing_else_of_the_image() {
        for (present, version, new) in [
            ("quay.io/openbao/openbao:2.7.1", "2.7.2", "quay.io/openbao/openbao:2.7.2"),
            ("localhost:5000/vault", "2.0.1", "localhost:5000/vault:2.0.1"),
            ("vault:v1.21.0-ubi", "2.0.1", "vault:v2.0.1-ubi"),
            ("vault:2.0.0-rc1-ubi", "2.0.1", "vault:2.0.1-ubi"),
            ("openbao:2.7.2", "2.8.0-beta20261201", "openbao:2.8.0-beta20261201"),
            ("vault-enterprise:1.20.4-ent", "1.21.1+ent", "vault-enterprise:1.21.1-ent"),
            ("vault-enterprise:1.20.4-ent-ubi", "1.21.1+ent", "vault-enterprise:1.21.1-ent-ubi"),
            ("vault-enterprise:1.20.4-ent.hsm", "1.21.1+ent.hsm", "vault-enterprise:1.21.1-ent.hsm"),
        ] {
            assert_eq!(upgraded(present, version), new);
            // For the second pod, the StatefulSet has the new image already.
            assert_eq!(upgraded(new, version), new);
        }
    }

    #[test]
    fn a_digest_stays_only_with_its_version() {
        let pinned = format!("vault:1.21.4@sha256:{}", "0a".repeat(32));
        assert_eq!(upgraded(&pinned, "2.0.1"), "vault:2.0.1");
        assert_eq!(upgraded(&pinned, "1.21.4"), pinned);
        assert_eq!(Image::of_upgrade("vault:1", Some(&pinned), "1.21.4").unwrap().to_string(), pinned);
    }

    #[test]
    fn what_no_node_could_pull_is_refused() {
        for (image, reason) in [
            ("hashicorp/vault-enterprise:1.21.1+ent", "1.21.1-ent"),
            ("hashicorp/Vault:2.0.1", "lower case"),
            ("https://quay.io/openbao/openbao:2.7.2", "scheme"),
            ("vault:2.0.1 ", "its tag"),
            ("vault:", "its tag"),
            ("a//vault", "its name"),
            ("", "its name"),
            ("vault@2.0.1", "its digest"),
            ("vault@sha256:00", "its digest"),
        ] {
            assert!(Image::parse(image).unwrap_err().to_string().contains(reason), "{image}");
        }
        assert!(Image::of_upgrade("vault:1.21.4", None, "2.0.1 x").is_err());
        assert!(Image::parse("Registry.example:5000/a__b/c--d.e:_1").is_ok());
    }
}
