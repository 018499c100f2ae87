//! An exploration for the terminal, as a page, as Markdown and for JUnit.

use crate::explore::invariant::Invariant;
use crate::explore::reproduction::narrative::name;
use crate::explore::result::{
    Comparison, Coverage, DifferenceKind, Exploration, Finding, ServerResult, Share,
};
use crate::explore::vocabulary::VOCABULARY;
use vaultquake_model::Verdict;
use vaultquake_report::document::ParagraphKind::{Lead, Normal, Small};
use vaultquake_report::document::SectionKind::{Article, Folded, Main, Sub, Unfolded};
use vaultquake_report::document::Shape::{Number, Prose, Short};
use vaultquake_report::document::{
    self, Block, Format, Layout, Span, Style, Table, Text, banner, each, group, list, row,
};
use vaultquake_report::{Check, junit_of_checks, verdict_word};

pub fn terminal(result: &Exploration, colour: bool) -> String {
    document::terminal::render(&whole(result, Format::Terminal), colour)
}

pub fn html(result: &Exploration) -> String {
    document::html::render("Exploration", &whole(result, Format::Html))
}

pub fn markdown(result: &Exploration) -> String {
    document::markdown::render(&whole(result, Format::Markdown), 60_000)
}

/// One test for each law, so that the names are the same with every seed.
pub fn junit(result: &Exploration) -> String {
    let mut checks = Vec::new();
    for server in &result.servers {
        let mut check = |what: &str, verdict, decides, lines: Vec<String>| {
            let name = format!("{} {what}", name(&server.server));
            checks.push(Check {
                name,
                decides,
                verdict,
                text: lines.first().cloned().unwrap_or_default(),
                detail: lines.join("\n"),
            });
        };
        for invariant in Invariant::ALL {
            let broken: Vec<_> = server
                .new_findings()
                .filter(|finding| finding.invariant == invariant)
                .map(|finding| finding.id.clone())
                .collect();
            if !broken.is_empty() {
                check(invariant.name(), Verdict::Fail, true, broken);
            } else if server.coverage.checks.contains_key(&invariant) {
                check(invariant.name(), Verdict::Pass, true, broken);
            } else {
                check(invariant.name(), Verdict::Inconclusive, false, vec!["never checked".into()]);
            }
        }
        let uncertainties = server.uncertainties();
        check(
            "coverage",
            if uncertainties.is_empty() { Verdict::Pass } else { Verdict::Inconclusive },
            true,
            uncertainties,
        );
    }
    junit_of_checks("exploration", &checks)
}

fn whole(result: &Exploration, format: Format) -> Block {
    let title = Text::from("exploration ")
        + Style::Muted.text(format!("seed {}, {} s", result.seed, result.duration_s));
    let compared = result.comparison.as_ref().map(|comparison| {
        let measured =
            comparison.differences.iter().filter(|difference| difference.kind != DifferenceKind::Description);
        Normal.text(format!(
            "{} of the {} common operations were compared. Differences: {}.",
            comparison.operations.reached,
            comparison.operations.total,
            measured.count()
        ))
    });
    let head = banner(
        result.verdict,
        verdict_word(result.verdict),
        title,
        group![each(&result.servers, summary), compared],
    );
    if format != Format::Html {
        return group![head, each(&result.servers, brief)];
    }
    let exceptions = VOCABULARY
        .exceptions
        .iter()
        .map(|exception| row![exception.fields.text(), &exception.reason, &exception.manual]);
    let exceptions = Table::new(
        &[("fields", Prose), ("why the law does not apply", Prose), ("page of the manual", Prose)],
        exceptions,
    );
    group![
        head,
        result.comparison.as_ref().map(|comparison| differences(comparison, &result.servers)),
        each(&result.servers, details),
        Main.titled(
            "This run",
            group![
                Block::Command(result.command.clone()),
                Folded.titled("Exceptions to the laws", exceptions.layout(Layout::Findings))
            ]
        ),
    ]
}

fn summary(server: &ServerResult) -> Block {
    let share =
        |share: &Share, what| format!("{} of {} {what} ({} %)", share.reached, share.total, share.percent());
    let Coverage { operations, fields, requests, left_out, .. } = &server.coverage;
    let new = server.new_findings().count();
    group![
        Lead.text(format!(
            "{}: {new} new and {} known findings.",
            name(&server.server),
            server.findings.len() - new
        )),
        Normal.text(format!(
            "In {requests} requests, {} and {} succeeded. {} further operations are out of scope.",
            share(operations, "operations"),
            share(fields, "fields"),
            left_out.values().map(Vec::len).sum::<usize>(),
        )),
        (!server.unconfirmed.is_empty()).then(|| Normal
            .text(format!("Suspicions that no fresh cluster confirmed: {}.", server.unconfirmed.len()))),
        list(server.uncertainties()),
    ]
}

fn brief(server: &ServerResult) -> Block {
    let rows = server
        .new_findings()
        .map(|finding| row![&finding.id, &finding.observed, format!("{}/reproduce.sh", finding.folder)]);
    let table = Table::new(&[("finding", Prose), ("observed", Prose), ("script", Short)], rows)
        .layout(Layout::Findings);
    let title = format!("New on {}", name(&server.server));
    (!table.rows.is_empty()).then(|| Sub.titled(title, table.cut(15, "in the report"))).into()
}

fn details(server: &ServerResult) -> Block {
    let coverage = &server.coverage;
    let invariants = Invariant::ALL.map(|invariant| {
        let findings = server.findings.iter().filter(|finding| finding.invariant == invariant).count();
        row![
            Text::from(invariant.name()) + " " + Style::Muted.text(invariant.sentence()),
            coverage.checks.get(&invariant).unwrap_or(&0).to_string(),
            findings.to_string()
        ]
    });
    let folded = |title: &str, count: usize, body: Block| {
        if count > 0 { Some(Folded.titled(format!("{title} ({count})"), body)) } else { None }
    };
    let pairs =
        |rows: Vec<_>| Block::from(Table::new(&[("", Prose), ("", Prose)], rows).layout(Layout::Findings));
    let known: Vec<_> = server.findings.iter().filter(|finding| finding.known.is_some()).collect();
    let operations =
        coverage.missed_operations.iter().map(|(operation, last)| row![operation, last]).collect();
    let fields =
        coverage.missed_fields.iter().map(|(operation, fields)| row![operation, fields.join(", ")]).collect();
    let left_out =
        coverage.left_out.iter().map(|(reason, operations)| row![reason, operations.join(", ")]).collect();
    let body = group![
        Table::new(&[("law", Prose), ("checks", Number), ("findings", Number)], invariants),
        each(server.new_findings(), finding),
        folded("Known findings", known.len(), each(known, finding)),
        folded(
            "Suspicions that no fresh cluster confirmed",
            server.unconfirmed.len(),
            list(server.unconfirmed.iter().map(|suspicion| &suspicion.id))
        ),
        folded("Operations that never succeeded", coverage.missed_operations.len(), pairs(operations)),
        folded("Fields that never succeeded", coverage.fields.total - coverage.fields.reached, pairs(fields)),
        Folded.titled("Operations that are out of scope", pairs(left_out)),
        folded("Sequences that ended early", server.errors.len(), list(&server.errors)),
    ];
    Main.titled(name(&server.server), body)
}

fn finding(finding: &Finding) -> Block {
    let file = |name: &str| {
        Text::from(Span::File { path: format!("{}/{name}", finding.folder), text: name.to_owned() })
    };
    let other = match finding.on_other_server {
        Some(true) => " The other server does the same.",
        Some(false) => " The other server responded differently.",
        None => "",
    };
    let steps = Block::Evidence(finding.steps.clone());
    let body = group![
        Normal.text(format!("{}{other}", finding.observed)),
        finding.known.as_ref().map(|cause| Small.text(cause)),
        if finding.is_shrunk {
            steps
        } else {
            Folded.titled(format!("{} steps, not fully shrunk in the time", finding.steps.len()), steps)
        },
        Small.text(file("reproduce.sh") + " · " + file("scenario.yaml")),
    ];
    Article.titled(&finding.id, body)
}

fn differences(comparison: &Comparison, servers: &[ServerResult]) -> Block {
    let [first, second] = [0, 1].map(|index| name(&servers[index].server));
    let kinds = [
        (DifferenceKind::Status, Unfolded, "Another status"),
        (DifferenceKind::Value, Unfolded, "Another value"),
        (DifferenceKind::Field, Folded, "Fields that only one server returns"),
        (DifferenceKind::Message, Folded, "Another error message"),
        (DifferenceKind::Description, Folded, "Only in one API description"),
    ];
    let sections = each(kinds, |(kind, section, title)| {
        let of_kind = comparison.differences.iter().filter(|difference| difference.kind == kind);
        let table = if kind == DifferenceKind::Description {
            let rows = of_kind.map(|difference| row![&difference.cause, difference.operations.join(", ")]);
            Table::new(&[("change", Prose), ("operations", Prose)], rows)
        } else {
            let rows = of_kind.map(|difference| {
                let is_field = matches!(kind, DifferenceKind::Value | DifferenceKind::Field);
                let cause =
                    Style::Strong.text(if is_field { &difference.cause } else { "" }).between("", ": ");
                let others = Style::Muted.text(match &difference.operations[1..] {
                    [] => String::new(),
                    others => format!("also {}", others.join(", ")),
                });
                row![
                    cause + &difference.example + " " + others,
                    &difference.responses[0],
                    &difference.responses[1]
                ]
            });
            Table::new(&[("request", Prose), (&first, Prose), (&second, Prose)], rows)
        };
        let count = table.rows.len();
        (count > 0).then(|| section.titled(format!("{title} ({count})"), table.layout(Layout::Cards))).into()
    });
    Main.titled(format!("From {first} to {second}"), sections)
}
