//! Reads the YAML files of users, and gives the place and the message of an error in one.

use serde::de::DeserializeOwned;
use serde_saphyr::{Error, Options};

/// The basis of the options of every reader of typed values. It accepts `nodes: "3"`, which templates write
/// and stored files may have, and keys with a tag.
pub fn options() -> Options {
    serde_saphyr::options! { coerce_quoted_scalars: true, reject_tagged_field_names: false }
}

pub fn from_str<T: DeserializeOwned>(text: &str) -> Result<T, Error> {
    serde_saphyr::from_str_with_options(text, options())
}

/// Reads every document of the text.
pub fn from_multiple<T: DeserializeOwned>(text: &str) -> Result<Vec<T>, Error> {
    serde_saphyr::from_multiple_with_options(text, options())
}

/// The message is without the place and the excerpt that the parser adds.
pub fn line_and_message(error: Error) -> (u64, String) {
    let reason = error.without_snippet().to_string();
    (
        error.location().map_or(0, |at| at.line()),
        reason.split(" at line ").next().unwrap_or(&reason).to_owned(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, PartialEq, serde::Deserialize)]
    struct File {
        nodes: u8,
        share: f64,
        tls: bool,
    }

    #[test]
    fn quotes_and_tagged_keys_change_no_value() {
        let plain = File { nodes: 3, share: 99.9, tls: true };
        let quoted = "nodes: \"3\"\nshare: '99.9'\n!key tls: \"true\"\n";
        assert_eq!(from_str::<File>(quoted).unwrap(), plain);
        assert_eq!(from_multiple::<File>(quoted).unwrap(), [plain]);
    }
}
