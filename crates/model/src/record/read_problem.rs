//! What could not be read in a file of a run folder.

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadProblem {
    /// A kill leaves this behind. In a run in progress, that line is just being written.
    #[error("{file}: the last line is cut off")]
    LastLineCutOff { file: String },
    /// Anything else, in words.
    #[error("{0}")]
    Damage(String),
}

impl From<&str> for ReadProblem {
    fn from(text: &str) -> Self {
        Self::Damage(text.to_owned())
    }
}
