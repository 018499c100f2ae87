//! The state folder of a run: the place for files that contain the user's secrets and are needed later, such
//! as the record from which `clean` heals a cluster. It lies outside the output folder, which users upload.
//!
//! It has the layout of a run folder, so a file keeps its relative path when it moves there. Most runs never
//! need one.

use super::RecordError;
use super::run_folder::{BLUEPRINT, KNOWN_FINDINGS, RunFolder, create_private_folder, ignore_in_git};
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The file in a run's private folder that has the name of its state folder.
pub const STATE_POINTER: &str = "state-folder";

/// `vaultquake` in `$XDG_STATE_HOME`, or else in `~/.local/state`.
pub fn state_home() -> PathBuf {
    let named = std::env::var_os("XDG_STATE_HOME").map(PathBuf::from);
    let default = std::env::home_dir().map(|home| home.join(".local/state"));
    let home = named.into_iter().chain(default).find(|path| path.is_absolute());
    home.unwrap_or_else(std::env::temp_dir).join("vaultquake")
}

impl RunFolder {
    /// The folder that contains the state folders of all runs.
    pub fn states_root() -> PathBuf {
        state_home().join("runs")
    }

    /// The state folder of this run, if it has one on this machine.
    pub fn state(&self) -> Option<Self> {
        let name = fs::read_to_string(self.private().join(STATE_POINTER)).ok()?;
        // The run folder may come from somebody else, so the name must not lead to another place.
        let root = Self::states_root().join(Path::new(&name).file_name()?);
        root.is_dir().then(|| Self::at(root))
    }

    /// Returns the state folder of this run, which is created if it does not exist.
    pub fn make_state(&self) -> Result<Self, RecordError> {
        if let Some(state) = self.state() {
            return Ok(state);
        }
        let states = Self::states_root();
        let create = || {
            create_private_folder(&states)?;
            let prefix = format!("{}-", self.root().file_name().unwrap_or_default().display());
            let state = Self::at(tempfile::Builder::new().prefix(&prefix).tempdir_in(&states)?.keep());
            // The container image has its state folders in the user's repository.
            ignore_in_git(state.root())?;
            create_private_folder(&state.private()).map(|()| state)
        };
        let state = create().map_err(|error| RecordError {
            path: states.clone(),
            source: io::Error::new(
                error.kind(),
                format!("{error}; choose another place with XDG_STATE_HOME=DIR"),
            ),
        })?;
        create_private_folder(&self.private())
            .map_err(|source| RecordError { path: self.private(), source })?;
        self.write_secret(STATE_POINTER, state.root().file_name().unwrap_or_default().as_encoded_bytes())?;
        Ok(state)
    }

    /// Returns the state folder, with copies of the files that a schedule in it refers to.
    pub fn make_state_for_schedule(&self) -> Result<Self, RecordError> {
        let state = self.make_state()?;
        for name in [BLUEPRINT, KNOWN_FINDINGS] {
            let path = self.root().join(name);
            if path.exists() {
                state.write_whole(name, &fs::read(&path).map_err(|source| RecordError { path, source })?)?;
            }
        }
        Ok(state)
    }

    /// Finds a private file in the state folder, or else in the run folder.
    pub fn find_private(&self, name: &str) -> Option<PathBuf> {
        let folders = self.state().into_iter().chain([self.clone()]);
        folders.map(|folder| folder.private().join(name)).find(|path| path.is_file())
    }

    /// Removes the state folder once it has no private file left.
    pub fn remove_empty_state(&self) -> io::Result<()> {
        let Some(state) = self.state() else { return Ok(()) };
        if fs::read_dir(state.private()).is_ok_and(|mut files| files.next().is_some()) {
            return Ok(());
        }
        fs::remove_dir_all(state.root())?;
        fs::remove_file(self.private().join(STATE_POINTER))
    }

    /// Removes the run folder together with its state folder.
    pub fn remove(&self) -> io::Result<()> {
        if let Some(state) = self.state() {
            fs::remove_dir_all(state.root())?;
        }
        fs::remove_dir_all(self.root())
    }
}
