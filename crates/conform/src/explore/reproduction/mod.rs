//! A finding as sentences, as a script with `curl`, and as a scenario.

pub mod narrative;
mod scenario;
mod script;

use crate::explore::case::Case;
use crate::explore::player::Responses;
use std::fs;
use std::path::Path;
use vaultquake_model::Server;
use vaultquake_model::error::Result;
use vaultquake_model::record::put_whole;

pub fn write(folder: &Path, case: &Case, evidence: &Responses, server: &Server) -> Result<()> {
    fs::create_dir_all(folder)?;
    put_whole(&folder.join("reproduce.sh"), script::script(case, evidence, server).as_bytes(), 0o755)?;
    fs::write(folder.join("scenario.yaml"), scenario::scenario(case))?;
    Ok(fs::write(folder.join("blueprint.yaml"), include_str!("blueprint.yaml"))?)
}
