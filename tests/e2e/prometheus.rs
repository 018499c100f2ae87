//! A real Prometheus scrapes a simulated node. The test is skipped if Prometheus is not installed.

use crate::group::Group;
use libtest_mimic::Failed;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use vaultquake_cluster::services::{ActiveAlert, Prometheus, Watched, find_prometheus};
use vaultquake_model::{AlertForm, Labels, LoadedRule, RecordingRule, RuleExtras};

pub fn run_all(group: &mut Group) {
    let trials = vec![
        group.trial("it_scrapes_reports_alerts_and_stops", installed, |program| {
            runtime().block_on(scrapes(&program))
        }),
        group.trial("an_invalid_rule_is_reported_at_once", installed, |program| {
            runtime().block_on(refuses_a_rule(&program))
        }),
    ];
    group.run(trials);
}

pub fn installed() -> Result<PathBuf, vaultquake_test_support::Unmet> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    find_prometheus(&path).map_err(|error| vaultquake_test_support::Unmet::Missing(error.to_string()))
}

fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_multi_thread().enable_all().build().unwrap()
}

fn rule(alert: &str, expr: &str) -> LoadedRule {
    let alert = alert.to_owned();
    let expr = expr.to_owned();
    let form = AlertForm::Documented;
    LoadedRule { alert, form, expr, wait_ms: 0.0, documented_wait_ms: 60_000.0 }
}

/// Serves one metric to clients with the right token.
async fn node() -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let mut asked = vec![0; 4096];
            let count = stream.read(&mut asked).await.unwrap_or_default();
            let asked = String::from_utf8_lossy(&asked[..count]).to_ascii_lowercase();
            let status = if asked.contains("authorization: bearer t0k3n") { "200 OK" } else { "403 No" };
            let body = "# TYPE vault_core_unsealed gauge\nvault_core_unsealed 0\n";
            let head = "Content-Type: text/plain; version=0.0.4\r\nConnection: close";
            let response =
                format!("HTTP/1.1 {status}\r\n{head}\r\nContent-Length: {}\r\n\r\n{body}", body.len());
            let _ = stream.write_all(response.as_bytes()).await;
        }
    });
    format!("http://{address}")
}

async fn scrapes(program: &Path) -> Result<(), Failed> {
    let private = tempfile::tempdir()?;
    let rules = [rule("Sealed", "vault:unsealed == 0"), rule("Never", "vault_no_such_metric > 0")];
    let nodes = vec![("n1".to_owned(), node().await)];
    let watched = Watched { nodes, ca_file: None, client: None, token: Some("t0k3n"), rules: &rules };
    let record = "vault:unsealed".to_owned();
    let expr = r#"vault_core_unsealed{job="prod"}"#.to_owned();
    let extras = RuleExtras {
        recordings: vec![RecordingRule { record, expr, labels: Labels::new() }],
        target_labels: [("job".to_owned(), "prod".to_owned())].into(),
        ..RuleExtras::default()
    };
    let prometheus = Prometheus::start_with(program, private.path(), &watched, &extras).await?;
    let began = Instant::now();
    let active = loop {
        let seen = prometheus.rules().await?;
        assert_eq!(seen.broken, [""; 0]);
        if !seen.active.is_empty() || began.elapsed() > Duration::from_secs(10) {
            break seen.active;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    };
    let alert = "Sealed".to_owned();
    let form = "documented".to_owned();
    let instance = "n1".to_owned();
    assert_eq!(active, [ActiveAlert { alert, form, instance, firing: true }]);
    let metrics = prometheus.metrics().await?;
    assert!(metrics.contains(&"vault_core_unsealed".to_owned()), "{metrics:?}");
    assert!(!prometheus.has_series(r#"up{job="vault"}"#).await?);
    prometheus.also_scrape(&[("n2".to_owned(), node().await)], &extras.target_labels)?;
    while !prometheus.has_series(r#"up{job="prod", instance="n2"}"#).await? {
        assert!(began.elapsed() < Duration::from_secs(60), "n2 is not scraped");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    drop(prometheus);
    assert!(!private.path().join("prometheus").exists());
    Ok(())
}

async fn refuses_a_rule(program: &Path) -> Result<(), Failed> {
    let private = tempfile::tempdir()?;
    let rules = [rule("Broken", "sum(")];
    let watched = Watched { nodes: vec![], ca_file: None, client: None, token: None, rules: &rules };
    let error = Prometheus::start(program, private.path(), &watched).await.err().unwrap().to_string();
    assert!(error.contains("exit code 1") && error.contains("parse"), "{error}");
    Ok(())
}
