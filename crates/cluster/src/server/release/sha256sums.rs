//! The list of hashes of a version, with `HASH  FILE` on each line, as `sha256sum` writes it.

use super::ReleaseError;

/// The expected hash of a file. `url` is the address of the list, for error messages.
pub(super) fn sha256_in(list: &[u8], file: &str, url: &str) -> Result<String, ReleaseError> {
    let text = String::from_utf8_lossy(list);
    // A `*` before the name means that the file was read in binary mode.
    let lines = text.lines().filter_map(|line| {
        let (hash, name) = line.split_once(char::is_whitespace)?;
        let is_hash = hash.len() == 64 && hash.chars().all(|c| c.is_ascii_hexdigit());
        if is_hash { Some((hash.to_ascii_lowercase(), name.trim().trim_start_matches('*'))) } else { None }
    });
    let lines: Vec<_> = lines.collect();
    if let Some((hash, _)) = lines.iter().find(|(_, name)| *name == file) {
        return Ok(hash.clone());
    }
    let url = url.to_owned();
    Err(if lines.is_empty() {
        ReleaseError::NoList { url, begins: text.trim().chars().take(60).collect() }
    } else {
        let has = lines.iter().map(|(_, name)| (*name).to_owned()).collect();
        ReleaseError::NoBuild { url, file: file.to_owned(), has }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: &str = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

    #[test]
    fn finds_the_line_of_a_file_by_its_whole_name() {
        let other = ONE.replace('b', "0");
        let list = format!("{other}  vault_1.0.0_linux_amd64.zip.old\n{ONE}  vault_1.0.0_linux_amd64.zip\n");
        assert_eq!(sha256_in(list.as_bytes(), "vault_1.0.0_linux_amd64.zip", "").unwrap(), ONE);
        let binary = format!("{} *a.zip\r\n", ONE.to_uppercase());
        assert_eq!(sha256_in(binary.as_bytes(), "a.zip", "").unwrap(), ONE);
    }

    #[test]
    fn a_list_without_the_file_and_a_file_that_is_no_list_are_different_errors() {
        let error = sha256_in(format!("{ONE}  a.zip\n").as_bytes(), "b.zip", "http://x/list").unwrap_err();
        assert!(error.to_string().contains("http://x/list does not list b.zip; it lists a.zip"), "{error}");
        for text in ["<html>Log in first</html>", "", "abc  b.zip", "\u{fffd}"] {
            let error = sha256_in(text.as_bytes(), "b.zip", "http://x/list").unwrap_err();
            assert!(matches!(error, ReleaseError::NoList { .. }), "{error}");
        }
    }
}
