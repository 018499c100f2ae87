//! Replaces the secrets in a file before it is stored or run, because a program may log what it reads.

use crate::EditedFile;
use vaultquake_model::FileDifference;
use vaultquake_model::input::Hcl;

/// The services of the sandbox accept it as a token and as a password.
pub const STAND_IN_SECRET: &str = "stand-in-secret";

pub fn replace_hcl_secrets(file: &mut EditedFile) {
    let Ok(hcl) = Hcl::parse(&file.text) else { return };
    let secrets =
        hcl.descendants().into_iter().filter(|option| ["token", "secret_key"].contains(&&*option.name()));
    let parts = secrets.map(|option| (option.value_span.clone(), format!("\"{STAND_IN_SECRET}\"")));
    file.replace(parts.collect(), FileDifference::minor("Secrets were replaced.", "whether they are valid"));
}
