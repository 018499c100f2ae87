//! The documented behaviour of every auto-unseal, whichever system keeps the key.

use crate::cases::sys::five_distinct;
use crate::{CaseContext, Checked, SpareConfig, StandaloneServer, Storage};
use serde_json::json;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(25);

/// Adds the cases that hold for every auto-unseal. `$seal` returns its configuration. This is a macro because
/// ids and meanings are static texts.
macro_rules! add_cases {
    ($cases:ident, $source:expr, $kind:literal, $title:literal, $seal:ident) => {
        $cases.add(
            concat!("seals/", $kind, "/gives-recovery-keys"),
            $source,
            concat!(
                "with ",
                $title,
                " auto-unseal, initialisation returns recovery keys instead of unseal keys"
            ),
            |ctx| async move { auto::gives_recovery_keys(&ctx, &$seal(&ctx).await?).await },
        );
        $cases.add(
            concat!("seals/", $kind, "/gives-no-unseal-keys"),
            $source,
            concat!("with ", $title, " auto-unseal, initialisation refuses a request for unseal keys"),
            |ctx| async move { auto::gives_no_unseal_keys(&ctx, &$seal(&ctx).await?).await },
        );
        $cases.add(
            concat!("seals/", $kind, "/says-its-kind"),
            $source,
            concat!(
                "with ",
                $title,
                " auto-unseal, a server is unsealed after initialisation and reports its seal type"
            ),
            |ctx| async move { auto::says_its_kind(&ctx, &$seal(&ctx).await?, $kind).await },
        );
        $cases.add(
            concat!("seals/", $kind, "/opens-itself"),
            $source,
            concat!("with ", $title, " auto-unseal, a restart needs no manual unsealing"),
            |ctx| async move { auto::opens_itself(&ctx, &$seal(&ctx).await?).await },
        );
    };
}
pub(super) use add_cases;

/// Starts a server with this seal. The case is not applicable if the server does not know the seal.
pub async fn sealed_by(ctx: &CaseContext, seal: &str) -> Checked<StandaloneServer> {
    ctx.spare_if_known(SpareConfig::new(Storage::Raft).with(seal)).await
}

/// Expects that initialisation returns five recovery keys, a root token and no unseal keys.
pub async fn gives_recovery_keys(ctx: &CaseContext, seal: &str) -> Checked {
    let server = sealed_by(ctx, seal).await?;
    let on_server = ctx.of(&server);
    let init = on_server.put("sys/init", json!({ "recovery_shares": 5, "recovery_threshold": 3 })).await?;
    init.is(200)?.that("/recovery_keys", "has five different strings", five_distinct)?.lacks("/keys")?;
    Ok(())
}

/// Expects that the server is unsealed after its initialisation, and reports its seal type.
pub async fn says_its_kind(ctx: &CaseContext, seal: &str, kind: &str) -> Checked {
    let server = sealed_by(ctx, seal).await?;
    ctx.self_unsealing(&server).await?;
    let status = ctx.of(&server).get("sys/seal-status").await?;
    status.has("/type", kind)?.has("/recovery_seal", true)?.has("/sealed", false)?;
    Ok(())
}

/// Expects that the server is active after a restart without any keys, and still has its data.
pub async fn opens_itself(ctx: &CaseContext, seal: &str) -> Checked {
    let server = sealed_by(ctx, seal).await?;
    let keyed = ctx.self_unsealing(&server).await?;
    let root = keyed.root();
    let kv = root.kv2().await?;
    kv.quiet_put("a", json!({ "color": "red" })).await?;
    keyed.restart().await?;
    let open = || async { keyed.lab.get("sys/health").await?.is(200)?.has("/standby", false).map(drop) };
    keyed.lab.eventually(SOON, open).await?;
    kv.get("a").await?.is(200)?.has("/data/data/color", "red")?;
    Ok(())
}

/// Expects that initialisation refuses a request for unseal keys, which are not needed.
pub async fn gives_no_unseal_keys(ctx: &CaseContext, seal: &str) -> Checked {
    let server = sealed_by(ctx, seal).await?;
    let on_server = ctx.of(&server);
    let body = json!({ "secret_shares": 5, "secret_threshold": 3 });
    let init = on_server.put("sys/init", body).await?;
    init.is(400)?.error_has("not applicable to seal type")?.lacks("/keys")?;
    on_server.get("sys/init").await?.is(200)?.has("/initialized", false)?;
    Ok(())
}

/// Expects that a server that cannot unseal itself stays sealed.
pub async fn stays_closed(ctx: &CaseContext, server: &StandaloneServer) -> Checked {
    let on_server = ctx.of(server);
    let closed = || async {
        let seen = ctx.seen("log", json!({ "failed": server.said().contains("failed to unseal core") }));
        seen.has("/failed", true).map(drop)
    };
    ctx.eventually(SOON, closed).await?;
    on_server.get("sys/health").await?.is(503)?.has("/sealed", true)?;
    Ok(())
}
