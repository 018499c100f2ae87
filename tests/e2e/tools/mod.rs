//! Parts of the library that drive another program or need root: PostgreSQL, Redis, gpgv and file
//! capabilities.

mod capabilities;
mod postgres;
mod redis;
mod signatures;

use crate::group::Group;
use libtest_mimic::{Failed, Trial};
use signatures::Mirror;
use std::path::PathBuf;
use vaultquake_cluster::services::find_redis;
use vaultquake_test_support::{Unmet, default_postgres};

pub fn run_all(group: &mut Group) {
    // A thread that starts a process while another writes a program makes that program busy.
    group.prefer_threads(1);
    let with_gpgv = |name: &str, test: fn(Mirror)| -> Trial {
        group.trial(name, Mirror::start, move |mirror| {
            test(mirror);
            Ok(())
        })
    };
    let trials = vec![
        group.trial("a_database_comes_goes_and_comes_back", default_postgres, |installation| {
            block_on(postgres::comes_goes_and_comes_back(&installation))
        }),
        group.trial("a_redis_starts_shows_its_contents_and_ends", installed_redis, |program| {
            block_on(redis::starts_shows_its_contents_and_ends(&program))
        }),
        group.trial("a_program_with_file_capabilities_is_copied", capabilities::marked_program, |folder| {
            capabilities::is_copied_once(folder.path());
            Ok(())
        }),
        with_gpgv(
            "a_signature_is_verified_where_a_key_is_given",
            signatures::a_signature_is_verified_where_a_key_is_given,
        ),
        with_gpgv(
            "nothing_is_downloaded_if_the_signature_is_invalid",
            signatures::nothing_is_downloaded_if_the_signature_is_invalid,
        ),
        with_gpgv(
            "a_program_without_a_verified_signature_is_downloaded_again_if_one_is_required",
            signatures::a_program_without_a_verified_signature_is_downloaded_again_if_one_is_required,
        ),
    ];
    group.run(trials);
}

fn block_on(test: impl Future<Output = ()>) -> Result<(), Failed> {
    tokio::runtime::Runtime::new()?.block_on(test);
    Ok(())
}

fn installed_redis() -> Result<PathBuf, Unmet> {
    find_redis(&std::env::var_os("PATH").unwrap_or_default())
        .map_err(|error| Unmet::Missing(error.to_string()))
}
