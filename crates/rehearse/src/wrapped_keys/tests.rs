//! Tests with keys that the servers' own library has wrapped.

use super::*;
use base64::prelude::{BASE64_STANDARD, Engine};
use blob::{bytes_field, varint};
use proptest::prelude::*;
use vaultquake_cluster::snapshot::testing::packed;
use vaultquake_cluster::snapshot::{META, look_into};

// What Vault 2.0.1 wrote under the seal `azurekeyvault`, for a stand-in on loopback. The cluster existed only
// for this.
const WRAPPED_ROOT_KEY: &str = "CkDO3qI2/zKtJC2UYEny0JzbiK/ni1JQbHNriBbYGXLfrnqc1aJnzf0ksXmGhjDqVDqF0Z8dQBTQU3IHQak9pwnfEgzR73K3GTOA\
    tnVyPB4qjQIaCDAxMjNhYmNkKoACgGEpzXIoEHlhe2+FxBfviYa1P8X0fLvMWdcqRgoHvpvQjHBR3HvvKH77kqudmeD9TnvLnrM7\
    lo+iJQhTvYLF3LNF+AxJEY7rWiPUfwyxXRRy8uNXAjw1RKltbD0fiaDFm1vfxit90vWZiaE4CSmhS4whrG6x4AjVY5s3kLA4RiY1\
    bVRAkA0/EJPjPlYMMxqbOZwRRthxEGDENNNaItGxpIFbTCDGJ6ZMaaiHIAE+jlf+32KUC859rPcQgka33+Yuc91b/w6xthXDZawW\
    z+j7A7fMYKr5lq1NIszjgsnmW6yDu6byOoovKqZ16zahsGdJ8Ixyb/XE8r5iv6kMU2g1Lw==";
const WRAPPED_RECOVERY_KEY: &str = "CjC/vJV4FLjKmvfOczZfWUxYjNhMAJNXo5ZxbogbS0U/lutxErJUbttHpnNos3YIXHISDAMyGsPgV5YKGaisOSABKo0CGggwMTIz\
    YWJjZCqAAoOb+DrJX4y+Lty8bPCZ7Qe/VgjTbGrGJ0Ye5hA1xNhbTGXOjOzp3KFsUq6MAOxQedNnik+PqsJzYtW5K9ZzN3uFywpA\
    M2Bux1WfCRB4YV+8KGg3tafPufxExc3nzIPW4Ya0oiELUeSvZqDA/ZUc6Vd96LgEKOiUeoevMcteZ/snRxwu76urgfr81Na/Puc/\
    PkSfVzjBku45a9M5akFUFlyq7qyPjxiElnyCihpWkACvHq7gAMPJmrVlN4Qu6p0/lmyWjsg3d9gbYSIhUYwVcIum+Hu7QfvFpVcc\
    hvD86rMaod4MNkadUE+ToMhihZ62uIGeOuf/dLgj57HtJnR0Pwo=";
/// Prints the data key of each, as the KMS would.
const UNWRAP: &str = "case $WRAPPED_IV_HEX in d1*) echo zYDgJuTvGeJSu5imz6oNbZXVfjTdCWhFPEZOoIOYrMI=;; \
    *) echo UiM2njDsv61efhIn11eCyQh2L+6hjYMz/QYk8MmTqOQ=;; esac";

fn snapshot(keyring: &[u8], root_key: &[u8]) -> tempfile::NamedTempFile {
    let recovery_key = BASE64_STANDARD.decode(WRAPPED_RECOVERY_KEY).unwrap();
    let entries = [
        (ROOT_KEY, root_key),
        (KEYRING, keyring),
        (RECOVERY_KEY, &recovery_key),
        ("core/seal-config", br#"{"type":"azurekeyvault"}"#),
        ("logical/large", &[7; 100_000]),
    ];
    let state = entries.map(|(path, value)| {
        let entry = [bytes_field(1, path.as_bytes()), bytes_field(2, value)].concat();
        [varint(entry.len() as u64), entry].concat()
    });
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, packed(&[(META, b"{}"), (STATE, &state.concat())])).unwrap();
    file
}

fn of_azure() -> tempfile::NamedTempFile {
    snapshot(b"\0\0\0\x01keys", &BASE64_STANDARD.decode(WRAPPED_ROOT_KEY).unwrap())
}

fn rewrap(snapshot: &Path, command: &str) -> Result<Rewrapped> {
    WrappedKeys::read(snapshot)?.rewrap("azurekeyvault", command, &LocalKms::with_new_key())
}

#[test]
fn the_copy_is_an_intact_snapshot_with_a_transit_seal() {
    let original = of_azure();
    let mut copy = tempfile::NamedTempFile::new().unwrap();
    assert_eq!(WrappedKeys::read(original.path()).unwrap().key_id(), Some("0123abcd"));
    rewrap(original.path(), UNWRAP).unwrap().rewrite(original.path(), &mut copy).unwrap();
    assert_eq!(look_into(copy.reopen().unwrap()).unwrap().seal.unwrap().kind, "transit");
    assert_eq!(WrappedKeys::read(copy.path()).unwrap().key_id(), Some("v1"));
}

#[test]
fn what_cannot_be_opened_is_refused_with_its_cause_and_without_the_output() {
    for (snapshot, command, cause) in [
        (of_azure(), "echo c2VjcmV0", "printed 9 bytes, and they do not open"),
        (of_azure(), "exit 3", "check your login"),
        (snapshot(b"\x0a\x04wraps", b""), UNWRAP, "seal wrap"),
        (snapshot(b"\0\0\0\x01", OF_SEVERAL_SEALS), UNWRAP, "several seals"),
    ] {
        let message = rewrap(snapshot.path(), command).err().unwrap().to_string();
        assert!(message.contains(cause) && !message.contains("c2VjcmV0"), "{message}");
    }
}

proptest! {
    #[test]
    fn a_damaged_key_is_never_opened_wrongly(place in 0..80usize, flip in 1..=255u8) {
        let data_key = BASE64_STANDARD.decode("zYDgJuTvGeJSu5imz6oNbZXVfjTdCWhFPEZOoIOYrMI=").unwrap();
        let mut value = BASE64_STANDARD.decode(WRAPPED_ROOT_KEY).unwrap();
        prop_assert!(Blob::parse(&value).unwrap().open(data_key.clone()).is_some());
        value[place] ^= flip;
        let opened = Blob::parse(&value).and_then(|blob| blob.open(data_key));
        prop_assert!(opened.is_none_or(|key| !is_key(ROOT_KEY, &key)));
    }
}
