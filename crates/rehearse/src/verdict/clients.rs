//! Which clients get another response: the rows of the upgrade report, and one finding for each cause.

use super::accepted::Acceptances;
use super::findings::{Findings, listed};
use super::redact::Names;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::rehearsal::{
    ClientFacts, ClientName, ClientReport, Consequence, CopyFinding, Difference, DifferenceRow, ImpactKind,
    ResponseSeen, RoleName, describe_lifetime,
};
use vaultquake_model::{Accepted, Effect, Verdict, counted, thousands};

/// The report says how many more there are, and always names all clients.
const ROWS_MAX: usize = 5_000;
const CAUSES_MAX: usize = 40;

/// Gives the names of the clients and their paths tokens, so that they are also hidden in the servers'
/// errors.
pub(super) fn register(facts: &ClientFacts, names: &Names) {
    for difference in &facts.differences {
        client(&difference.client, &|name| names.path(name));
        names.path(&difference.path);
    }
}

pub(super) fn client(name: &ClientName, shown: &dyn Fn(&str) -> String) -> String {
    let role = |role: &RoleName| format!("{}, role {}", shown(&role.auth), shown(&role.name));
    match name {
        ClientName::Entity { name, role: Some(of) } => format!("{} ({})", shown(name), role(of)),
        ClientName::Entity { name, role: None } => format!("{} (entity)", shown(name)),
        ClientName::Role(role) => format!("{} ({})", shown(&role.name), shown(&role.auth)),
        ClientName::Token { policies } => {
            format!(
                "a token with {}",
                policies.iter().map(|policy| shown(policy)).collect::<Vec<_>>().join(", ")
            )
        }
        ClientName::Group { alias, members } => {
            let members: Vec<String> = members.iter().map(|member| shown(member)).collect();
            let known =
                if members.is_empty() { String::new() } else { format!(", such as {}", listed(&members)) };
            format!("whoever logs in with the group {} ({}{known})", shown(&alias.name), shown(&alias.auth))
        }
        ClientName::Issued { to, ttl_s } => {
            format!(
                "{} until its next login, for up to {} without renewal",
                client(to, shown),
                describe_lifetime(*ttl_s)
            )
        }
        ClientName::Operator => "any client with the right".to_owned(),
        ClientName::Anonymous => "any client without a token".to_owned(),
    }
}

fn request(difference: &Difference, path: &str, variant: &str) -> String {
    format!("{} {path} {variant}", difference.operation).trim_end().to_owned()
}

fn row(difference: &Difference, accepted: Option<&str>, names: &Names) -> DifferenceRow {
    let response = |seen: &ResponseSeen| ResponseSeen { status: seen.status, error: names.text(&seen.error) };
    let rule = difference
        .rule
        .as_ref()
        .map(|rule| format!("policy {}, path \"{}\"", names.path(&rule.policy), names.path(&rule.path)));
    DifferenceRow {
        client: client(&difference.client, &|name| names.path(name)),
        further: 0,
        request: request(difference, &names.path(&difference.path), &names.text(&difference.variant)),
        before: response(&difference.before),
        after: response(&difference.after),
        access: difference.effect,
        detail: names.text(&difference.detail),
        rule: rule.unwrap_or_default(),
        times_in_log: difference.times,
        accepted: accepted.map(|reason| if names.are_hidden() { "…".to_owned() } else { reason.to_owned() }),
    }
}

/// `open` gets the differences that an edit of the change is behind, the most telling first.
pub(super) fn judge<'f>(
    facts: &'f ClientFacts,
    (accepted, open): (&mut Acceptances, &mut Vec<&'f Difference>),
    names: &Names,
    found: &mut Findings,
) -> ClientReport {
    let mut explained = BTreeSet::new();
    let mut deciding = Vec::new();
    let mut allowed = Vec::new();
    let mut others = Vec::new();
    for difference in &facts.differences {
        if difference.effect == Effect::Same {
            others.push(difference);
            continue;
        }
        explained.insert((&difference.client, &difference.path));
        let client = client(&difference.client, &str::to_owned);
        let request = request(difference, &difference.path, &difference.variant);
        let edit = facts.change.as_ref().zip(difference.cause).map(|(change, at)| &change.edits[at]);
        let of_edit = edit.and_then(|edit| accepted.reason_for_edit(edit));
        match of_edit.or_else(|| accepted.reason_for(difference, &client, &request)) {
            Some(reason) => allowed.push((difference, reason)),
            None => deciding.push(difference),
        }
    }
    without_stand_ins(&mut deciding);
    without_stand_ins(&mut others);
    deciding.sort_by_key(|difference| telling(difference));
    let unused = unused_edits(facts);
    let is_felt = |found: &Difference| {
        found.effect != Effect::Lost || found.cause.is_none_or(|at| !unused.contains(&at))
    };
    let with = |effect| {
        let felt = deciding.iter().filter(|found| found.effect == effect && is_felt(found));
        let clients: BTreeSet<&ClientName> = felt.map(|found| &found.client).collect();
        clients.into_iter().map(|name| client(name, &|name| names.path(name))).collect()
    };
    let mut report = ClientReport::default();
    report.clients = facts.clients;
    report.requests = facts.requests;
    report.represented = facts.represented;
    report.losing = with(Effect::Lost);
    report.gaining = with(Effect::Gained);
    report.log = facts.log.clone();
    let (of_edits, rest): (Vec<&Difference>, Vec<&Difference>) =
        deciding.iter().partition(|found| found.cause.is_some());
    *open = of_edits;
    for difference in &rest {
        let client = Some(client(&difference.client, &str::to_owned));
        let request = Some(request(difference, &difference.path, &difference.variant));
        let entry = Accepted::Access { access: difference.effect, client, request, policy: None };
        found.to_accept.push((entry, String::new()));
    }
    let mut causes = causes(&rest);
    // Losses never crowd a gain out.
    let mut indices = 0..;
    let all_causes = causes.len();
    causes.retain(|cause| cause[0].effect == Effect::Gained || indices.next() < Some(CAUSES_MAX));
    causes.iter().for_each(|cause| add_finding(cause, names, found));
    if all_causes > causes.len() {
        let what =
            format!("Access differs for {} more.", counted((all_causes - causes.len()) as u64, "reason"));
        found.add(Verdict::Fail, what, "The table of responses and `copy.json` have them.");
    }
    // Where access differs, other differences follow from that.
    others.retain(|found| !explained.contains(&(&found.client, &found.path)));
    let (probes, others) = others.into_iter().partition(|found| found.is_only_a_probe());
    let probes = merged(probes, names);
    let mut others = merged(others, names);
    if facts.change.is_none() {
        add_undecided(&others, found);
        found.undecided.extend(probes.iter().map(|row| {
            let what = format!("No client is known to send this request: {}.", in_short(row));
            let advice = "Look for it in your scripts, because an audit log may not show it.".into();
            (row.request.clone(), CopyFinding { verdict: Verdict::Pass, what, advice })
        }));
    }
    others.extend(probes);
    let all = deciding.len() + allowed.len() + others.len();
    let deciding = deciding.iter().map(|difference| row(difference, None, names));
    let allowed = allowed.iter().map(|(difference, reason)| row(difference, Some(reason), names));
    report.differences = deciding.chain(allowed).chain(others).take(ROWS_MAX).collect();
    report.differences_left_out = (all - report.differences.len()) as u64;
    report
}

/// The places of the edits that take away only what the audit logs never used.
pub(super) fn unused_edits(facts: &ClientFacts) -> BTreeSet<usize> {
    let edits = facts.change.iter().flat_map(|change| &change.edits).enumerate();
    let unused = edits.filter(|(_, edit)| {
        let has = |kind| edit.impacts.iter().any(|impact| impact.kind == kind);
        has(ImpactKind::Unused) && !has(ImpactKind::Lost)
    });
    let logged = facts.differences.iter().filter(|found| found.effect == Effect::Lost && found.times > 0);
    let logged: BTreeSet<usize> = logged.filter_map(|found| found.cause).collect();
    unused.map(|(at, _)| at).filter(|at| !logged.contains(at)).collect()
}

/// The operator stands in only for clients that nothing names.
fn without_stand_ins(differences: &mut Vec<&Difference>) {
    let named = differences.iter().filter(|found| found.client != ClientName::Operator);
    let named: BTreeSet<_> = named.map(|found| (&found.path, found.effect, found.before.status)).collect();
    differences.retain(|found| {
        found.client != ClientName::Operator
            || found.times > 0
            || !named.contains(&(&found.path, found.effect, found.before.status))
    });
}

/// Sorts first what tells the owner of a client most: what it really sends, and then a rule of its own on a
/// real path.
fn telling(difference: &Difference) -> impl Ord + use<> {
    let Difference { times, rule, before, after, operation, variant, .. } = difference;
    let is_templated = rule.as_ref().is_some_and(|rule| rule.path.contains("{{"));
    let succeeds = [before, after].iter().any(|side| side.status / 100 == 2);
    (
        Reverse(*times),
        is_of_default(difference),
        !is_templated,
        !succeeds,
        *operation != "read",
        variant.len(),
    )
}

fn is_of_default(difference: &Difference) -> bool {
    difference.rule.as_ref().is_some_and(|rule| rule.policy.rsplit('/').next() == Some("default"))
}

/// The differences that one policy, role or key is behind, the most telling first. `sorted` is in that order.
fn causes<'d>(sorted: &[&'d Difference]) -> Vec<Vec<&'d Difference>> {
    let mut indices: BTreeMap<(Effect, &String), usize> = BTreeMap::new();
    // A client whose token fails as a whole fails under the policy `default` too. That is no cause of its
    // own.
    let mut of_client: BTreeMap<(&ClientName, Effect), usize> = BTreeMap::new();
    let is_general =
        |found: &Difference| is_of_default(found) || found.path.ends_with("auth/token/renew-self");
    let (general, specific): (Vec<&Difference>, Vec<&Difference>) =
        sorted.iter().partition(|found| is_general(found));
    let mut causes: Vec<Vec<&Difference>> = Vec::new();
    for difference in specific.into_iter().chain(general) {
        let Difference { client, effect, rule, path, .. } = difference;
        let joined = if is_general(difference) { of_client.get(&(client, *effect)).copied() } else { None };
        let behind = rule.as_ref().map_or(path, |rule| &rule.policy);
        let index = joined.unwrap_or_else(|| *indices.entry((*effect, behind)).or_insert(causes.len()));
        if index == causes.len() {
            causes.push(Vec::new());
        }
        causes[index].push(difference);
        of_client.entry((client, *effect)).or_insert(index);
    }
    causes.sort_by_cached_key(|cause| {
        (Reverse(cause.iter().map(|difference| difference.times).sum::<u64>()), cause[0].effect)
    });
    causes
}

/// The first request in full, and the number and clients of the others.
pub(super) fn summary(cause: &[&Difference], names: &Names) -> String {
    let first = row(cause[0], None, names);
    let mut what = format!("{}: {}", first.client, in_short(&first));
    let mut others: BTreeSet<&ClientName> = cause.iter().map(|difference| &difference.client).collect();
    others.remove(&cause[0].client);
    let others: Vec<String> = others.into_iter().map(|name| client(name, &|name| names.path(name))).collect();
    if cause.len() > 1 {
        what += &format!(". Likewise {}", counted(cause.len() as u64 - 1, "more request"));
    }
    if !others.is_empty() {
        what += &format!(", also of {}", listed(&others));
    }
    what
}

fn add_finding(cause: &[&Difference], names: &Names, found: &mut Findings) {
    let first = row(cause[0], None, names);
    let what = summary(cause, names);
    let mut advice = match (&cause[0].client, first.rule.as_str()) {
        (ClientName::Anonymous, _) => "Find out who sends it.".to_owned(),
        (_, "") => "Look at the role or key.".to_owned(),
        (_, rule) => format!("Look at {rule}."),
    };
    // A server says more about a token that fails when it is queried for its capabilities.
    let explained = cause.iter().find(|found| {
        found.client == cause[0].client
            && found.operation.starts_with("capabilities")
            && !found.after.error.is_empty()
    });
    let error = explained.map_or(first.after.error, |found| names.text(&found.after.error));
    match first.access {
        Effect::Lost if !error.is_empty() => advice += &format!(" The server says: {error}"),
        Effect::Gained if !first.before.error.is_empty() => {
            advice += &format!(" The server responded before: {}", first.before.error)
        }
        _ => {}
    }
    let kind = if first.access == Effect::Lost { ImpactKind::Lost } else { ImpactKind::Gained };
    let clients = cause.iter().map(|found| client(&found.client, &|name| names.path(name))).collect();
    found.add_consequence(
        kind,
        Consequence { what: format!("{what}."), clients, advice, ..Consequence::default() },
    );
}

/// For example `read kv/a, 200 before, 403 after; 4,812 times in the log`.
fn in_short(row: &DifferenceRow) -> String {
    let status = |seen: &ResponseSeen| {
        if seen.status == 0 { "no response".to_owned() } else { seen.status.to_string() }
    };
    let mut text = match row.detail.as_str() {
        "" if row.before.status == row.after.status => {
            format!("{}, {} with another error", row.request, row.after.status)
        }
        "" => format!("{}, {} before, {} after", row.request, status(&row.before), status(&row.after)),
        detail => format!("{}: {detail}", row.request),
    };
    match row.times_in_log {
        0 => {}
        1 => text += "; once in the log",
        times => text += &format!("; {} times in the log", thousands(times)),
    }
    text
}

/// One row for all differences of a kind that leave access as it is, those from the log first.
fn merged(differences: Vec<&Difference>, names: &Names) -> Vec<DifferenceRow> {
    let mut kinds: BTreeMap<_, Vec<&Difference>> = BTreeMap::new();
    for difference in differences {
        let Difference { operation, path, variant, before, after, detail, .. } = difference;
        let tells_apart = [detail, variant].into_iter().find(|text| !text.is_empty()).unwrap_or(path);
        // The ids in a path differ from client to client. The numbers in a detail are what differs.
        let tells_apart =
            if detail.is_empty() { tells_apart.replace(char::is_numeric, "") } else { tells_apart.clone() };
        kinds.entry((*operation, before.status, after.status, tells_apart)).or_default().push(difference);
    }
    let merge = |kind: Vec<&Difference>| {
        let clients: BTreeSet<&ClientName> = kind.iter().map(|difference| &difference.client).collect();
        let first = kind.iter().min_by_key(|difference| telling(difference))?;
        let times_in_log = kind.iter().map(|difference| difference.times).sum();
        Some(DifferenceRow { further: clients.len() as u64 - 1, times_in_log, ..row(first, None, names) })
    };
    let mut rows: Vec<DifferenceRow> = kinds.into_values().filter_map(merge).collect();
    rows.sort_by_key(|row| (successes(row).0 == successes(row).1, Reverse(row.times_in_log)));
    rows
}

/// Whether it succeeds before and after.
fn successes(row: &DifferenceRow) -> (bool, bool) {
    (row.before.status / 100 == 2, row.after.status / 100 == 2)
}

/// Only another error for a request that fails anyway is known to hit nobody.
fn add_undecided(rows: &[DifferenceRow], found: &mut Findings) {
    const SENT: &str = "Find out whether a client sends it: give the rehearsal an --audit-log, look in its code, or run it on both sides with --check.";
    const READ: &str =
        "Find out whether a client relies on the old response: run it on both sides with --check.";
    let mut other_errors = 0;
    for row in rows {
        let (what, advice) = match successes(row) {
            (true, false) => ("A request that clients may send fails now", SENT),
            (false, true) => ("A request that was refused succeeds now", SENT),
            (false, false) if row.times_in_log == 0 || row.before.status == row.after.status => {
                other_errors += 1;
                continue;
            }
            _ => ("The same access, but another response", READ),
        };
        found.add_undecided(row.request.clone(), format!("{what}: {}.", in_short(row)), advice);
    }
    if other_errors > 0 {
        let what = format!(
            "Requests that fail on both sides, with another error: {}.",
            counted(other_errors, "kind")
        );
        found.add(Verdict::Pass, what, "Read them in the table of responses.");
    }
}
