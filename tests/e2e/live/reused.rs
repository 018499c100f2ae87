//! `--reuse` saves the first node's store for later runs. If a node does not start with it, the saved store
//! is removed.

use crate::harness::{FAST_STEADY, Finished, Running, events, finish, place, vaultquake};
use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use vaultquake_cluster::server::cache_folder;
use vaultquake_model::Event;

/// A separate cache with the installed servers.
pub fn cache(name: &str) -> PathBuf {
    let cache = place(name).join("cache");
    fs::create_dir(&cache).unwrap();
    symlink(cache_folder().unwrap().join("servers"), cache.join("servers")).unwrap();
    cache
}

fn running(cache: &Path, name: &str, more: &[&str]) -> Running {
    let directory = place(&format!("reused-{name}"));
    let file = directory.join("scenario.yaml");
    fs::write(&file, FAST_STEADY).unwrap();
    let mut command = vaultquake();
    command
        .env("VAULTQUAKE_CACHE", cache)
        .arg("run")
        .arg(file)
        .args(more)
        .arg("--out")
        .arg(directory.join("out"));
    Running::start(&directory, &mut command)
}

/// Whether the first node started with a saved store.
fn reused(run: &Finished) -> bool {
    run.ended.expect_code(0);
    let ready = events(&run.folder).into_iter().find_map(|event| match event {
        Event::ClusterReady { reused_state, .. } => Some(reused_state),
        _ => None,
    });
    ready.expect("the cluster was ready")
}

fn states(cache: &Path) -> Vec<PathBuf> {
    fs::read_dir(cache.join("states")).unwrap().map(|entry| entry.unwrap().path()).collect()
}

pub fn from_the_second_run_on() {
    let cache = cache("reused");
    assert!(!reused(&finish(running(&cache, "first", &["--reuse"]))));
    let [state] = &states(&cache)[..] else { panic!("exactly one store must be saved") };
    let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    assert_eq!((mode(&cache.join("states")), mode(&state.join("access.json"))), (0o700, 0o600));
    assert!(reused(&finish(running(&cache, "second", &["--reuse"]))));
    assert!(!reused(&finish(running(&cache, "not-asked", &[]))), "only `--reuse` uses a saved store");

    fs::write(state.join("store/raft/raft.db"), "damaged").unwrap();
    let damaged = running(&cache, "damaged", &["--reuse"]).end(crate::harness::RUN_WITHIN);
    damaged.expect_code(3);
    damaged.expect_stderr(&["the first node had started with saved storage, which was removed: try again"]);
    assert!(states(&cache).is_empty());
}
