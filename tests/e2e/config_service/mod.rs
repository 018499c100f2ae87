//! Runs the cases for configuration services against the reference implementation and its broken variants,
//! with a real cluster and a real Redis. The tests are skipped if one of these is missing. Each takes the
//! machine for most of a minute, so by default only one broken variant runs. `-- --include-ignored` also runs
//! the others, the reference, and the proof that every case can fail.

#[path = "../../../examples/config-service/service/mod.rs"]
mod service;
mod variants;

use crate::group::Group;
use libtest_mimic::Trial;
use std::ffi::OsString;
use std::process::ExitCode;

/// The test program also contains the service, so it always tests the current source.
pub const AS_SERVICE: &str = "as-config-service";

/// The variant that every `cargo e2e` runs. It passes most cases and fails some.
const ALWAYS: &str = "stale-after-put";

/// `None` if the program was not started as the service.
pub fn serve(words: &[String]) -> Option<ExitCode> {
    if words.first()? == AS_SERVICE {
        Some(service::run(words.iter().map(OsString::from).collect::<Vec<_>>()))
    } else {
        None
    }
}

pub fn run_all(group: &mut Group) {
    // Each test has its own cluster and needs the whole machine.
    group.prefer_threads(1);
    let variants = variants::ALL.iter().map(|variant| {
        let judge = move |testbed| variants::judge(variant, testbed);
        group
            .trial(format!("variants::{}", variant.name), variants::testbed, judge)
            .with_ignored_flag(variant.name != ALWAYS)
    });
    let proof = group.trial("proof::every_case_can_fail", variants::testbed, variants::prove);
    let trials: Vec<Trial> = variants.chain([proof.with_ignored_flag(true)]).collect();
    group.run(trials);
}
