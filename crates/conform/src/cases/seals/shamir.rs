//! Shamir seals: people hold shares of the key.

use crate::predicates::has_items;
use crate::{Cases, Source, SpareConfig, Storage};
use serde_json::json;

pub fn register(cases: &mut Cases) {
    let meaning = "without auto-unseal, a server is sealed with five key shares, three of which are needed";
    cases.add("seals/shamir/status", Source::Workflow, meaning, |ctx| async move {
        let status = ctx.anonymous().get("sys/seal-status").await?;
        status.is(200)?.has("/type", "shamir")?.has("/n", 5)?.has("/t", 3)?.has("/recovery_seal", false)?;
        Ok(())
    });
    let meaning = "without auto-unseal, initialisation returns unseal keys and no recovery keys";
    cases.add("seals/shamir/gives-unseal-keys", Source::Workflow, meaning, |ctx| async move {
        let server = ctx.spare(SpareConfig::new(Storage::Memory)).await?;
        let body = json!({ "secret_shares": 5, "secret_threshold": 3 });
        let init = ctx.of(&server).put("sys/init", body).await?;
        init.is(200)?.that("/keys", "has five items", has_items(5))?;
        init.lacks("/recovery_keys")?;
        Ok(())
    });
    let meaning = "after a restart, a server stays sealed until it gets three of its five keys";
    cases.add("seals/shamir/restart-stays-sealed", Source::Workflow, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Raft, 5, 3).await?;
        keyed.open().await?;
        keyed.restart().await?;
        keyed.lab.get("sys/health").await?.is(503)?.has("/initialized", true)?.has("/sealed", true)?;
        let root = keyed.open().await?;
        root.get("auth/token/lookup-self").await?.is(200)?.lists("/data/policies", "root")?;
        Ok(())
    });
}
