//! Generates the reference of the book from the code, and checks that `docs/reference` is current.
//! `VAULTQUAKE_UPDATE_DOCS=1 cargo test --lib reference` renews it.

use crate::cli::args;
use serde_json::Value;
use vaultquake_core::cli::commands::scenarios::shipped;
use vaultquake_input::configcheck::Code;
use vaultquake_model::{
    CheckOutcome, Criterion, Excuse, FaultKind, InvariantId, ObjectiveId, ViolationCode, Workload,
};

const EXIT_CODES: &str = "\
## Exit codes

| code | meaning |
|---|---|
| 0 | pass |
| 1 | an objective or invariant failed, or a check found a problem |
| 2 | inconclusive, or nothing was judged |
| 3 | the setup or Vaultquake itself failed, the output could not be written, or a scenario was skipped under `--deny-skips` |
| 64 | invalid arguments or an invalid file |
| 130 | interrupted, after healing and reporting; a second Ctrl-C ends the run at once |
";

/// Text of the code as Markdown on one line. What is in backticks stays as it is.
fn prose(text: &str) -> String {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let parts = text.split('`').enumerate().map(|(index, part)| match index % 2 {
        0 => part.replace('<', "&lt;").replace('[', "\\[").replace('*', "\\*"),
        _ => part.to_owned(),
    });
    parts.collect::<Vec<_>>().join("`")
}

fn item(term: &str, text: &str) -> String {
    if text.is_empty() { format!("- `{term}`\n") } else { format!("- `{term}`: {}\n", prose(text)) }
}

fn command(definition: &clap::Command, path: &str) -> String {
    let mut text =
        format!("\n## {path}\n\n{}.\n\n", prose(&definition.get_about().unwrap_or_default().to_string()));
    for arg in definition.get_arguments().filter(|arg| !arg.is_hide_set()) {
        let value =
            arg.get_value_names().map_or(arg.get_id().as_str().to_uppercase(), |names| names[0].to_string());
        let term = match arg.get_long() {
            Some(long) if arg.get_action().takes_values() => format!("--{long} {value}"),
            Some(long) => format!("--{long}"),
            None => value,
        };
        let mut about = arg.get_help().unwrap_or_default().to_string();
        if arg.get_action().takes_values() {
            let values: Vec<_> =
                arg.get_possible_values().iter().map(|it| it.get_name().to_owned()).collect();
            if !values.is_empty() && !arg.is_hide_possible_values_set() {
                about += &format!(" [one of: {}]", values.join(", "));
            }
            about.extend(arg.get_default_values().iter().map(|it| format!(" [default: {}]", it.display())));
        }
        text += &item(&term, &about);
    }
    let inner = definition.get_subcommands().filter(|it| !it.is_hide_set());
    text.trim_end().to_owned()
        + "\n"
        + &inner.map(|it| command(it, &format!("{path} {}", it.get_name()))).collect::<String>()
}

fn keys() -> String {
    let schema = serde_json::json!(vaultquake_scenario::schema());
    let section = |(name, definition): (&String, &Value)| {
        let is_fault =
            |key: &str| name == "step" && FaultKind::CATALOGUE.iter().any(|kind| kind.name() == key);
        let keys = definition["properties"].as_object()?.iter().filter(|(key, _)| !is_fault(key));
        let about = |value: &Value| value["description"].as_str().unwrap_or_default().to_owned();
        let items: String = keys.map(|(key, value)| item(key, &about(value))).collect();
        Some(format!("\n## {name}\n\n{}\n\n{items}", prose(&about(definition))).replace("\n\n\n\n", "\n\n"))
    };
    let definitions = schema["$defs"].as_object().unwrap();
    "Each section is a mapping in a scenario, blueprint, suite or attach file. `vaultquake schema` prints \
     the same as a JSON Schema, for editors. The kinds of faults are on [their own page](faults.md).\n"
        .to_owned()
        + &definitions.iter().filter_map(section).collect::<String>()
}

fn faults() -> String {
    let fault = |kind: &FaultKind| {
        let about = prose(kind.description());
        let targets = prose(kind.aims().description);
        let breaks: Vec<&str> = kind.breaks().iter().map(|breakage| breakage.description()).collect();
        let nature = if breaks.is_empty() {
            String::new()
        } else {
            format!(" [By its nature](excuses.md) it {}.", breaks.join(", and "))
        };
        format!("\n## {kind}\n\n    - {{ at: 0s, {} }}\n\n{about} {targets}{nature}\n", kind.example())
    };
    let workloads =
        Workload::CATALOGUE.iter().map(|workload| format!("`{workload}`")).collect::<Vec<_>>().join(", ");
    format!(
        "A step of a timeline has one fault. Its other keys are those of a [step](keys.md#step).\n{}\n## \
         Workloads\n\n{workloads}\n",
        FaultKind::CATALOGUE.iter().map(fault).collect::<String>()
    )
}

fn rows() -> String {
    let row = |it: &Criterion| item(it.id, &format!("{}: {}.", it.title, it.meaning));
    format!(
        "A scenario lists the rows that it must decide in `expect`. A violation of any invariant fails it.\n\n## Invariants\n\n{}\n## \
         Objectives\n\n{}",
        InvariantId::ALL.map(|id| row(id.criterion())).concat(),
        ObjectiveId::ALL.map(|id| row(id.criterion())).concat()
    )
}

fn excuses() -> String {
    let mut page = "Something bad that was seen fails a run, a night, a rehearsal or an assessment, unless one of these \
                    excuses applies. Pages list the excuses that were used, and JSON results have them under `excuses`. \
                    Only those in bold can cover a [safety violation](../results.md#what-fails-a-run).\n\n\
                    | excuse | covers | needs | bound | leaves |\n|---|---|---|---|---|\n"
        .to_owned();
    for rule in Excuse::ALL.iter().map(|excuse| excuse.rule()) {
        let bold = if rule.outcomes.contains(&CheckOutcome::Violated) { "**" } else { "" };
        let covers = prose(rule.covers);
        let evidence = prose(rule.evidence);
        let bound = prose(rule.bound);
        page +=
            &format!("| {bold}`{}`{bold} | {covers} | {evidence} | {bound} | {} |\n", rule.name, rule.leaves);
    }
    page
}

fn rules() -> String {
    let section = |code: &Code| {
        format!("\n### {}\n\n{}", code.name(), vaultquake_inspect::rules::rule(*code).help_as_markdown())
    };
    let groups = [
        ("Findings of check", Code::CONFIGURATION),
        ("Further findings of kube check", Code::DEPLOYMENT),
        ("Further risks of assess", Code::ASSESSMENT),
    ];
    let groups = groups.map(|(title, codes)| {
        let mut sections: Vec<_> = codes.iter().map(section).collect();
        sections.sort();
        format!("\n## {title}\n{}", sections.concat())
    });
    "A finding's own advice fits your files, and comes before the general advice here.\n".to_owned()
        + &groups.concat()
}

fn codes() -> String {
    let row = |codes: &[ViolationCode]| {
        let items: String = codes.iter().map(|code| item(code.name(), code.meaning())).collect();
        format!("\n### {}\n\n{items}", codes[0].row())
    };
    format!(
        "Codes never change, so you can [accept a finding](../accepting-findings.md) by its code. The codes of \
         `check`, `kube check` and `assess` are under [Rules](rules.md).\n\n## Violations\n{}",
        ViolationCode::ALL.chunk_by(|a, b| a.row() == b.row()).map(row).collect::<String>()
    )
}

fn scenarios() -> String {
    let lines = shipped().unwrap().into_iter().map(|row| {
        let needs = if row.requirements.is_empty() {
            String::new()
        } else {
            format!(" Needs {}.", row.requirements.join(", "))
        };
        item(&row.name, &format!("{} About {} min.{needs}", row.summary, row.minutes))
    });
    format!("`vaultquake run NAME` runs one, in any folder.\n\n{}", lines.collect::<String>())
}

#[test]
fn the_reference_is_current() {
    let pages = [
        ("commands", "Commands", EXIT_CODES.to_owned() + &command(&args::definition(), "vaultquake")),
        ("keys", "Keys of the files", keys()),
        ("faults", "Faults and workloads", faults()),
        ("rows", "Rows of a result", rows()),
        ("rules", "Rules", rules()),
        ("excuses", "Excuses", excuses()),
        ("codes", "Codes", codes()),
        ("scenarios", "Built-in scenarios", scenarios()),
    ];
    for (name, title, body) in pages {
        let path = format!("docs/reference/{name}.md");
        let text = format!("<!-- Generated by src/cli/reference.rs. -->\n# {title}\n\n{body}");
        if std::env::var_os("VAULTQUAKE_UPDATE_DOCS").is_some() {
            std::fs::write(&path, &text).unwrap();
        }
        let is_current = std::fs::read_to_string(&path).is_ok_and(|saved| saved == text);
        assert!(is_current, "{path} is outdated; run `VAULTQUAKE_UPDATE_DOCS=1 cargo test --lib reference`");
    }
}
