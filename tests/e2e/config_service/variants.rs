//! The reference and its broken variants, each with exactly the cases that it fails.

use super::AS_SERVICE;
use libtest_mimic::Failed;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Runtime;
use vaultquake_cluster::bootstrap::Quiet;
use vaultquake_cluster::machine;
use vaultquake_cluster::server::{ProvisionOptions, ServerBinary};
use vaultquake_cluster::services::{RedisError, find_redis};
use vaultquake_conform as conformance;
use vaultquake_conform::config_service::{self, ServiceChoice};
use vaultquake_conform::{Case, Concurrency, Divergences, Limits, ServerUnderTest, SubjectChoice};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{CaseOutcome, CaseStatus, Server};
use vaultquake_scenario as scenario;
use vaultquake_test_support::{Unmet, default_server};

pub struct Variant {
    /// The name for `--broken`.
    pub name: &'static str,
    fails: &'static [&'static str],
    /// Cases that may also fail, depending on timing.
    may_fail: &'static [&'static str],
}

const fn variant(
    name: &'static str,
    fails: &'static [&'static str],
    may_fail: &'static [&'static str],
) -> Variant {
    Variant { name, fails, may_fail }
}

pub const ALL: &[Variant] = &[
    variant("reference", &[], &[]),
    variant(
        "caches-encrypted",
        &[
            "config-service/cache/encrypted-is-never-told",
            "config-service/cache/flip-to-encrypted-leaves-redis",
            "config-service/get/encrypted-is-always-fresh",
            "config-service/leader-lost/encrypted-never-in-redis",
            "config-service/unavailable/encrypted-never-in-redis",
        ],
        &[],
    ),
    variant(
        "stale-after-put",
        &[
            "config-service/cache/delete-takes-the-value-out",
            "config-service/cache/flip-to-encrypted-leaves-redis",
            "config-service/cache/no-old-value-among-readers",
            "config-service/cache/nothing-deleted-comes-back-among-readers",
            "config-service/cache/update-takes-the-old-value-out",
            "config-service/delete/can-be-created-again",
            "config-service/delete/is-gone",
            "config-service/leader-lost/acknowledged-stays",
            "config-service/leader-lost/no-old-value",
        ],
        &[],
    ),
    variant(
        "fills-late",
        &[
            "config-service/cache/no-old-value-among-readers",
            "config-service/cache/nothing-deleted-comes-back-among-readers",
            "config-service/leader-lost/no-old-value",
        ],
        &["config-service/leader-lost/acknowledged-stays"],
    ),
    variant(
        "half-written",
        &[
            "config-service/unavailable/nothing-written-to-redis",
            "config-service/unavailable/served-again-as-it-was",
        ],
        &[
            "config-service/cache/no-old-value-among-readers",
            "config-service/leader-lost/nothing-half-written",
            "config-service/leader-lost/no-old-value",
            "config-service/leader-lost/acknowledged-stays",
        ],
    ),
    variant("serves-without-cluster", &["config-service/unavailable/cached-get-is-404"], &[]),
    variant(
        "status-lies",
        &["config-service/leader-lost/status-tells", "config-service/unavailable/status-tells"],
        &[],
    ),
];

/// What every test needs.
pub struct Testbed {
    server: ServerBinary,
    redis: PathBuf,
}

pub fn testbed() -> Result<Testbed, Unmet> {
    let server = default_server()?;
    let options = ProvisionOptions::from_env()?;
    let redis = find_redis(&options.search_path).map_err(|error| match error {
        RedisError::Missing => Unmet::Missing(error.to_string()),
        RedisError::Failed(_) => Unmet::Broken(error.to_string()),
    })?;
    Ok(Testbed { server, redis })
}

const LIMITS: Limits = Limits { at_once: 8, case_within: Duration::from_secs(300) };

pub fn judge(variant: &Variant, testbed: Testbed) -> Result<(), Failed> {
    let divergences = Divergences::committed()?;
    let cases = config_service::cases();
    let results = in_front_of_a_cluster(variant.name, testbed, async |subject| {
        conformance::run(subject, &cases, &divergences, LIMITS, &|_| {}).await
    })?;
    let mut failed = BTreeSet::new();
    let mut error = Vec::new();
    for case in &results {
        match (case.standing(), &case.outcome) {
            (CaseStatus::Conforms | CaseStatus::KnownDivergence, _) => {}
            (CaseStatus::NotApplicable, _) if case.id == "config-service/document/history-in-postgresql" => {}
            (_, CaseOutcome::Differs { documented, observed }) => {
                failed.insert(case.id.as_str());
                println!("{}: {}: documented {documented}; observed {observed}", variant.name, case.id);
            }
            (standing, outcome) => error.push(format!("{}: {}: {outcome:?}", case.id, standing.words())),
        }
    }
    let expected: BTreeSet<_> = variant.fails.iter().copied().collect();
    let may: BTreeSet<_> = variant.may_fail.iter().copied().collect();
    error.extend(expected.difference(&failed).map(|case| format!("{case}: not noticed")));
    error.extend(
        failed
            .difference(&expected)
            .filter(|case| !may.contains(*case))
            .map(|case| format!("{case}: failed")),
    );
    if error.is_empty() { Ok(()) } else { Err(error.join("\n").into()) }
}

/// Changes one answer that a case reads in each run. The case must then fail.
pub fn prove(testbed: Testbed) -> Result<(), Failed> {
    let cases: Vec<Case> = config_service::cases();
    let limits = Limits { at_once: 4, ..LIMITS };
    let proofs = in_front_of_a_cluster("proof", testbed, async |subject| {
        let (alone, beside): (Vec<_>, Vec<_>) =
            cases.iter().cloned().partition(|case| case.company == Concurrency::Alone);
        let mut proofs = conformance::prove(subject, &beside, limits, &|_| {}).await;
        proofs.extend(conformance::prove(subject, &alone, limits, &|_| {}).await);
        proofs
    })?;
    let edits: usize = proofs.iter().map(|proof| proof.edits).sum();
    println!("{} cases, {edits} edited runs", proofs.len());
    // Known differences and cases that cannot be tested have no answers to change.
    let has_nothing = |case: &str| case.starts_with("config-service/document/");
    let error = proofs.iter().flat_map(|proof| {
        let skipped = if has_nothing(proof.case) { None } else { proof.skipped.as_ref() };
        proof.missed.iter().chain(skipped).map(|reason| format!("{}: {reason}", proof.case))
    });
    let error: Vec<_> = error.collect();
    if error.is_empty() { Ok(()) } else { Err(error.join("\n").into()) }
}

/// Starts a cluster, a Redis and the service, calls `ask`, and stops everything.
fn in_front_of_a_cluster<T>(
    name: &str,
    testbed: Testbed,
    ask: impl AsyncFnOnce(&Arc<ServerUnderTest>) -> T,
) -> Result<T, Failed> {
    let _machine = machine::lock::exclusive(&mut |_| {})?;
    let runtime = Runtime::new()?;
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("config-service");
    let folder = RunFolder::create(&out, jiff::Timestamp::now(), name, u64::from(std::process::id()))?;
    let blueprint = scenario::find_blueprint("alphapulse")?;
    let about = Server { product: testbed.server.product.to_string(), version: testbed.server.version };
    let choice = SubjectChoice::Process { binary: testbed.server.path };
    let broken = match name {
        "reference" | "proof" => String::new(),
        name => format!(" --broken {name}"),
    };
    let this_program = std::env::current_exe()?;
    let command = format!("'{}' {AS_SERVICE} --listen \"$VQ_LISTEN\"{broken}", this_program.display());
    let service = ServiceChoice::Command { command, redis: testbed.redis };
    let answered: Result<T, Failed> = runtime.block_on(async {
        let no_database = Err("a case that needs one".to_owned());
        let subject = ServerUnderTest::prepare(
            choice,
            about,
            &blueprint,
            no_database,
            &folder,
            &Quiet,
            std::future::pending(),
        )
        .await?;
        let subject = match subject.with_service(service).await {
            Ok(subject) => Arc::new(subject),
            Err((subject, reason)) => {
                subject.tear_down().await?;
                return Err(reason.into());
            }
        };
        let answered = ask(&subject).await;
        subject.tear_down().await?;
        Ok(answered)
    });
    let answered = answered?;
    std::fs::remove_dir_all(folder.root())?;
    Ok(answered)
}
