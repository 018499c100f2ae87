//! Reads the promised availability from files of Sloth and OpenSLO.

use crate::intake::yaml_tree::{Node, documents};
use crate::intake::{Deployment, FileRole, Located, Source};
use std::path::Path;
use vaultquake_input::InputError;

const SERVERS: [&str; 3] = ["vault", "openbao", "bao"];
/// With any other word, such as `injector` or `staging`, a service may be something else than this cluster.
const OF_THE_CLUSTER: [&str; 9] =
    ["", "hashicorp", "server", "cluster", "service", "api", "ha", "prod", "production"];
/// The lengths of a month in OpenSLO v1, and in v1alpha as a count with its unit.
const MONTHS: [&str; 10] = ["28d", "30d", "31d", "4w", "1M", "28Day", "30Day", "31Day", "4Week", "1Month"];
const DESCRIBING_KEYS: [&str; 7] =
    ["name", "displayName", "description", "sli", "indicator", "indicatorRef", "objectives"];
const OF_AVAILABILITY: [&str; 9] =
    ["avail", "uptime", "error", "success", "leader", "sealed", "health", "up{", "core_active"];
const OF_OTHER_MEASURES: [&str; 9] =
    ["latency", "_bucket", "quantile", "slow", "fast", "backup", "snapshot", "fresh", "expir"];

/// The strictest objective counts, unless `vaultquake.yaml` states one. A file with any other objective of
/// the server stays among those that were not understood.
pub(crate) fn add_objectives<'s>(deployment: &mut Deployment, sources: impl Iterator<Item = &'s Source>) {
    let mut all = Vec::new();
    for source in sources.filter(|source| ["slos", "openslo/"].iter().any(|word| source.text.contains(word)))
    {
        let of_file: Vec<_> = documents(source).iter().flatten().flat_map(objectives).collect();
        if !of_file.is_empty() && of_file.iter().all(Option::is_some) {
            deployment.take(&source.file, FileRole::Promises);
        }
        all.extend(of_file.into_iter().flatten());
    }
    let promises = &mut deployment.promises;
    let strictest = all.into_iter().max_by(|a, b| a.value.total_cmp(&b.value));
    if promises.slo_percent.is_none()
        && let Some(Located { value, location }) = strictest
    {
        promises.slo_percent = Some(value);
        promises.slo_file = Some(location.file);
    }
}

/// What a file of Sloth or OpenSLO promises. `None` for any other file.
pub fn describe_objectives(path: &Path, text: &str) -> Option<Result<String, InputError>> {
    let all = documents(&Source::whole(path.to_owned(), text)).ok()?;
    let has_slos = |document: &&Node| {
        let is_of_openslo = document.text("apiVersion").is_some_and(|it| it.starts_with("openslo/"));
        is_of_openslo || document.get("spec").unwrap_or(document).get("slos").is_some()
    };
    let with_slos: Vec<_> = all.iter().filter(has_slos).collect();
    if with_slos.is_empty() {
        return None;
    }
    if let Some(error) = with_slos.iter().find_map(|document| wrong_target(document)) {
        return Some(Err(error));
    }
    let found: Vec<_> = with_slos.into_iter().flat_map(objectives).collect();
    let strictest = found.iter().flatten().map(|percent| percent.value).max_by(f64::total_cmp);
    Some(Ok(match strictest {
        Some(percent) => format!("SLOs that promise an availability of {percent} %"),
        None if found.is_empty() => "SLOs of other services, which promise nothing here".to_owned(),
        None => "SLOs of which none is clearly the availability of the cluster, so state `slo` in \
                 vaultquake.yaml"
            .to_owned(),
    }))
}

fn wrong_target(document: &Node) -> Option<InputError> {
    let spec = document.get("spec").unwrap_or(document);
    let forms = [
        ("objectives", "target", 1.0, "a ratio up to 1, such as 0.9995"),
        ("objectives", "targetPercent", 100.0, "a percentage, such as 99.95"),
        ("slos", "objective", 100.0, "a percentage, such as 99.95"),
    ];
    forms.into_iter().find_map(|(list, key, most, form)| {
        let is_wrong = |objective: &&Node| {
            let is_right = objective.number::<f64>(key).is_some_and(|value| (0.0..=most).contains(&value));
            objective.get(key).is_some() && !is_right
        };
        let location = spec.list(list).iter().find(is_wrong)?.location_of(key);
        Some(InputError::at(&location.file, location.line, format!("`{key}` must be {form}")))
    })
}

/// Each objective of the server, in percent. `None` for one that is not clearly about its availability.
fn objectives(document: &Node) -> Vec<Option<Located<f64>>> {
    let spec = document.get("spec").unwrap_or(document);
    let service = spec.text("service").unwrap_or_default().to_lowercase();
    let mut words = service.split(|character: char| !character.is_alphanumeric());
    if !words.clone().any(|word| SERVERS.contains(&word)) {
        return Vec::new();
    }
    // One short outage spends a whole slice, so the share of good slices is no share of time.
    let counts_slices = spec.text("budgetingMethod").is_some_and(|method| method == "Timeslices");
    let is_of_the_cluster = words.all(|word| SERVERS.contains(&word) || OF_THE_CLUSTER.contains(&word));
    if counts_slices || !is_of_the_cluster || !is_monthly(spec) {
        return vec![None];
    }
    let read = |slo: &Node, objective: &Node, percent: Option<f64>| {
        // The names of alerts and labels can say anything, such as "fast burn".
        let parts = [Some(slo), slo.get("metadata"), slo.get("spec")].into_iter().flatten();
        let described = parts.flat_map(|part| DESCRIBING_KEYS.map(|key| part.get(key))).flatten();
        let words = described.map(Node::plain_text).collect::<Vec<_>>().join(" ").to_lowercase();
        let mentions = |parts: &[&str]| parts.iter().any(|part| words.contains(part));
        let is_availability = mentions(&OF_AVAILABILITY) && !mentions(&OF_OTHER_MEASURES);
        let value = percent.filter(|percent| is_availability && *percent > 1.0 && *percent < 100.0)?;
        Some(Located { value, location: objective.location.clone() })
    };
    let of_sloth = spec.list("slos").iter().map(|slo| read(slo, slo, slo.number("objective")));
    let of_openslo = spec.list("objectives").iter().map(|objective| {
        // 0.9999 times 100 is not exactly 99.99.
        let target = objective.number::<f64>("target").map(|ratio| (ratio * 1e10).round() / 1e8);
        read(document, objective, target.or(objective.number("targetPercent")))
    });
    of_sloth.chain(of_openslo).collect()
}

/// Error budgets are computed for a month. The same percentage of a week allows only a shorter outage.
fn is_monthly(spec: &Node) -> bool {
    let length = |window: &Node| {
        ["duration", "count", "unit"].map(|key| window.text(key).unwrap_or_default()).concat()
    };
    let mut windows = spec.list("timeWindow").iter().chain(spec.list("timeWindows"));
    windows.all(|window| MONTHS.contains(&length(window).as_str()))
}
