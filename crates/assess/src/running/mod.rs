//! What an assessment says of a running cluster: its size, its growth and its past.

mod growth;
mod past;
#[cfg(test)]
mod tests;

use crate::assessment::{Forecast, Risk, RunningCluster, Standing, Topic};
use crate::sizes::as_fill;
use crate::statements::Statements;
use crate::variant::Variant;
use crate::words::{about, duration};
use growth::Growth;
use jiff::{SignedDuration, Timestamp};
use vaultquake_inspect::intake::running::{Record, api_location};
use vaultquake_inspect::intake::{Code, Event, Harm};
use vaultquake_model::{Product, counted};

/// A shorter time to load is lost in the scatter of an election.
const SLOW_LOADING_S: f64 = 3.0;
const STALE_AFTER: SignedDuration = SignedDuration::from_hours(30 * 24);

/// `earlier` are older records of the same cluster, the oldest first.
pub fn judge(
    variant: &Variant,
    forecast: &Forecast,
    earlier: &[&Record],
    statements: &mut Statements,
) -> Option<RunningCluster> {
    let record = variant.deployment.running.as_ref()?;
    if Timestamp::now().duration_since(record.collected_at) > STALE_AFTER {
        statements
            .undecided
            .push("The cluster was read more than 30 days ago. Collect its facts again.".to_owned());
    }
    let growth = Growth::of(record, earlier);
    state_size(variant, record, &growth, statements);
    growth.state(variant, record, statements);
    statements.risks.extend(past::unscraped(record));
    Some(RunningCluster {
        summary: summary(record),
        takeover: variant.takeover.get().cloned(),
        past: record.history.as_ref().map(|history| past::state(history, forecast, statements)),
        collected: record.clone(),
    })
}

pub fn summary(record: &Record) -> String {
    let product = record.product.as_deref().and_then(Product::from_name).map_or("The server", Product::title);
    let nodes = match (record.voters().count() as u64, record.dead_voters().count()) {
        (0, _) => "an unknown number of nodes".to_owned(),
        (nodes, _) if !record.is_raft() => counted(nodes, "running node"),
        (voters, 0) => counted(voters, "voter"),
        (voters, dead) => {
            format!("{voters} voters, of which {dead} {} dead", if dead == 1 { "is" } else { "are" })
        }
    };
    let holds = record
        .size
        .leases
        .map_or("an unknown number of leases".to_owned(), |_| as_fill(&record.size).words());
    format!(
        "{product} {} has {nodes}, and holds {holds}.",
        record.version.as_deref().unwrap_or("of an unknown version")
    )
}

fn state_size(variant: &Variant, record: &Record, growth: &Growth, statements: &mut Statements) {
    let before = statements.counts();
    let Some(takeover) = variant.takeover.get() else { return };
    let loaded = duration(takeover.loaded_s);
    let evidence = takeover.runs[0].run.join("report.html");
    let method =
        if takeover.is_extrapolated { " That is extrapolated from three smaller stores." } else { "" };
    if takeover.loaded_s >= SLOW_LOADING_S {
        let grow =
            growth.leases_per_day().map(|count| format!(", and the leases grow by {} a day", about(count)));
        let what = format!(
            "A new leader needs {loaded} to load your {}{}.{method}",
            as_fill(&record.size).words(),
            grow.unwrap_or_default()
        );
        let harm = if takeover.added_s >= SLOW_LOADING_S { Harm::Outage } else { Harm::LessReserve };
        statements.risks.push(Risk {
            events: vec![Event::Takeover],
            causes: vec![format!("It serves {} after its election.", duration(takeover.serves_s))],
            ..Risk::new(Code::SlowTakeover, harm, what)
                .at([api_location("sys/metrics")])
                .advising(crate::logged_growth::FEWER_LEASES)
        });
    }
    let [serves, whole] =
        [takeover.serves_s, takeover.loaded_s].map(|after_s| duration(takeover.elected_s + after_s));
    let text = format!(
        "When the leader dies, another serves after {serves}, and has loaded everything after \
         {whole}.{method}"
    );
    statements.state(Topic::Size, Standing::OnTrack, before, text, Some(evidence));
}
