//! A static key in a file: auto-unseal without another system.

use super::auto;
use crate::{CaseContext, CaseError, Cases, Checked, InitialisedServer, Source};
use serde_json::json;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    cases.add(
        "seals/static/gives-recovery-keys",
        source,
        "with static key auto-unseal, initialisation returns recovery keys instead of unseal keys",
        |ctx| async move { auto::gives_recovery_keys(&ctx, &seal(&ctx)?.0).await },
    );
    cases.add(
        "seals/static/gives-no-unseal-keys",
        source,
        "with static key auto-unseal, initialisation refuses a request for unseal keys",
        |ctx| async move { auto::gives_no_unseal_keys(&ctx, &seal(&ctx)?.0).await },
    );
    cases.add(
        "seals/static/says-its-kind",
        source,
        "with static key auto-unseal, a server is unsealed after initialisation and reports its seal type",
        |ctx| async move { auto::says_its_kind(&ctx, &seal(&ctx)?.0, "static").await },
    );
    cases.add(
        "seals/static/opens-itself",
        source,
        "with static key auto-unseal, a restart needs no manual unsealing",
        |ctx| async move { auto::opens_itself(&ctx, &seal(&ctx)?.0).await },
    );
    let meaning = "a server stays sealed if its static key was replaced";
    cases.add("seals/static/another-key-stays-closed", source, meaning, |ctx| async move {
        let keyed = exchanged(&ctx).await?;
        auto::stays_closed(&ctx, &keyed.spare).await
    });
    let meaning = "recovery keys cannot unseal a server whose auto-unseal fails";
    cases.add("seals/static/recovery-keys-do-not-open", source, meaning, |ctx| async move {
        let keyed = exchanged(&ctx).await?;
        for number in [0, 1] {
            let key = json!({ "key": keyed.keys[number] });
            keyed.lab.quietly().put("sys/unseal", key).await?;
        }
        keyed.give(2).await?.is_one_of(&[400, 500])?;
        keyed.lab.get("sys/health").await?.is(503)?.has("/sealed", true)?;
        Ok(())
    });
}

/// The configuration of the seal, and its key file.
fn seal(ctx: &CaseContext) -> Checked<(String, PathBuf)> {
    let file = ctx.folder()?.join("static.key");
    write_key(&file)?;
    let path = format!("file://{}", file.display());
    Ok((format!("seal \"static\" {{\n  current_key_id = \"first\"\n  current_key = {path:?}\n}}"), file))
}

fn write_key(file: &Path) -> Checked {
    let key: [u8; 32] = rand::random();
    let mut options = std::fs::File::options();
    let opened = options.write(true).create(true).truncate(true).mode(0o600).open(file);
    opened.and_then(|mut file| file.write_all(&key)).map_err(CaseError::broken)
}

/// A server that was restarted after its key was replaced.
async fn exchanged(ctx: &CaseContext) -> Checked<InitialisedServer> {
    let (seal, file) = seal(ctx)?;
    let server = auto::sealed_by(ctx, &seal).await?;
    let keyed = ctx.self_unsealing(&server).await?;
    server.kill();
    write_key(&file)?;
    server.start().await.map_err(CaseError::Broken)?;
    Ok(keyed)
}
