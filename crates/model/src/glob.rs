//! Patterns with `*`.

/// Whether the text fits a pattern in which `*` stands for any characters.
pub fn fits_glob(pattern: &str, text: &str) -> bool {
    let Some((first, rest)) = pattern.split_once('*') else { return pattern == text };
    let (middle, last) = rest.rsplit_once('*').unwrap_or(("", rest));
    let inner = text.strip_circumfix(first, last);
    let found = |inner: &str| {
        middle.split('*').try_fold(inner, |left, part| Some(left.split_once(part)?.1)).is_some()
    };
    inner.is_some_and(found)
}

#[cfg(test)]
mod tests {
    use super::fits_glob;

    #[test]
    fn a_star_stands_for_any_characters() {
        for (pattern, text) in [("a", "a"), ("*", ""), ("read kv/*", "read kv/a/b"), ("a*b*c", "a-c-b-c")] {
            assert!(fits_glob(pattern, text), "{pattern}");
        }
        for (pattern, text) in [("a", "ab"), ("a*a", "a"), ("a*b*c", "a-c"), ("*b", "bc")] {
            assert!(!fits_glob(pattern, text), "{pattern}");
        }
    }
}
