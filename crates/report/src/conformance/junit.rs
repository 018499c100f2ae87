//! One test suite for each server, and one test case for each conformance case. An unexpected result is a
//! `<failure>`, a problem of the harness is an `<error>`, and a case that was not judged or does not apply is
//! `<skipped>`.

use super::detail;
use crate::junit::{seconds, written};
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};
use vaultquake_model::{CaseResult, CaseStatus, ConformanceResult};

pub fn junit(result: &ConformanceResult) -> String {
    let mut report = Report::new("vaultquake conform");
    report.set_time(seconds(result.duration_ms));
    for server in &result.servers {
        let name = format!("{} {}", server.server.product, server.server.version);
        let mut suite = TestSuite::new(name.as_str());
        for case in &server.cases {
            suite.add_test_case(test_case(&name, case));
        }
        report.add_test_suite(suite);
    }
    written(&report)
}

fn test_case(server: &str, case: &CaseResult) -> TestCase {
    let standing = case.standing();
    let detail = detail(case);
    let mut status = match standing {
        CaseStatus::Conforms | CaseStatus::KnownDivergence => TestCaseStatus::success(),
        CaseStatus::Unexpected | CaseStatus::Vanished => TestCaseStatus::non_success(NonSuccessKind::Failure),
        CaseStatus::Broken => TestCaseStatus::non_success(NonSuccessKind::Error),
        CaseStatus::NotApplicable | CaseStatus::NotJudged => TestCaseStatus::skipped(),
    };
    let passed = matches!(status, TestCaseStatus::Success { .. });
    if !passed {
        status.set_type(standing.words()).set_message(detail.as_str());
        status.set_description(format!("{}\n{detail}\nsource: {}", case.meaning, case.source));
    }
    let mut written = TestCase::new(case.id.as_str(), status);
    written.set_classname(server).set_time(seconds(case.took_ms));
    if passed {
        written.set_system_out(format!("{}\n{detail}", case.meaning).trim_end());
    }
    written
}
