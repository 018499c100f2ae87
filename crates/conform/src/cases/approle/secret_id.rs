//! Secret ids: how often, how long and from where they can log in, and how they end.

use super::mount::ROLE;
use crate::predicates::{integer_in, other_than};
use crate::{Cases, Source};
use serde_json::json;
use std::time::Duration;

const SOURCE: Source = Source::Workflow;

const REFUSED: &str = "invalid role or secret ID";

pub fn register(cases: &mut Cases) {
    let meaning = "each request returns a new secret id with an accessor, and every secret id can log in";
    cases.add("approle/secret-id/new-each-time", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let path = format!("{}/secret-id", approle.role(ROLE));
        let made = ctx.post(&path, json!({})).await?;
        let first = made.is(200)?.text("/data/secret_id")?;
        made.has("/data/secret_id_num_uses", 0)?.has("/data/secret_id_ttl", 0)?;
        let phrase = "is a different string of the same length";
        made.that("/data/secret_id_accessor", phrase, other_than(&first))?;
        let second = ctx.post(&path, json!({})).await?;
        second.is(200)?.that("/data/secret_id", "is different", other_than(&first))?;
        let role_id = approle.role_id().await?;
        for secret_id in [first.clone(), second.text("/data/secret_id")?] {
            let ids = json!({ "role_id": role_id, "secret_id": secret_id });
            approle.login(&ids).await?.is(200)?.has("/auth/lease_duration", 3600)?;
        }
        Ok(())
    });
    let meaning = "with the document's role, a secret id can log in repeatedly";
    cases.add("approle/secret-id/many-uses-by-default", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let ids = approle.ids().await?;
        for _ in 0..3 {
            approle.login(&ids).await?.is(200)?.has("/auth/lease_duration", 3600)?;
        }
        Ok(())
    });
    let meaning = "with `secret_id_num_uses=1`, a second login is refused";
    cases.add("approle/secret-id/single-use", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({ "secret_id_num_uses": 1 })).await?;
        let ids = approle.ids().await?;
        approle.login(&ids).await?.is(200)?.has("/auth/lease_duration", 3600)?;
        approle.login(&ids).await?.is(400)?.error_has(REFUSED)?.lacks("/auth")?;
        // Another secret id of the same role is still unused.
        approle.login(&approle.ids().await?).await?.is(200)?.has("/auth/lease_duration", 3600)?;
        Ok(())
    });
    let meaning =
        "a secret id with two uses is refused on every node after one login at each of two standbys";
    cases.add(
        "approle/secret-id/uses-are-counted-across-nodes",
        Source::AlphaPulse,
        meaning,
        |ctx| async move {
            let approle = ctx.approle(json!({ "secret_id_num_uses": 2 })).await?;
            let ids = approle.ids().await?;
            let path = format!("auth/{}/login", approle.path);
            for number in 0..2 {
                let standby = ctx.standby(number)?.anonymous();
                // A standby that does not know the role yet refuses the login, and does not count it.
                ctx.eventually(Duration::from_secs(5), || async {
                    let logged_in = standby.post(&path, ids.clone()).await?;
                    logged_in.is(200)?.has("/auth/lease_duration", 3600).map(drop)
                })
                .await?;
            }
            for node in [ctx.clone(), ctx.standby(0)?, ctx.standby(1)?] {
                let refused = node.anonymous().post(&path, ids.clone()).await?;
                refused.is(400)?.error_has(REFUSED)?.lacks("/auth")?;
            }
            Ok(())
        },
    );
    let meaning = "with `secret_id_ttl=3s`, a secret id can log in for 3 s and is refused afterwards";
    cases.add("approle/secret-id/expires", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({ "secret_id_ttl": "3s" })).await?;
        // Once a minute, servers delete expired secret ids. One that was deleted does not show that logins
        // check the time, but the next one cannot be deleted so soon.
        for _ in 0..2 {
            let ids = approle.ids().await?;
            approle.login(&ids).await?.is(200)?.has("/auth/lease_duration", 3600)?;
            ctx.eventually(Duration::from_secs(7), || async {
                approle.login(&ids).await?.is(400)?.error_has(REFUSED)?.lacks("/auth").map(drop)
            })
            .await?;
        }
        Ok(())
    });
    let meaning = "using up or destroying a secret id does not shorten the tokens that it gave out";
    cases.add("approle/secret-id/token-outlives-it", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let ids = approle.ids().await?;
        let token = approle.login(&ids).await?.is(200)?.text("/auth/client_token")?;
        let path = format!("{}/secret-id/destroy", approle.role(ROLE));
        ctx.post(&path, json!({ "secret_id": ids["secret_id"] })).await?.succeeds()?;
        let looked = ctx.as_token(&token).get("auth/token/lookup-self").await?;
        looked.is(200)?.that("/data/ttl", "is nearly an hour", integer_in(3500..=3600))?;
        Ok(())
    });
    let meaning = "a destroyed secret id cannot log in, and other secret ids of the role still can";
    cases.add("approle/secret-id/destroyed-refused", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let gone = approle.ids().await?;
        let kept = approle.ids().await?;
        let path = format!("{}/secret-id/destroy", approle.role(ROLE));
        ctx.post(&path, json!({ "secret_id": gone["secret_id"] })).await?.succeeds()?;
        approle.login(&gone).await?.is(400)?.error_has(REFUSED)?.lacks("/auth")?;
        approle.login(&kept).await?.is(200)?.has("/auth/lease_duration", 3600)?;
        Ok(())
    });
    let meaning =
        "a lost secret id can be looked up and destroyed by its accessor, which cannot log in itself";
    cases.add("approle/secret-id/destroyed-by-accessor", SOURCE, meaning, |ctx| async move {
        let approle = ctx.approle(json!({})).await?;
        let path = format!("{}/secret-id", approle.role(ROLE));
        let made = ctx.quietly().post(&path, json!({})).await?;
        let secret = made.text("/data/secret_id")?;
        let accessor = made.text("/data/secret_id_accessor")?;
        let role_id = approle.role_id().await?;
        let looked_up = json!({ "secret_id_accessor": accessor });
        let lookup = format!("{}/secret-id-accessor/lookup", approle.role(ROLE));
        ctx.post(&lookup, looked_up).await?.is(200)?.has("/data/secret_id_num_uses", 0)?;
        let by_accessor = json!({ "role_id": role_id, "secret_id": accessor });
        approle.login(&by_accessor).await?.is(400)?.error_has(REFUSED)?.lacks("/auth")?;
        let body = json!({ "secret_id_accessor": accessor });
        ctx.post(&format!("{}/secret-id-accessor/destroy", approle.role(ROLE)), body).await?.succeeds()?;
        let ids = json!({ "role_id": role_id, "secret_id": secret });
        approle.login(&ids).await?.is(400)?.error_has(REFUSED)?.lacks("/auth")?;
        Ok(())
    });
    let meaning = "a secret id bound to IP ranges is refused from other addresses";
    cases.add("approle/secret-id/bound-to-addresses", SOURCE, meaning, |ctx| async move {
        // This address range is reserved for documentation, so no client has such an address.
        let approle = ctx.approle(json!({ "secret_id_bound_cidrs": ["192.0.2.0/24"] })).await?;
        let refused = approle.login(&approle.ids().await?).await?;
        refused.is_one_of(&[400, 403])?.error_has("unauthorized")?.lacks("/auth")?;
        approle
            .write_role(ROLE, json!({ "secret_id_bound_cidrs": ["0.0.0.0/0", "::/0"] }))
            .await?
            .succeeds()?;
        approle.login(&approle.ids().await?).await?.is(200)?.has("/auth/lease_duration", 3600)?;
        Ok(())
    });
}
