//! Turns the files of a team into a [`Deployment`], and proposes edits to them. It reads files and starts
//! nothing.
//!
//! * **Files are recognised by their content,** and every file is accounted for.
//! * **Messages name options and lines, never values,** because the files may contain secrets.
//! * **The user's files are never written.** An edit changes a text in memory, which is then read like the
//!   original.

mod address;
mod balancer;
mod budget;
mod client;
mod client_path;
mod comments;
mod deployed;
mod deployers;
mod deployment;
mod embedded;
mod file_role;
mod fix;
mod from_cluster;
mod go_template;
mod image;
mod kubernetes;
mod label_matchers;
mod lists;
mod location;
mod non_voters;
mod operation_notes;
mod operations;
mod platform;
mod release;
mod rules;
mod scrape;
mod server;
mod server_host;
mod shell;
mod source;
mod stated;
mod survey;
mod template;
mod terraform;
mod traefik;
mod tree;
mod upgrade;
mod upgrade_notes;
mod upkeep;
mod yaml_tree;

pub use crate::rules::details::{Role, RotationEffect};
pub use crate::rules::facts::*;
pub use crate::rules::{OnUpgrade, rule, running};
pub use deployment::*;
pub use file_role::FileRole;
pub use fix::{Edit, Fix, FixKind, Patch, fixes, patch, patch_root};
pub use image::ServerImage;
pub use operation_notes::OperationNotes;
pub use rules::difference_at;
pub use server_host::{ServerHost, ServerProcess};
pub use source::Source;
pub use stated::{PromisesFile, describe_objectives, is_promises_file, promises_schema, read_promises};
pub use survey::{IntakeError, Survey, describe, names_files, survey, survey_upgraded, survey_with};
use tree::Tree;
pub use upgrade::{edits_of_version, refused_change, version_lines};
pub use upgrade_notes::{HazardScope, ImmutableField, UpgradeHazard};
pub use upkeep::{Rotation, Upkeep};
pub use vaultquake_input::configcheck::location::{Located, SourceLocation};
pub use vaultquake_input::configcheck::{Code, Event, Finding, Harm};
