//! The last step of every command that has made a run folder: afterwards the folder is safe to upload.

use crate::frontend::errln;
use crate::shell::shell_quote;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_run::folder_secrets::remove_secrets;

/// Removes the secrets from the folder, and says where the files are that were kept elsewhere.
pub fn finish_folder(folder: &RunFolder) -> Result<()> {
    let root = shell_quote(&folder.root().to_string_lossy());
    remove_secrets(folder).explain(|error| {
        format!(
            "secrets may be left in {root}: {error}; do not share it until `vaultquake clean {root}` succeeds"
        )
    })?;
    if let Some(state) = folder.state() {
        errln!("files of this run that can contain secrets are kept in {}", state.private().display());
    }
    Ok(())
}
