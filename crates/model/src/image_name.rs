//! The parts of the name of a container image.

/// The repository, and the tag if there is one. A digest is left out, and the port of a registry is no tag.
pub fn repository_and_tag(image: &str) -> (&str, Option<&str>) {
    let name = image.split_once('@').map_or(image, |(name, _digest)| name);
    match name.rsplit_once(':') {
        Some((repository, tag)) if !tag.contains('/') => (repository, Some(tag)),
        _ => (name, None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neither_a_port_nor_a_digest_is_a_tag() {
        assert_eq!(repository_and_tag("hashicorp/vault:2.0.1"), ("hashicorp/vault", Some("2.0.1")));
        assert_eq!(repository_and_tag("mirror:5000/vault"), ("mirror:5000/vault", None));
        assert_eq!(repository_and_tag("mirror:5000/vault:2@sha256:0a"), ("mirror:5000/vault", Some("2")));
        assert_eq!(repository_and_tag("vault@sha256:0a"), ("vault", None));
    }
}
