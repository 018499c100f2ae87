//! Transit seals: the transit engine of another server holds the key.

use super::auto;
use crate::{CaseContext, Cases, Checked, Source, SpareConfig, StandaloneServer, Storage};
use serde_json::{Value, json};

pub fn register(cases: &mut Cases) {
    let source = Source::AlphaPulse;
    auto::add_cases!(cases, source, "transit", "transit", shared_keeper);
    let meaning = "a running server keeps serving while the server that holds its seal key is down";
    cases.add("seals/transit/goes-on-without", source, meaning, |ctx| async move {
        let (keeper, seal) = own_keeper(&ctx).await?;
        let server = auto::sealed_by(&ctx, &seal).await?;
        let root = ctx.self_unsealing(&server).await?.root();
        let kv = root.kv2().await?;
        keeper.kill();
        kv.put("a", json!({ "color": "red" })).await?.is(200)?.has("/data/version", 1)?;
        kv.get("a").await?.is(200)?.has("/data/data/color", "red")?;
        Ok(())
    });
    let meaning = "a server that restarts while the server that holds its seal key is down serves nothing";
    cases.add("seals/transit/restart-needs-the-keeper", source, meaning, |ctx| async move {
        let (keeper, seal) = own_keeper(&ctx).await?;
        let server = auto::sealed_by(&ctx, &seal).await?;
        ctx.self_unsealing(&server).await?;
        keeper.kill();
        server.kill();
        let started = server.start().await.is_ok();
        let serves = if started {
            // The server may listen and stay sealed, or not listen at all. In both cases it serves
            // nothing.
            ctx.quietly().of(&server).get("sys/health").await?.is(200).is_ok()
        } else {
            false
        };
        let log = server.said();
        let seen = ctx.seen("restart", json!({ "serves": serves, "says_refused": log.contains("refused") }));
        seen.has("/serves", false)?.has("/says_refused", true)?;
        Ok(())
    });
}

/// A server that holds seal keys for several cases.
async fn shared_keeper(ctx: &CaseContext) -> Checked<String> {
    let (keeper, root) = ctx.common("keeper", SpareConfig::new(Storage::Memory)).await?;
    stanza(&keeper, &root).await
}

/// A server that holds the seal key of one case, which may stop it.
async fn own_keeper(ctx: &CaseContext) -> Checked<(StandaloneServer, String)> {
    let keeper = ctx.spare(SpareConfig::new(Storage::Memory)).await?;
    let root = ctx.opened(&keeper).await?;
    let seal = stanza(&keeper, &root).await?;
    Ok((keeper, seal))
}

/// Creates a key and a token that can only use this key, and returns the configuration of the seal.
async fn stanza(keeper: &StandaloneServer, root: &CaseContext) -> Checked<String> {
    let mount = root.mount("transit", "transit", Value::Null).await?;
    root.quietly().post(&format!("{mount}/keys/autounseal"), Value::Null).await?.succeeds()?;
    let rules = format!(
        "path \"{mount}/encrypt/autounseal\" {{ capabilities = [\"update\"] }}\n\
         path \"{mount}/decrypt/autounseal\" {{ capabilities = [\"update\"] }}"
    );
    let policy = root.policy("autounseal", &rules).await?;
    let token = root.token(&[&policy]).await?;
    let address = &keeper.endpoint.url;
    Ok(format!(
        "seal \"transit\" {{\n  address = \"{address}\"\n  token = \"{token}\"\n  disable_renewal = \
         \"true\"\n  key_name = \"autounseal\"\n  mount_path = \"{mount}/\"\n}}"
    ))
}
