//! Reads scenario files and other files of users, and creates random schedules.
//!
//! * **The included scenarios are part of the program.** A build script embeds them, and the path of an
//!   embedded file begins with `vaultquake:`. A scenario finds its blueprint and known findings next to it,
//!   embedded or on disk alike. Files are written to the cache only for scenarios that need them on disk:
//!   programs run in the scenario's folder, and a blueprint file is kept with the run.
//! * **Blueprints follow their documents.** Each document has its own secret paths (`tenants/…`, `config`,
//!   `production/asr-service`), and in two of them applications may only read. A KV mount therefore has
//!   `folders`, used in turn, and a `writer`. Policies are copied word for word and are not widened for the
//!   load. An engine that a document names but does not configure is mounted `empty`, and no load can use it.
//!   Promises that this version cannot measure are objectives too. A test compares the blueprints with the
//!   list of promises.
//! * **Random faults are drawn before the run.** The seed gives an ordinary timeline. Only the start of each
//!   step depends on the cluster. A step waits until every voter is healthy (`when: whole`), which keeps the
//!   quorum; with `quorum: may-break` it waits only for a leader.
//!
//! Internal: the library is the crate `vaultquake`.

mod attach;
mod blueprint_file;
mod builtin;
mod cluster_spec;
mod copy_builtin;
mod detect_server_config;
mod deviations;
mod diagnostic;
mod emit;
mod error_collector;
mod estimate_duration;
mod examples;
mod file_kind;
mod find_scenario_files;
mod known_findings;
mod lookup_by_name;
mod misleading_characters;
pub mod plan;
mod random_timeline;
mod raw;
mod resolve;
mod schema;
mod schema_values;
mod server_config;
pub mod shrink;
mod source_file;
mod spanned;
mod stretch;
mod suggest;
mod suite_file;
mod validate;
mod yaml;

pub use attach::hooks::fits_into_a_command;
pub use attach::{attach_file_from_text, load_attach_file};
pub use blueprint_file::{blueprint_from_text, built_in_blueprints, find_blueprint, load_blueprint};
pub use builtin::{shipped_files, shipped_name};
pub use cluster_spec::{ClusterData, ClusterSpec, FailoverTiming, Voters};
pub use copy_builtin::{Copied, copy_for_blueprint, copy_to_edit};
pub use deviations::overrides;
pub use diagnostic::{Diagnostic, FileErrors, ScenarioErrors};
pub use emit::blueprint::write_blueprint;
pub use emit::{Node, Notes, as_file, step as step_node};
pub use estimate_duration::estimated_duration;
pub use file_kind::FileKind;
pub use find_scenario_files::{find_files, find_scenarios, shipped_scenarios};
pub use known_findings::{find_known_findings, known_findings_from_text, load_known_findings};
pub use lookup_by_name::{as_typed, find_named};
pub use misleading_characters::{invisible_characters, read_yaml_with};
pub use random_timeline::with_faults_drawn;
pub use resolve::{load_scenario, load_scenario_given, load_scenario_with, scenario_from_text};
pub use schema::schema;
pub use server_config::{
    ConfigError, StanzaError, adapt_config, describe_config, fit_config_to_copy, read_config,
};
pub use stretch::stretch;
pub use suite_file::{
    SUITE_TIME_MAX, is_suite, load_suite, load_suite_and_policy, shipped_suites, suite_from_text,
};
pub use validate::application_keys::{login_from_flag, real_ttls_from_flag};
pub use validate::rule::{RuleSet, load_rules};
pub use validate::token_ttl::TOKEN_TTL_MAX;
