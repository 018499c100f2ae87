//! The run folder: the single source of truth of a run. The run writes it, and everything that judges or
//! renders reads it back.
//!
//! Its files are append-only, so they survive a crash at any moment. The journal and the history are JSON
//! lines, and each line reaches the kernel whole. A SIGKILL can therefore cut off the newest lines, but never
//! damage a line in the middle. The history of a long run is compressed.

mod compression;
mod cursor;
mod fsync_log;
mod history_file;
mod history_line_parser;
mod journal_line_parser;
mod jsonl_reader;
mod jsonl_writer;
mod previous_runs;
mod read_problem;
mod read_run;
mod run_folder;
mod scratch;
mod state_folder;

pub use compression::{FrameEncoder, open_text};
pub use fsync_log::DurableLines;
pub use history_file::HistoryFile;
pub use history_line_parser::OperationRef;
pub use jsonl_writer::{HistoryWriter, Journal, RecordError};
pub use previous_runs::{SUITE_JSON, find_past_runs, read_suite};
pub use read_problem::ReadProblem;
pub use read_run::{ReadError, RunSource, SavedRun, read_run};
pub use run_folder::{
    BLUEPRINT, GIT_IGNORE, KNOWN_FINDINGS, PRIVATE_DIR, RunFolder, SCENARIO_SOURCE, find_run_folders,
    put_whole,
};
pub use scratch::Scratch;
pub use state_folder::{STATE_POINTER, state_home};
