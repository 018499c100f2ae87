//! Prepares the loads of the workload `request` and of its presets: what they may do on an attached cluster,
//! their setup, and one trial, so that a request that cannot succeed stops the run with the server's reason.

use super::actions::names;
use super::run_error::setup_failed;
use super::{RunError, Testbed};
use crate::action::{Names, creations, request_refusal, setup_actions};
use crate::redact::Redactor;
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use vaultquake_client::{Client, LoadClient};
use vaultquake_cluster::backend::{Credentials, Node};
use vaultquake_load::{LoadEngine, Preset, RequestWork, WrongStatus};
use vaultquake_model::error::{Error, Result};
use vaultquake_model::{BackendKind, Bearer, RequestSpec, Scenario, SetupWrite, Workload};

/// A new KV mount refuses requests for a moment.
const READY_WITHIN: Duration = Duration::from_secs(5);
const TRIED_EVERY: Duration = Duration::from_millis(500);
/// Enough for an RSA key on a busy machine.
const TRIAL_WITHIN: Duration = Duration::from_secs(30);

/// They must live as long as the load.
pub(super) type Presets = BTreeMap<Workload, Preset>;

/// Refuses what this backend cannot run, or what would harm an attached cluster.
pub(super) fn check(scenario: &Scenario, testbed: &Testbed) -> Result<(), RunError> {
    let backend = testbed.cluster.backend();
    let reviews_tokens = scenario.load.iter().any(|load| load.workload == Workload::KubernetesLogin);
    let refusal = if scenario.deployment.traffic.is_some() && testbed.origin.snapshot_copy().is_none() {
        Some(
            "the requests of an audit log overwrite secrets, so they are sent only to the copy of a snapshot"
                .into(),
        )
    } else if reviews_tokens && BackendKind::from_name(backend) != BackendKind::Process {
        let reason =
            "its nodes cannot reach the API that reviews tokens, which listens on this machine's loopback";
        Some(format!("`kubernetes.login` needs the backend `process`: {reason}"))
    } else if testbed.is_attached() {
        let mut requests = scenario.requests().flat_map(|(_, first)| first.with_effects());
        requests.find_map(|request| request_refusal(request, &names(scenario, testbed, None)))
    } else {
        None
    };
    refusal.map_or(Ok(()), |what| Err(RunError::Unsupported { backend, what }))
}

/// Gives the engine the request of each such load.
pub(super) async fn prepare(
    scenario: &Scenario,
    testbed: &Testbed,
    leader: &Node,
    access: &Credentials,
    engine: &LoadEngine,
) -> Result<Presets, RunError> {
    let names = names(scenario, testbed, None);
    let mut presets = Presets::new();
    let mut written = Vec::new();
    let operator = Client::new(&leader.endpoint)?.with_token(&access.root_token);
    let load_client = LoadClient::new(&leader.endpoint).map_err(setup_failed)?;
    let load_client = load_client.waiting_for_quotas();
    for (index, load) in scenario.load.iter().enumerate() {
        let failed =
            |reason: String| RunError::SetUp(format!("the load `{}`: {reason}", scenario.load_name(index)));
        if load.workload.is_preset() && !presets.contains_key(&load.workload) {
            let ttl = load.options.token_ttl;
            let preset =
                Preset::new(load.workload, ttl.unwrap_or(scenario.blueprint.approle.token_ttl)).await;
            presets.insert(load.workload, preset.map_err(|reason| failed(reason.into()))?);
        }
        let preset = presets.get(&load.workload);
        let described = load.options.request.as_ref();
        let Some(spec) = preset.map(|preset| &preset.request).or(described) else {
            if load.workload.is_user_defined() {
                return Err(failed("it has no `path`".to_owned()));
            } else {
                continue;
            }
        };
        for made in creations(&setup_actions(spec), &names) {
            testbed.about_to_make(&made)?;
        }
        let spec = filled(spec, &names);
        let clean =
            |error: &Error| Redactor::new(access).with_values_of(secrets(&spec)).clean(&error.to_string());
        // Several lines may need the same mount.
        for setup in &spec.setup {
            if !written.contains(setup) {
                let done = patiently(|| write(&operator, setup)).await;
                done.map_err(|reason| {
                    failed(format!("its setup of {} failed: {}", setup.write, clean(&reason)))
                })?;
                written.push(setup.clone());
            }
        }
        let work = RequestWork::new(engine.keys.clone(), &spec, load.options.size, preset);
        let tried = patiently(|| work.try_once(&load_client, TRIAL_WITHIN)).await;
        let wrong = tried.map_err(|reason| {
            let method = spec.method.name();
            let path = &spec.path;
            let help = if preset.is_some() { "" } else { way_out(&reason, spec.bearer) };
            failed(format!("{method} {path} does not succeed before the load: {}{help}", clean(&reason)))
        })?;
        if let Some(content) = wrong {
            engine.record_wrong_trial(load.workload, index, &leader.id, content);
        }
        engine.set_request(index, work);
    }
    Ok(presets)
}

fn filled(spec: &RequestSpec, names: &Names) -> RequestSpec {
    let setup = spec.setup.iter();
    let setup = setup.map(|it| SetupWrite { write: names.fill(&it.write), data: names.fill_in(&it.data) });
    let path = names.fill(&spec.path);
    let body = names.fill_in(&spec.body);
    let then = spec.then.iter().map(|next| filled(next, names)).collect();
    RequestSpec { path, body, then, setup: setup.collect(), ..spec.clone() }
}

/// Servers quote what they refuse.
pub(super) fn secrets(spec: &RequestSpec) -> impl Iterator<Item = &Value> {
    spec.setup
        .iter()
        .map(|setup| &setup.data)
        .chain([&spec.body])
        .chain(spec.then.iter().map(|next| &next.body))
}

async fn write(operator: &Client, setup: &SetupWrite) -> Result<()> {
    operator.post(&setup.write, setup.data.clone()).await.map(drop).map_err(Error::from)
}

async fn patiently<T, F: Future<Output = Result<T>>>(attempt: impl Fn() -> F) -> Result<T> {
    let began = Instant::now();
    loop {
        match attempt().await {
            Err(error) if may_pass(&error) && began.elapsed() < READY_WITHIN => {
                tokio::time::sleep(TRIED_EVERY).await
            }
            done => return done,
        }
    }
}

/// A refusal is final. Repeating a wrong password would lock its user out, and hide the reason.
fn may_pass(error: &Error) -> bool {
    error.find().is_none_or(|WrongStatus { status, errors }| {
        !matches!(status, 400 | 403..=405) || errors.contains("Upgrading from non-versioned")
    })
}

fn way_out(error: &Error, bearer: Bearer) -> &'static str {
    match error.find::<WrongStatus>().map(|wrong| wrong.status) {
        Some(403) if bearer == Bearer::Tenant => {
            "; add `as: operator`, or allow the path in a policy of the blueprint"
        }
        Some(404) => "; create what it needs in `setup`, or add `status: [404]` if that is the right answer",
        _ => "; correct the request or its `setup`, or name the right answer in `status`",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    #[tokio::test]
    async fn only_an_error_that_may_pass_is_tried_again() {
        for (status, errors, attempts) in [
            (400, ": invalid username or password", 1),
            (400, ": Upgrading from non-versioned to versioned data", 2),
            (503, "", 2),
        ] {
            let count = Cell::new(0);
            let attempt = || {
                std::future::ready(if count.replace(count.get() + 1) == 0 {
                    Err(WrongStatus { status, errors: errors.into() }.into())
                } else {
                    Ok(())
                })
            };
            assert_eq!((patiently(attempt).await.is_ok(), count.get()), (attempts > 1, attempts), "{status}");
        }
    }
}
