//! A static key in a file: auto-unseal without another system.

use super::auto;
use crate::{CaseContext, CaseError, Cases, Checked, InitialisedServer, Source};
use serde_json::json;
use vaultquake_model::record::put_whole;

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    auto::add_cases!(cases, source, "static", "static key", seal_with_new_key);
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

/// The configuration of the seal. Each call writes a new key into the same file.
async fn seal_with_new_key(ctx: &CaseContext) -> Checked<String> {
    let file = ctx.folder()?.join("static.key");
    let key = rand::random::<[u8; 32]>();
    put_whole(&file, &key, 0o600).map_err(CaseError::broken)?;
    let path = format!("file://{}", file.display());
    Ok(format!("seal \"static\" {{\n  current_key_id = \"first\"\n  current_key = {path:?}\n}}"))
}

/// A server that was restarted after its key was replaced.
async fn exchanged(ctx: &CaseContext) -> Checked<InitialisedServer> {
    let server = auto::sealed_by(ctx, &seal_with_new_key(ctx).await?).await?;
    let keyed = ctx.self_unsealing(&server).await?;
    server.kill();
    seal_with_new_key(ctx).await?;
    server.start().await.map_err(CaseError::Broken)?;
    Ok(keyed)
}
