//! The account of a run: its failed requests, its elections and its lost nodes, each with the explanation.

use crate::document::ParagraphKind::{Caption, Normal};
use crate::document::SectionKind::{Main, Sub};
use crate::document::Shape::{Number, Prose, Short};
use crate::document::Style::{Badge, Plain, Strong};
use crate::document::{Block, Table, Text, group, row};
use crate::number_format::{count, counted, duration, moment, percent};
use vaultquake_model::{RequestAccount, RunAccount, Verdict};

const LEGEND: &str = "Requests after the warm-up. A fault explains failures from its start until the cluster and its \
                      clients have recovered. A load may have two failures without any explanation, or one in \
                      10,000 requests if that is more. These are tolerated.";

pub fn section(account: &RunAccount, most: usize) -> Option<Block> {
    if account.is_empty() {
        return None;
    }
    let rate = account.unexplained_errors.as_ref().map(|rate| {
        Normal.text(Strong.text(format!(
            "{} of the requests of {} failed without an explanation. At that rate, a month is at most {} \
             available.",
            percent(rate.percent),
            rate.load,
            percent(100.0 - rate.percent)
        )))
    });
    let body = group![
        Normal.text(sentence(account)),
        rate,
        requests(&account.requests, most),
        Caption.text(LEGEND),
        changes(account, most),
    ];
    Some(Main.titled("What failed, and why", body))
}

/// Such as `Faults explain all 1,204 failed requests. There was 1 election, which a fault explains.`
pub fn sentence(account: &RunAccount) -> String {
    let total = |of: fn(&RequestAccount) -> u64| account.requests.iter().map(of).sum::<u64>();
    let sent = counted(total(|it| it.sent), "request");
    let kinds = [
        (total(|it| it.during_faults), "during a fault"),
        (total(|it| it.declared), "as the scenario declares"),
        (total(|it| it.exempt), "under an exemption"),
        (total(|it| it.tolerated), "within the tolerance"),
        (total(|it| it.unexplained), "without an explanation"),
    ];
    let kinds = kinds.iter().filter(|(failed, _)| *failed > 0);
    let kinds: Vec<_> = kinds.map(|(failed, why)| format!("{} failed {why}", count(*failed))).collect();
    let requests = if kinds.is_empty() { "none failed".to_owned() } else { kinds.join(", ") };
    let unexplained = account.elections.iter().filter(|it| it.cause.is_none()).count() as u64;
    let elections = match (account.elections.len() as u64, unexplained) {
        (0, _) => "The leader did not change.".to_owned(),
        (1, 1) => "One leader election had no explanation.".to_owned(),
        (all, 0) => format!("The scenario caused {}.", counted(all, "leader election")),
        (all, _) => {
            format!("{} of {} had no explanation.", count(unexplained), counted(all, "leader election"))
        }
    };
    format!("Of {sent}, {requests}. {elections}")
}

fn requests(requests: &[RequestAccount], most: usize) -> Block {
    let mut sorted: Vec<_> = requests.iter().collect();
    sorted.sort_by_key(|it| it.unexplained == 0);
    let rows = sorted.into_iter().map(|it| {
        let node = it.node.as_ref().map_or("none", |node| node.as_str());
        let counts = [it.sent, it.during_faults, it.declared, it.exempt, it.tolerated].map(count);
        let style = if it.unexplained > 0 { Badge(Verdict::Fail) } else { Plain };
        let first = [Plain.text(&it.load), Plain.text(node), style.text(count(it.unexplained))];
        first.into_iter().chain(counts.map(|cell| Plain.text(cell))).collect::<Vec<_>>()
    });
    let mut columns = vec![("Load", Short), ("Node", Short)];
    let counts = ["Unexplained", "Sent", "Failed in a fault", "Declared", "Exempt", "Tolerated"];
    columns.extend(counts.map(|name| (name, Number)));
    Table::new(&columns, rows).cut(most, "rows in result.json").into()
}

/// The elections and the lost nodes in the order of time. If the table is cut, the unexplained ones stay.
fn changes(account: &RunAccount, most: usize) -> Option<Block> {
    let elections = account.elections.iter().map(|it| {
        let what = match &it.previous {
            Some(previous) if *previous != it.leader => {
                format!("{} replaced {previous} as the leader", it.leader)
            }
            _ => format!("{} was elected again", it.leader),
        };
        (it.t_ms, what, &it.cause)
    });
    let nodes = account.nodes_down.iter().map(|it| {
        let state = if it.was_sealed { "sealed" } else { "unreachable" };
        (it.start_ms, format!("{} was {state} for {}", it.node, duration(it.end_ms - it.start_ms)), &it.cause)
    });
    let mut all: Vec<_> = elections.chain(nodes).collect();
    all.sort_by(|a, b| a.0.total_cmp(&b.0));
    let shown = crate::notable::highest(&all, most, |(.., cause)| f64::from(u8::from(cause.is_none())));
    let rows = shown.into_iter().map(|(t_ms, what, cause)| row![moment(*t_ms), what, explanation(cause)]);
    let columns = [("Time", Number), ("What happened", Prose), ("Explanation", Short)];
    let table = Table::new(&columns, rows).out_of(all.len(), "rows in result.json");
    if all.is_empty() { None } else { Some(Sub.titled("Elections, and nodes that went down", table)) }
}

fn explanation(cause: &Option<String>) -> Text {
    cause.as_ref().map_or_else(|| Badge(Verdict::Fail).text("none"), |cause| Plain.text(cause))
}
