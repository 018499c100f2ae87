//! The three forms of a store, whole and damaged.

use super::*;

const DUMP: &str = "COPY public.kv (parent_path, path, key, value) FROM stdin;\n\
                    /\t/core/\tseal-config\t\\\\x7b7d\n/\t/a/\tb\\\\n\t\\N\n\\.\n";
const EXPORT: &str = r#"[{"key":"v/core/seal-config","value":"e30="}, {"key":"v/a/b\\n","value":""},
    {"key":"v/core/lock","value":""}, {"key":"v/a/","value":""}, {"key":"other/x","value":""}]"#;

fn read(text: &str) -> Result<Entries, String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, text).unwrap();
    Ok(OldStore::read(file.path())?.entries)
}

#[test]
fn all_forms_give_the_same_entries() {
    let entries = Entries::from([(SEAL_CONFIG.into(), b"{}".into()), ("a/b\\n".into(), Vec::new())]);
    for text in [DUMP, EXPORT] {
        assert_eq!(read(text).unwrap(), entries);
        assert_eq!(read(&format!("\u{feff}{}", text.replace('\n', "\r\n"))).unwrap(), entries);
    }
    let folder = tempfile::tempdir().unwrap();
    entries.iter().for_each(|(key, value)| write_entry(folder.path(), key, value).unwrap());
    assert_eq!(OldStore::read(folder.path()).unwrap().entries, entries);
    std::fs::write(folder.path().join("a/_c"), "{\"Val").unwrap();
    assert!(OldStore::read(folder.path()).err().unwrap().to_string().contains("a/_c is cut off"));
}

#[test]
fn a_part_of_a_store_is_never_taken_for_the_whole() {
    for text in [DUMP.trim_end(), EXPORT] {
        assert!((0..text.len()).all(|end| read(&text[..end]).is_err()));
    }
    for (text, reason) in [
        (DUMP.repeat(2), "a second table"),
        (EXPORT.replace("other/x", "other/core/seal-config"), "several clusters"),
        (EXPORT.replace("core/lock", "core/migration"), "-reset"),
    ] {
        assert!(read(&text).unwrap_err().contains(reason), "{reason}");
    }
}
