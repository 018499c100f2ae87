//! HTTP clients of a server's API, and certificates that they trust.

pub mod certificates;
pub mod url_path;
pub mod vault;
pub mod web;

use vaultquake_model::{input, record};
