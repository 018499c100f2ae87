//! Names of a server as a part of a URL.

use vaultquake_client::url_path::percent_encode;

/// Escapes everything that has a meaning in a URL. Slashes stay. `None` for a name that no URL can contain,
/// because `.` and `..` are resolved before the request is sent.
pub fn escaped(path: &str) -> Option<String> {
    if path.split('/').all(|part| !matches!(part, "." | "..")) { Some(percent_encode(path)) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_with_special_characters_stay_whole() {
        assert_eq!(escaped("team/a b?c#d%").as_deref(), Some("team/a%20b%3Fc%23d%25"));
        assert_eq!(escaped("é").as_deref(), Some("%C3%A9"));
        assert_eq!(escaped("a/../b"), None);
        assert_eq!(escaped("a..b/.c").as_deref(), Some("a..b/.c"));
    }
}
