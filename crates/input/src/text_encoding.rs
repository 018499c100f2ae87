//! Decodes text files: UTF-8, UTF-16 with a byte-order mark, and the line endings of any system.
//! `encoding_rs_io` does not fit, because it replaces invalid bytes and does not say where they are.

/// Why a file is not text, and where its first invalid byte is.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{what}; {help}")]
pub struct NotText {
    pub what: &'static str,
    pub help: &'static str,
    /// Counted from 1; 0 when the problem concerns the whole file.
    pub line: usize,
    pub column: usize,
}

const INVALID_UTF16: &str = "the file has a UTF-16 byte-order mark but is not valid UTF-16";
const SAVE: &str = "save it as UTF-8";

fn whole(what: &'static str) -> NotText {
    NotText { what, help: SAVE, line: 0, column: 0 }
}

/// The text without its byte-order mark, with a line feed at the end of every line.
///
/// # Errors
/// The bytes are not valid in the encoding that the file declares. Other encodings are not guessed, because a
/// wrong guess would change letters.
pub fn decode(bytes: &[u8]) -> Result<String, NotText> {
    let text = match bytes {
        [0xEF, 0xBB, 0xBF, rest @ ..] => utf8(rest)?,
        [0xFF, 0xFE, 0, 0, ..] | [0, 0, 0xFE, 0xFF, ..] => return Err(whole("the file is UTF-32")),
        [0xFF, 0xFE, rest @ ..] => String::from_utf16le(rest).map_err(|_| whole(INVALID_UTF16))?,
        [0xFE, 0xFF, rest @ ..] => String::from_utf16be(rest).map_err(|_| whole(INVALID_UTF16))?,
        [0, 1..=255, ..] | [1..=255, 0, ..] => {
            return Err(whole("the file is UTF-16 without a byte-order mark"));
        }
        _ => utf8(bytes)?,
    };
    Ok(if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text })
}

fn utf8(bytes: &[u8]) -> Result<String, NotText> {
    std::str::from_utf8(bytes).map(str::to_owned).map_err(|error| {
        let before = std::str::from_utf8(&bytes[..error.valid_up_to()]).unwrap_or_default();
        NotText {
            what: "the file is not UTF-8 text: this byte is invalid",
            help: SAVE,
            line: before.matches('\n').count() + 1,
            column: before.rsplit('\n').next().unwrap_or_default().chars().count() + 1,
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_encoding_gives_the_same_text() {
        let text = "name: ä\nlast: 1";
        let units = || text.encode_utf16();
        let little: Vec<u8> = [0xFF, 0xFE].into_iter().chain(units().flat_map(u16::to_le_bytes)).collect();
        let big: Vec<u8> = [0xFE, 0xFF].into_iter().chain(units().flat_map(u16::to_be_bytes)).collect();
        let marked = ["\u{feff}", text].concat().into_bytes();
        let windows = text.replace('\n', "\r\n").into_bytes();
        for bytes in [text.as_bytes().to_vec(), marked, little, big, windows, text.replace('\n', "\r").into()]
        {
            assert_eq!(decode(&bytes).as_deref(), Ok(text), "{bytes:?}");
        }
        assert_eq!(decode(b"").as_deref(), Ok(""));
    }

    #[test]
    fn an_undeclared_encoding_is_not_guessed() {
        let latin = decode(b"a: 1\nname: k\xE4se").unwrap_err();
        assert_eq!((latin.line, latin.column), (2, 8));
        assert!(decode(b"n\0a\0").unwrap_err().what.contains("without a byte-order mark"));
        assert!(decode(b"\xFF\xFEa").unwrap_err().what.contains("not valid UTF-16"));
    }
}
