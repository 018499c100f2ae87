//! The place and the message of an error in a YAML file.

/// The message is without the place and the excerpt that the parser adds.
pub fn line_and_message(error: serde_saphyr::Error) -> (u64, String) {
    let reason = error.without_snippet().to_string();
    (
        error.location().map_or(0, |at| at.line()),
        reason.split(" at line ").next().unwrap_or(&reason).to_owned(),
    )
}
