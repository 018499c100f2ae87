//! The report of a whole night: what stands first, what a comment may hold, and that nothing in it formats or
//! mentions.

use vaultquake_model::{
    Excuse, FailOn, LeftOut, LeftOutFor, PromiseRow, PromiseStatus, SloReport, Span, SuiteBackend, SuiteEnd,
    SuiteItem, SuiteReport, SuiteRun, UpgradePair, UsedExcuse, Verdict,
};
use vaultquake_report as report;

fn item(scenario: &str, backend: SuiteBackend) -> SuiteItem {
    SuiteItem { group: "failover".into(), scenario: scenario.into(), backend, server: None, upgrade: None }
}

fn run(scenario: &str, verdict: Option<Verdict>, said: &str) -> SuiteRun {
    SuiteRun {
        item: item(scenario, SuiteBackend::Process),
        seed: 2_026_112_300,
        verdict,
        said: said.into(),
        folder: verdict.map(|_| format!("20261123T020000Z-{scenario}-2026112300")),
        took_ms: 61_000.0,
    }
}

fn night() -> SuiteReport {
    let left = |scenario: &str, reason, cause: &str| LeftOut {
        item: item(scenario, SuiteBackend::Docker),
        reason,
        why: cause.into(),
    };
    let mut upgraded =
        run("rolling", Some(Verdict::Pass), "OpenBao 2.7.1, upgraded to 2.7.2: writes stopped for 0.3 s.");
    upgraded.item.upgrade = Some(UpgradePair { from: "openbao@2.7.1".into(), to: "openbao@2.7.2".into() });
    SuiteReport {
        version: 1,
        suite: "nightly".into(),
        summary: "All of it.".into(),
        night: 20_780,
        first_seed: 2_026_112_300,
        within: Span::from_secs(3600),
        server: "openbao@2.7.2".into(),
        started_at: "2026-11-23T02:00:00Z".parse().unwrap(),
        elapsed_ms: 3_100_000.0,
        end: SuiteEnd::Whole,
        runs: vec![
            run(
                "leader-kill",
                Some(Verdict::Pass),
                "OpenBao 2.7.2, leader n2 killed: writes stopped for 11.3 s.",
            ),
            run(
                "read-latency",
                Some(Verdict::Inconclusive),
                "read.p99: the machine was disturbed in 14 % of the windows",
            ),
            run("lossy-link", None, "the proxy could not be set up"),
            run("disk-full", Some(Verdict::Fail), "no-lost-writes: 2 of 1,234 | @everyone <b>lost</b>"),
            upgraded,
        ],
        left_out: vec![
            left("step-down", LeftOutFor::Rotation, "its turn comes tomorrow night"),
            left("ramp", LeftOutFor::Budget, "it takes about 4m38s, and 2m were left"),
        ],
    }
}

#[test]
fn a_night_looks_as_reviewed() {
    insta::assert_snapshot!("night.markdown", report::suite_markdown(&night()));
    insta::assert_snapshot!("night.terminal", report::suite_terminal(&night(), false));
}

#[test]
fn what_needs_a_look_stands_first_and_the_gravest_is_the_headline() {
    let mut night = night();
    let headline = |night: &SuiteReport| report::suite_markdown(night).lines().next().unwrap().to_owned();
    assert!(
        headline(&night)
            .contains("VAULTQUAKE FAILED: 5 runs: 2 passed, 1 failed, 1 inconclusive, 1 in which")
    );
    night.runs.retain(|run| run.verdict.is_some());
    assert!(headline(&night).starts_with("## ❌ FAIL"));
    let text = report::suite_markdown(&night);
    let at = |word: &str| text.find(word).unwrap_or_else(|| panic!("{word}: {text}"));
    assert!(at("disk-full") < at("read-latency") && at("read-latency") < at("leader-kill"));
    night.runs.retain(|run| run.verdict != Some(Verdict::Fail));
    assert!(headline(&night).contains("INCONCLUSIVE"));
    night.runs.retain(|run| run.verdict == Some(Verdict::Pass));
    assert!(headline(&night).contains("PASS: 2 runs: 2 passed; 1 scenario of tonight did not run"));
    night.left_out.iter_mut().for_each(|left| left.reason = LeftOutFor::Interrupted);
    assert!(headline(&night).contains("of tonight did not run"));
    night.end = SuiteEnd::UnderWay;
    assert!(headline(&night).contains("was killed"));
    night.runs.clear();
    assert!(headline(&night).contains("INCONCLUSIVE: nothing ran"));
}

#[test]
fn a_comment_takes_it_whatever_the_night_held_and_nothing_in_it_formats() {
    let mut night = night();
    let evil = "x|`@team` <script>".repeat(400);
    night.runs = (0..500).map(|_| run("disk-full", Some(Verdict::Fail), &evil)).collect();
    night.left_out = (0..500)
        .map(|number| LeftOut {
            item: item("a", SuiteBackend::Docker),
            reason: LeftOutFor::Budget,
            why: format!("{number} {evil}"),
        })
        .collect();
    let text = report::suite_markdown(&night);
    assert!(text.len() < 65_536, "{} bytes", text.len());
    assert!(text.contains("440 more in suite.json") && text.contains("460 more in suite.json"));
    for word in ["<script", " @", "x|"] {
        assert!(!text.contains(word), "{word}");
    }
    night.runs.iter_mut().for_each(|run| run.said = "<".repeat(400));
    let text = report::suite_markdown(&night);
    assert!(text.len() < 65_536 && text.ends_with("… the rest is in suite.json\n"), "{} bytes", text.len());
}

#[test]
fn the_index_leads_to_each_run_of_the_night() {
    let mut night = night();
    night.runs[3].said = "<script>alert(1)</script>".into();
    let page = report::index(&[], &[], Some(&night));
    for run in night.runs.iter().filter_map(|run| run.folder.as_ref()) {
        assert!(page.contains(&format!("href=\"./{run}/report.html\"")), "{run}");
    }
    assert!(!page.contains("<script"), "{page}");
    assert!(page.contains("Vaultquake failed") && page.contains("ramp on docker: it takes about 4m38s"));
    assert!(page.contains("<header class=\"verdict fail\">"));
}

#[test]
fn what_failed_is_reported_before_what_only_casts_doubt() {
    let (mut result, _) = super::fixtures::lost_writes();
    let failed = report::said(&result);
    assert!(failed.starts_with("no-lost-writes") || failed.starts_with("failover.rpo"), "{failed}");
    result.reasons.insert(0, "Vaultquake did not keep its schedule".into());
    assert_eq!(report::said(&result), failed);
}

/// A night without news, whose three promises do not hold.
fn passed_slo() -> SloReport {
    let promise = |(id, status): (&str, PromiseStatus)| PromiseRow {
        id: id.into(),
        target: "< 1 s".into(),
        source: "ours".into(),
        status,
        measured: None,
        unit: "s".into(),
        note: String::new(),
        accepted: None,
        nights: Vec::new(),
    };
    let statuses = [
        ("failover.rto", PromiseStatus::Missed),
        ("read.p99", PromiseStatus::Undecided),
        ("upgrade.rolling", PromiseStatus::Untested),
    ];
    SloReport {
        version: 1,
        started_at: night().started_at,
        fail_on: FailOn::News,
        verdict: Some(Verdict::Pass),
        twin: None,
        server: None,
        promises: statuses.map(promise).into(),
        findings: Vec::new(),
        changes: Vec::new(),
        benchmarks: Vec::new(),
        costs: Vec::new(),
        earlier_nights: 0,
        last_night_at: None,
        measures: Default::default(),
        are_promises_own: true,
        gaps: Vec::new(),
        excuses: Vec::new(),
    }
}

#[test]
fn the_headline_of_a_night_without_news_has_open_promises_and_a_missing_history() {
    let headline = |slo: &SloReport| {
        let text = report::shards_markdown(&night(), &report::Shards::default(), Some(slo));
        text.lines().next().unwrap().to_owned()
    };
    let passed = headline(&passed_slo());
    let borrowed = headline(&SloReport { are_promises_own: false, earlier_nights: 1, ..passed_slo() });
    assert!(passed.contains("NO NEWS") && borrowed.contains("1 promise missed (failover.rto)"), "{borrowed}");
    for expected in ["undecided (read.p99)", "not tested (upgrade.rolling)", "no earlier night"] {
        assert!(passed.contains(expected) && !borrowed.contains(expected), "{passed}\n{borrowed}");
    }
}

#[test]
fn the_next_step_is_the_most_urgent_one() {
    let summary = |slo: SloReport| report::shards_markdown(&night(), &report::Shards::default(), Some(&slo));
    assert!(summary(passed_slo()).contains("Next: change the cluster or the promise"));
    let cut_short = SloReport { gaps: vec!["half of the runs had no time".into()], ..passed_slo() };
    assert!(summary(cut_short).contains("Next: see which runs have no verdict"));
    let built_in = SloReport { are_promises_own: false, ..passed_slo() };
    assert!(summary(built_in).contains("Next: test your own deployment"));
}

#[test]
fn a_night_without_promises_has_figures_and_the_lines_that_would_promise_them() {
    let measures = vaultquake_model::NightMeasures {
        availability_percent: Some(99.9995),
        failover_s: Some(13.0),
        read_p50_us: Some(1_900),
        read_p99_us: Some(5_100),
        ..Default::default()
    };
    let slo = SloReport { promises: Vec::new(), twin: Some(Default::default()), measures, ..passed_slo() };
    let shards = report::Shards::default();
    for text in [
        report::shards_markdown(&night(), &shards, Some(&slo)),
        report::shards_terminal(&night(), &shards, Some(&slo), false),
        report::shards_index(&[], &[], Some(&night()), &shards, Some(&slo)),
    ] {
        for expected in ["not served for up to 13", "slo: 99.99", "failover: 26s", "p99: 11ms"] {
            assert!(text.contains(expected), "{expected}: {text}");
        }
        let has_its_own_line = text.lines().any(|line| line.trim() == "failover: 26s");
        assert!(has_its_own_line, "{text}");
    }
}

#[test]
fn the_figure_of_a_failover_does_not_hide_a_known_miss() {
    let finding = |scenario: &str, shown: usize| {
        let finding = serde_json::json!({
            "kind": "failure", "item": scenario, "scenario": scenario, "check": "failover.mttr",
            "status": "known", "decides": false, "summary": "too slow", "shown": shown, "refuted": 0,
            "since": "2027-01-01T00:00:00Z", "since_night": 1, "has_cluster_changed": false,
        });
        serde_json::from_value(finding).unwrap()
    };
    let findings = vec![finding("cut-off", 1), finding("frozen", 1), finding("another-night", 0)];
    let measures = vaultquake_model::NightMeasures { failover_s: Some(13.0), ..Default::default() };
    let slo = SloReport { findings, measures, ..passed_slo() };
    let text = report::shards_markdown(&night(), &report::Shards::default(), Some(&slo));
    assert!(text.contains("The failover missed its limit in cut-off and 1 other scenario."), "{text}");
}

#[test]
fn a_history_that_is_older_than_last_night_is_named_with_its_date() {
    let page = |hours| {
        let last_night_at = Some(night().started_at - jiff::SignedDuration::from_hours(hours));
        let slo = SloReport { earlier_nights: 3, last_night_at, ..passed_slo() };
        report::shards_markdown(&night(), &report::Shards::default(), Some(&slo))
    };
    assert!(page(72).contains("3 days before this one") && !page(24).contains("before this one"));
}

#[test]
fn every_format_has_the_known_bugs_of_the_server_and_the_excuses() {
    let bug = UsedExcuse {
        excuse: Excuse::KnownFinding,
        check: "session in leader-kill on process".into(),
        evidence: "standby-forgets".into(),
    };
    let slo = SloReport { excuses: vec![bug], ..passed_slo() };
    let shards = report::Shards::default();
    for text in [
        report::shards_markdown(&night(), &shards, Some(&slo)),
        report::shards_terminal(&night(), &shards, Some(&slo), false),
        report::shards_index(&[], &[], Some(&night()), &shards, Some(&slo)),
    ] {
        for expected in ["Known bug of the server", "standby-forgets", "What was excused", "known-finding"] {
            assert!(text.contains(expected), "{expected}: {text}");
        }
    }
}
