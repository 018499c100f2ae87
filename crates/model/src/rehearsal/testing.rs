//! The facts of two rehearsals on copies: an upgrade that finds nothing, and a move to another product that
//! breaks a few things.

use crate::rehearsal::*;
use crate::*;
use serde_json::json;
use std::collections::BTreeMap;

fn thing(kind: ResourceKind, path: &str, plugin: &str) -> Resource {
    Resource {
        kind,
        namespace: String::new(),
        path: path.into(),
        plugin: plugin.into(),
        plugin_version: None,
        settings: BTreeMap::new(),
        state: ThingState::Works,
    }
}

fn with(mut thing: Resource, name: &str, value: serde_json::Value) -> Resource {
    thing.settings.insert(name.into(), value);
    thing
}

fn inventory(product: &str, version: &str) -> Inventory {
    use ResourceKind::*;
    let mut things = vec![
        with(thing(Mount, "secret", "kv"), "version", json!("2")),
        thing(Mount, "transit", "transit"),
        thing(Mount, "pki", "pki"),
        thing(Mount, "database", "database"),
        thing(Auth, "approle", "approle"),
        thing(Auth, "corp", "ldap"),
        thing(Audit, "file", "file"),
        thing(Connection, "database/config/orders", "postgresql-database-plugin"),
        with(thing(Role, "auth/approle/role/shop", ""), "token_ttl", json!(3600)),
        thing(Key, "transit/keys/orders", ""),
        with(
            thing(Policy, "shop", ""),
            "policy",
            json!("path \"secret/data/shop/*\" { capabilities = [\"read\"] }"),
        ),
    ];
    things.sort_by(|a, b| (a.kind, &a.path).cmp(&(b.kind, &b.path)));
    let secret =
        |number: u64| SecretDigest { path: format!("shop/{number:03}"), digest: Some(number * 7919) };
    let answer = |status, fields: &[(&str, u32)]| SettingsAnswer {
        status,
        fields: fields.iter().map(|(name, digest)| ((*name).to_owned(), *digest)).collect(),
    };
    Inventory {
        version: INVENTORY_VERSION,
        product: product.into(),
        server_version: version.into(),
        took_ms: 2_400.0,
        nodes: Some(3),
        key_shares: Some(KeyShares { shares: 5, threshold: 3 }),
        things,
        secrets: vec![MountSecrets {
            mount: "secret/".into(),
            digests: (0..250).map(secret).collect(),
            unread: 0,
            is_cut: false,
        }],
        counts: vec![
            Count { what: "entities".into(), number: Some(41) },
            Count { what: "leases".into(), number: Some(1_207) },
            Count { what: "certificates of pki/".into(), number: Some(40_112) },
        ],
        answers: BTreeMap::from([
            ("auth/approle/role/shop".into(), answer(200, &[("/token_ttl", 5), ("/token_type", 6)])),
            ("auth/approle/role/shop/bind-secret-id".into(), answer(200, &[("/bind_secret_id", 1)])),
            ("sys/config/cors".into(), answer(200, &[("/enabled", 2)])),
        ]),
        not_asked: vec![NotAsked {
            what: "sys/pprof and similar paths".into(),
            count: 31,
            why: "profiles the process".into(),
        }],
        unread: NotRead::default(),
    }
}

fn step(stage: CopyStage, node: &str, led: bool, from: &CopyServer, to: &CopyServer) -> CopyStep {
    CopyStep {
        stage,
        node: NodeId::new(node),
        led,
        from: from.version.clone(),
        to: to.version.clone(),
        back_ms: Some(2_100.0),
        active_ms: Some(if led { 1_480.0 } else { 0.0 }),
        outage_ms: Some(if led { 1_520.0 } else { 90.0 }),
        outage_of: if led { Some("writes".to_owned()) } else { None },
        memory_bytes: Some(412 << 20),
        last_words: Vec::new(),
    }
}

fn group(level: LogLevel, logger: &str, message: &str, example: &str, times: u64) -> LogGroup {
    LogGroup {
        level,
        logger: logger.into(),
        message: message.into(),
        times,
        example: format!("{logger}: {example}"),
        cause: None,
    }
}

/// An upgrade of OpenBao after which everything works.
pub fn copy_facts() -> CopyFacts {
    let server = |version: &str| CopyServer { product: "OpenBao".into(), version: version.into() };
    let from = server("2.6.1");
    let to = server("2.7.2");
    let nodes = [("n2", false), ("n3", false), ("n1", true)];
    let control = nodes.map(|(node, led)| step(CopyStage::Control, node, led, &from, &from));
    let upgrade = nodes.map(|(node, led)| step(CopyStage::Upgrade, node, led, &from, &to));
    let steps = control.into_iter().chain(upgrade).collect();
    let before = inventory("OpenBao", "2.6.1");
    let expired = group(
        LogLevel::Error,
        "expiration",
        "failed to revoke lease: lease_id=… error=…",
        "failed to revoke lease: lease_id=database/creds/shop/x error=\"network is unreachable\"",
        12,
    );
    let looked = |ahead_of: &str| IsolationProof {
        at: "2026-12-20T09:00:00Z".parse().expect("a time"),
        ahead_of: ahead_of.into(),
        interfaces: vec!["lo".into()],
    };
    CopyFacts {
        version: COPY_FACTS_VERSION,
        from,
        to,
        began_at: "2026-12-20T09:00:00Z".parse().expect("a time"),
        took_ms: 312_000.0,
        snapshot: SnapshotFacts {
            bytes: 1_284_113_408,
            taken_at: Some("2026-12-19T23:00:00Z".parse().expect("a time")),
            restore_ms: Some(41_000.0),
        },
        isolation: ["the restore", "the start of n2", "the start of n3"].map(looked).into(),
        control: Some(before.clone()),
        after: Some(Inventory { server_version: "2.7.2".into(), ..before.clone() }),
        before: Some(before),
        logs: vec![
            StageLogs { stage: CopyStage::Control, node: NodeId::new("n1"), groups: vec![expired.clone()] },
            StageLogs { stage: CopyStage::Upgrade, node: NodeId::new("n1"), groups: vec![expired] },
        ],
        steps,
        attempts: vec![EgressAttempt {
            stage: CopyStage::Restore,
            what: "revoke an expired lease".into(),
            by: "database/creds/shop".into(),
            times: 12,
        }],
        way_back: RollbackResult::NotTried,
        load: Some(CopyLoad {
            verdict: Verdict::Pass,
            said: "writes stopped for 1.52 s; none of 4,120 acknowledged writes was lost.".into(),
        }),
        broken_off: None,
        kept: Vec::new(),
    }
}

/// A move from Vault to OpenBao: two mounts lose their plugin, one secret and one policy are different.
pub fn moved_copy() -> CopyFacts {
    let mut facts = copy_facts();
    facts.from = CopyServer { product: "Vault".into(), version: "1.21.1".into() };
    let clouds =
        [thing(ResourceKind::Mount, "cloud/aws", "aws"), thing(ResourceKind::Auth, "github", "github")];
    for inventory in [&mut facts.before, &mut facts.control, &mut facts.after].into_iter().flatten() {
        inventory.things.extend(clouds.clone());
    }
    let after = facts.after.as_mut().expect("it was looked at");
    for thing in after.things.iter_mut().filter(|thing| matches!(thing.plugin.as_str(), "aws" | "github")) {
        thing.state = ThingState::WithoutPlugin;
    }
    after.secrets[0].digests[17].digest = Some(1);
    for thing in after.things.iter_mut().filter(|thing| thing.kind == ResourceKind::Policy) {
        thing.settings.insert("policy".into(), json!("path \"secret/*\" { capabilities = [\"read\"] }"));
    }
    after.answers.get_mut("auth/approle/role/shop/bind-secret-id").expect("it was asked").status = 404;
    let cause = KnownCause {
        id: "plugin-missing".into(),
        effect: CauseEffect::Breaks,
        means: "The new version does not contain the plugin of this mount, so the mount does not work."
            .into(),
        advice: "Register the plugin before the upgrade.".into(),
    };
    let missing = LogGroup {
        cause: Some(cause),
        ..group(
            LogLevel::Error,
            "core",
            "failed to create mount entry: path=… error=\"plugin not found in the catalog: aws\"",
            "failed to create mount entry: path=cloud/aws/ error=\"plugin not found in the catalog: aws\"",
            3,
        )
    };
    let unknown = group(
        LogLevel::Error,
        "secrets.pki",
        "cannot read issuer … of …",
        "cannot read issuer 7c1e of pki/",
        1,
    );
    facts.logs.push(StageLogs {
        stage: CopyStage::Upgrade,
        node: NodeId::new("n1"),
        groups: vec![missing, unknown],
    });
    facts.way_back = RollbackResult::Opened {
        inventory: facts
            .before
            .as_ref()
            .map(|before| Box::new(Inventory { things: Vec::new(), secrets: Vec::new(), ..before.clone() })),
    };
    facts
}

/// A request that `gitlab-deploy` may send before, and not after.
pub fn lost_access() -> Difference {
    let role = RoleName { auth: "auth/jwt".into(), name: "deploy".into() };
    Difference {
        client: ClientName::Entity { name: "gitlab-deploy".into(), role: Some(role) },
        operation: "read",
        path: "secret/data/shop/deploy".into(),
        variant: String::new(),
        before: ResponseSeen { status: 200, error: String::new() },
        after: ResponseSeen { status: 403, error: "permission denied".into() },
        effect: Effect::Lost,
        detail: String::new(),
        rule: Some(RuleName {
            policy: "shop".into(),
            path: "secret/data/{{identity.entity.metadata.project}}/*".into(),
        }),
        times: 4_812,
        cause: None,
        is_unused: false,
    }
}

/// The clients of [`copy_facts`] with these differences, and a log of which most was replayed.
pub fn client_facts(differences: Vec<Difference>) -> RehearsalFacts {
    let fates = BTreeMap::from([(LogFate::Replayed, 97_500), (LogFate::PermissionOnly, 2_500)]);
    let clients = ClientFacts {
        clients: 214,
        requests: 5_310,
        differences,
        used: ["secret/", "transit/", "auth/approle/"].map(str::to_owned).into(),
        gaps: BTreeMap::from([(Gap::NoCredential, ["auth/corp/groups/ops".to_owned()].into())]),
        log: Some(LogShare { requests: 100_000, distinct: 812, fates, ..LogShare::default() }),
        ..ClientFacts::default()
    };
    RehearsalFacts { clients: Some(clients), ..RehearsalFacts::default() }
}
