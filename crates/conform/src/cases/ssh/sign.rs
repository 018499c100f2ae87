//! Signing keys, and the requests that a role refuses.

use super::certificate::{new_public_key, read};
use super::mount::{ROLE, Ssh, USER};
use crate::predicates::number_in;
use crate::{Cases, Source};
use serde_json::{Value, json};

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning =
        "a host that trusts the CA accepts the signed key for the requested user, until the role's TTL ends";
    cases.add("ssh/sign/host-takes-it", source, meaning, |ctx| async move {
        let (ssh, authority) = ctx.ssh_with_role().await?;
        let key = new_public_key()?;
        let signed = ssh.sign(&key, json!({ "valid_principals": USER })).await?;
        let signed = signed.is(200)?.text("/data/signed_key")?;
        let seen = ctx.seen("the certificate by ssh-key", read(&signed, &authority, &key)?);
        seen.has("/taken", true)?.has("/of_this_key", true)?.has("/user", true)?;
        seen.has("/principals", json!([USER]))?.has("/extensions", json!(["permit-pty"]))?;
        seen.has("/taken_in_two_hours", false)?;
        seen.that("/life_s", "is 30 minutes", number_in(1680.0..=1830.0))?;
        Ok(())
    });
    let meaning = "a host that trusts another CA rejects the signed key";
    cases.add("ssh/sign/other-authority-does-not-vouch", source, meaning, |ctx| async move {
        let (ssh, authority) = ctx.ssh_with_role().await?;
        let key = new_public_key()?;
        let signed = ssh.sign(&key, json!({ "valid_principals": USER })).await?.text("/data/signed_key")?;
        let seen = ctx.seen("a host that trusts the signer", read(&signed, &authority, &key)?);
        seen.has("/taken", true)?;
        let seen = ctx.seen("a host that trusts another signer", read(&signed, &new_public_key()?, &key)?);
        seen.has("/taken", false)?;
        Ok(())
    });
    let meaning = "the CA's public key can be read without a token; its private key is never returned";
    cases.add("ssh/authority/public-key-is-public", source, meaning, |ctx| async move {
        let ssh = ctx.ssh().await?;
        let made = ssh.make_authority().await?;
        let public = made.is(200)?.lacks("/data/private_key")?.text("/data/public_key")?;
        let served = ctx.anonymous().get(&ssh.at("public_key")).await?.is(200)?.text("")?;
        ctx.seen("the served key", json!({ "same": served.trim() == public.trim() })).has("/same", true)?;
        ctx.get(&ssh.at("config/ca")).await?.is(200)?.lacks("/data/private_key")?;
        Ok(())
    });
    let meaning = "a role is listed and can be read back as it was written";
    cases.add("ssh/role/read-back", source, meaning, |ctx| async move {
        let (ssh, _) = ctx.ssh_with_role().await?;
        let role = ctx.get(&ssh.at(&format!("roles/{ROLE}"))).await?;
        role.is(200)?.has("/data/allowed_users", USER)?.has("/data/key_type", "ca")?;
        role.has("/data/ttl", 1800)?.has("/data/max_ttl", 3600)?;
        ctx.list(&ssh.at("roles")).await?.is(200)?.lists("/data/keys", ROLE)?;
        Ok(())
    });
    let refused: [(_, _, Value, _); 5] = [
        (
            "ssh/refused/wrong-principal",
            "a key is not signed for a user that the role does not allow",
            json!({ "valid_principals": "root" }),
            "not a valid value for valid_principals",
        ),
        (
            "ssh/refused/one-wrong-among-right",
            "a request with one principal that is not allowed is refused, even if the others are allowed",
            json!({ "valid_principals": "deploy,root" }),
            "not a valid value for valid_principals",
        ),
        (
            "ssh/refused/host-certificate",
            "a role for user certificates does not sign host certificates",
            json!({ "valid_principals": USER, "cert_type": "host" }),
            "not allowed by role",
        ),
        (
            "ssh/refused/longer-than-the-maximum",
            "a TTL above the role's maximum is refused",
            json!({ "valid_principals": USER, "ttl": "2h" }),
            "larger than maximum",
        ),
        (
            "ssh/refused/other-extension",
            "a request for an extension that the role does not allow is refused",
            json!({ "valid_principals": USER, "extensions": { "permit-port-forwarding": "" } }),
            "not on allowed list",
        ),
    ];
    for (id, meaning, more, phrase) in refused {
        cases.add(id, source, meaning, move |ctx| {
            let more = more.clone();
            async move {
                let (ssh, _) = ctx.ssh_with_role().await?;
                let refused = ssh.sign(&new_public_key()?, more).await?;
                refused.is(400)?.error_has(phrase)?.lacks("/data/signed_key")?;
                Ok(())
            }
        });
    }
    cases.add("ssh/refused/no-key", source, "an invalid public key is not signed", |ctx| async move {
        let (ssh, _) = ctx.ssh_with_role().await?;
        let refused = ssh.sign("not a key", json!({ "valid_principals": USER })).await?;
        refused.is(400)?.error_has("public_key")?.lacks("/data/signed_key")?;
        Ok(())
    });
    let meaning = "a role signs nothing before the CA is configured";
    cases.add("ssh/refused/no-authority", source, meaning, |ctx| async move {
        let ssh = ctx.ssh().await?;
        let quiet = Ssh { ctx: ctx.quietly(), path: ssh.path.clone() };
        quiet.role().await?.succeeds()?;
        let refused = ssh.sign(&new_public_key()?, json!({ "valid_principals": USER })).await?;
        refused.is_one_of(&[400, 500])?.lacks("/data/signed_key")?;
        Ok(())
    });
    let meaning = "a token that may only sign keys cannot change the role or replace the CA";
    cases.add("ssh/policy/sign-and-nothing-else", source, meaning, |ctx| async move {
        let (ssh, authority) = ctx.ssh_with_role().await?;
        let sign = ssh.at(&format!("sign/{ROLE}"));
        let rules = format!("path \"{sign}\" {{\n  capabilities = [\"update\"]\n}}\n");
        let policy = ctx.policy("sign", &rules).await?;
        let person = Ssh { ctx: ctx.as_token(&ctx.token(&[&policy]).await?), path: ssh.path.clone() };
        person.sign(&new_public_key()?, json!({ "valid_principals": USER })).await?.is(200)?;
        person.role().await?.is(403)?;
        person.make_authority().await?.is(403)?;
        let still = ctx.anonymous().get(&ssh.at("public_key")).await?.text("")?;
        ctx.seen("the CA's public key", json!({ "same": still.trim() == authority.trim() }))
            .has("/same", true)?;
        Ok(())
    });
}
