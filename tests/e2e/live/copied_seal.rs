//! A rehearsal on the copy of a cluster that a real transit server unseals. The copy must reach that server,
//! and not the database beside it, in which one of its leases expires.

use super::copied::{FROM, TO, connections, original, rehearsed_run, walk};
use crate::harness::{RUN_WITHIN, Running, place, vaultquake};
use crate::sharing::take_machine;
use std::fs;
use std::net::Ipv4Addr;
use tokio::runtime::Runtime;
use vaultquake_cluster::backend::SealStanza;
use vaultquake_cluster::server::{ProvisionOptions, provision};
use vaultquake_cluster::services::SealKms;

pub fn reaches_its_kms_and_nothing_else() {
    let directory = place("copied-seal");
    let runtime = Runtime::new().unwrap();
    let machine = take_machine();
    let options = ProvisionOptions::from_env().unwrap();
    let binary = provision(&FROM.parse().unwrap(), &options, &mut |text| eprintln!("{text}")).unwrap().path;
    let (kms, original) = runtime.block_on(async {
        let kms =
            SealKms::transit(&binary, &directory.join("kms"), &directory.join("kms.log")).await.unwrap();
        kms.open_at(Ipv4Addr::LOCALHOST).unwrap();
        let original = original(&directory, Some(&kms.stanza())).await;
        (kms, original)
    });
    drop(machine);
    let SealStanza::Transit { port, token, mount, key } = kms.stanza() else { unreachable!() };
    // Without its token, which comes from the environment.
    let stanza = kms.stanza().place(&directory, Ipv4Addr::LOCALHOST).unwrap().replace(&token, "");
    fs::write(directory.join("seal.hcl"), stanza).unwrap();
    let rehearse = |token: &str| {
        let mut command = vaultquake();
        command
            .args(["rehearse", "--keep", "--from", FROM, "--to", TO, "--snapshot"])
            .arg(&original.snapshot);
        command.arg("--keys").arg(&original.keys).arg("--seal").arg(directory.join("seal.hcl"));
        command.arg("--out").arg(directory.join("out")).env("BAO_TOKEN", token);
        Running::start(&directory, &mut command).end(2 * RUN_WITHIN)
    };

    let before = connections(&original);
    assert!(before > 0, "PostgreSQL writes down its connections");
    rehearse("wrong").expect_code(64);
    rehearse(&token).expect_code(0);
    assert_eq!(connections(&original), before, "the copy reached the database");

    // The same snapshot, opened by a command outside the sandbox.
    let unwrap = |token: &str| {
        let decrypt =
            format!("'{}' write -field=plaintext {mount}/decrypt/{key} ciphertext=-", binary.display());
        let mut command = vaultquake();
        command.args(["rehearse", "--keep", "--from", FROM, "--to", TO, "--unwrap", &decrypt]);
        command.arg("--snapshot").arg(&original.snapshot).arg("--keys").arg(&original.keys);
        command.arg("--out").arg(directory.join("unwrapped")).env("BAO_TOKEN", token);
        Running::start(&directory, command.env("BAO_ADDR", format!("http://127.0.0.1:{port}")))
            .end(2 * RUN_WITHIN)
    };
    unwrap("wrong").expect_code(64);
    unwrap(&token).expect_code(0);
    assert_eq!(connections(&original), before, "the copy reached the database");

    let files = [walk(rehearsed_run(&directory).root()), walk(&directory.join("unwrapped"))].concat();
    let keys = fs::read_to_string(&original.keys).unwrap();
    assert!(files.iter().any(|file| file.ends_with("server.hcl")), "--keep keeps the configurations");
    for file in files {
        let text = String::from_utf8_lossy(&fs::read(&file).unwrap()).into_owned();
        let mut secrets = keys.lines().chain([token.as_str()]);
        assert!(secrets.all(|secret| !text.contains(&secret[..16])), "a secret is in {}", file.display());
    }
}
