//! Paths of hosts, which need no namespaces. The slow tier runs programs on hosts.

use super::*;
use proptest::prelude::*;
use std::path::{Component, Path};

fn files(folder: &Path) -> HostFiles {
    HostFiles::create(folder.join("root"), &folder.join("hosts")).unwrap()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]
    #[test]
    fn no_path_leads_out_of_the_host(path in "/?((\\.\\.|\\.|var|run|etc|hosts|dev|null)/){0,8}") {
        let folder = tempfile::tempdir().unwrap();
        let outside = files(folder.path()).outside(&path);
        prop_assert!(outside.starts_with(folder.path().join("root")));
        prop_assert!(!outside.components().any(|part| part == Component::ParentDir));
    }
}

#[test]
fn memory_loses_what_programs_wrote_and_gets_back_what_was_provided() {
    let folder = tempfile::tempdir().unwrap();
    let files = files(folder.path());
    for (name, at) in [("volatile", "/var/run/store"), ("lasting", "/var/tmp/store")] {
        std::fs::create_dir(folder.path().join(name)).unwrap();
        files.bind(&folder.path().join(name), at);
        std::fs::write(files.outside(at).join("data"), "").unwrap();
    }
    files.write("/run/secrets/key", "key").unwrap();
    assert_eq!(files.lose_memory().unwrap(), [Path::new("/run/store")]);
    assert!(!folder.path().join("volatile/data").exists() && folder.path().join("lasting/data").exists());
    assert!(files.outside("/run/secrets/key").exists());
}
