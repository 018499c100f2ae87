//! Metrics in the Prometheus format, with the names from the documents.

use crate::{CaseContext, Cases, Checked, Response, Source, Storage};
use serde_json::{Value, json};
use std::time::Duration;

const SCRAPE: &str = "sys/metrics?format=prometheus";
/// The server sets its gauges once a second.
const SOON: Duration = Duration::from_secs(3);
/// The number of similar names that are shown if a metric does not exist.
const ALIKE: usize = 3;

/// The id, the source and the meaning of the case that a metric exists, and the name of the metric.
macro_rules! metric {
    ($id:literal, $source:ident, $name:literal $(, $remark:literal)?) => {
        ($id, Source::$source, concat!("there is a metric `", $name, "`", $($remark)?), $name)
    };
}

const DOCUMENTED: [(&str, Source, &str, &str); 9] = [
    metric!("sys/metrics/core-unsealed", Workflow, "vault_core_unsealed"),
    metric!("sys/metrics/core-active", Workflow, "vault_core_active"),
    metric!("sys/metrics/runtime-alloc-bytes", Workflow, "vault_runtime_alloc_bytes"),
    metric!("sys/metrics/runtime-sys-bytes", Workflow, "vault_runtime_sys_bytes"),
    metric!("sys/metrics/expire-num-leases", Workflow, "vault_expire_num_leases"),
    metric!("sys/metrics/audit-request-duration", Workflow, "vault_audit_log_request_duration_seconds"),
    metric!(
        "sys/metrics/audit-request-errors",
        Workflow,
        "vault_audit_log_request_errors",
        ", which an alert uses"
    ),
    metric!("sys/metrics/raft-leader", AlphaPulse, "vault_raft_leader"),
    metric!("sys/metrics/secret-kv-count", AlphaPulse, "vault_secret_kv_count"),
];

pub fn register(cases: &mut Cases) {
    for (id, source, meaning, name) in DOCUMENTED {
        cases.add(id, source, meaning, move |ctx| async move {
            ctx.eventually(SOON, || async { names(&ctx, name).await?.lists("/names", name).map(drop) }).await
        });
    }
    let source = Source::Workflow;
    let meaning = "metrics are in the Prometheus text format, each with its type";
    cases.add("sys/metrics/prometheus-format", source, meaning, |ctx| async move {
        let scraped = ctx.get(SCRAPE).await?;
        scraped.is(200)?.header("content-type", "is Prometheus' text format", |kind| {
            kind.starts_with("text/plain") && kind.contains("version=0.0.4")
        })?;
        scraped.that("", "has samples and their types", |text| {
            let text = text.as_str().unwrap_or_default();
            text.contains("# TYPE vault_runtime_alloc_bytes gauge")
                && sample(text, "vault_runtime_alloc_bytes").is_some()
        })?;
        Ok(())
    });
    cases.add(
        "sys/metrics/unsealed-is-1",
        source,
        "`vault_core_unsealed` is 1 on an unsealed server",
        |ctx| async move { value(&ctx, "vault_core_unsealed", 1.0).await },
    );
    let meaning = "`vault_core_unsealed` is 0 on a sealed server, which an alert uses";
    cases.add("sys/metrics/sealed-is-0", source, meaning, |ctx| async move {
        let keyed = ctx.sealed(Storage::Memory, 5, 3).await?;
        keyed.lab.get(SCRAPE).await?.is(200)?.that("", "shows that the server is sealed", |text| {
            sample(text.as_str().unwrap_or_default(), "vault_core_unsealed") == Some(0.0)
        })?;
        Ok(())
    });
    cases.add(
        "sys/metrics/active-is-1",
        source,
        "`vault_core_active` is 1 on the active node",
        |ctx| async move { value(&ctx, "vault_core_active", 1.0).await },
    );
    let meaning = "with `disable_hostname`, no metric name contains the host name";
    cases.add("sys/metrics/no-host-name", source, meaning, |ctx| async move {
        let scraped = ctx.get(SCRAPE).await?.is(200)?.text("")?;
        let host = ctx.quietly().get("sys/ha-status").await?.text("/data/nodes/0/hostname")?;
        let named = scraped.lines().any(|line| line.starts_with(&format!("vault_{host}_")));
        let plain = scraped.lines().any(|line| line.starts_with("vault_runtime_"));
        let seen = ctx.seen("names of metrics", json!({ "with_host": named, "without": plain }));
        seen.has("/with_host", false)?.has("/without", true)?;
        Ok(())
    });
    let meaning = "reading metrics requires a token with permission";
    cases.add("sys/metrics/needs-a-right", source, meaning, |ctx| async move {
        ctx.anonymous().get(SCRAPE).await?.is(403)?;
        let token = ctx.powerless_token().await?;
        ctx.as_token(&token).get(SCRAPE).await?.is(403)?;
        Ok(())
    });
    let meaning = "a token that may only read metrics can scrape them";
    cases.add("sys/metrics/a-policy-is-enough", source, meaning, |ctx| async move {
        let policy = ctx.policy("scrape", "path \"sys/metrics\" { capabilities = [\"read\"] }").await?;
        let scraper = ctx.as_token(&ctx.token(&[&policy]).await?);
        scraper.get(SCRAPE).await?.is(200)?;
        scraper.get("sys/mounts").await?.is(403)?;
        Ok(())
    });
    let meaning = "every node can be scraped, including standbys";
    cases.add("sys/metrics/every-node", source, meaning, |ctx| async move {
        for number in [0, 1] {
            let scraped = ctx.standby(number)?.get(SCRAPE).await?;
            scraped.is(200)?.that("", "has the standby's own memory", |text| {
                sample(text.as_str().unwrap_or_default(), "vault_runtime_alloc_bytes").is_some()
            })?;
        }
        Ok(())
    });
}

/// The existing names that are most similar to this one.
async fn names(ctx: &CaseContext, wanted: &str) -> Checked<Response> {
    let scraped = ctx.quietly().get(SCRAPE).await?.is(200)?.text("")?;
    let mut names: Vec<_> =
        scraped.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split(' ').next()).collect();
    // The sort is stable, so equally similar names keep their order.
    names.sort_by_key(|name| std::cmp::Reverse(alike(name, wanted)));
    names.truncate(ALIKE);
    Ok(ctx.seen("most similar metric names", json!({ "names": names })))
}

/// Whether the names are equal, and the length of their common prefix.
fn alike(name: &str, wanted: &str) -> (bool, usize) {
    (name == wanted, name.chars().zip(wanted.chars()).take_while(|(one, other)| one == other).count())
}

async fn value(ctx: &CaseContext, name: &str, expected: f64) -> Checked {
    let scraped = || async {
        let scraped = ctx.quietly().get(SCRAPE).await?.is(200)?.text("")?;
        let seen = ctx.seen("metric", json!({ name: sample(&scraped, name) }));
        seen.has(&format!("/{name}"), Value::from(expected)).map(drop)
    };
    ctx.eventually(SOON, scraped).await
}

/// The value of this metric. If there are several, it is the one of this cluster. A server that does not know
/// its cluster yet uses an empty cluster name, and still returns that value until the retention time ends.
/// For half a minute after the unsealing, `vault_core_unsealed` is therefore both 0 and 1.
fn sample(text: &str, name: &str) -> Option<f64> {
    let rest = |line| str::strip_prefix(line, name).filter(|rest| rest.starts_with(['{', ' ']));
    let samples: Vec<_> = text.lines().filter_map(rest).collect();
    let sample = samples.iter().find(|rest| !rest.contains("cluster=\"\"")).or(samples.first())?;
    sample.rsplit(' ').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sample_is_found_by_its_whole_name() {
        let text = "# TYPE vault_a gauge\nvault_ab 7\nvault_a{cluster=\"\"} 0\nvault_a{cluster=\"x\"} 1\n";
        assert_eq!(sample(text, "vault_a"), Some(1.0));
        assert_eq!(sample(text, "vault_ab"), Some(7.0));
        assert_eq!(sample(text, "vault_"), None);
        assert!(alike("vault_ab", "vault_ab") > alike("vault_abc", "vault_ab"));
    }
}
