//! Says what became of every line of a log, and over which time its rates are taken.

use std::path::Path;
use vaultquake_auditlog::{LineKind, Traffic};
use vaultquake_model::error::Result;
use vaultquake_model::{Span, bail, counted, thousands};

/// The rate for which one request of the log stands.
pub(super) fn rate_of_one(traffic: &Traffic) -> Result<f64> {
    let Traffic { total, untimed, active, .. } = *traffic;
    if total == 0 {
        bail!("the log has no request of a client; name the log of the active node. {}", lines(traffic));
    }
    if untimed == total {
        bail!(
            "the log has {}, but no entry has the field `time` in RFC 3339, so they have no rate. A \
             collector may have removed or converted it; export the entries as the audit device wrote them",
            counted(total, "request")
        );
    }
    if traffic.span().as_secs() == 0 {
        return Err("the requests of the log span less than a second, so they have no rate; give a longer \
                    log"
        .into());
    }
    // Requests without a time are taken to be spread like the others.
    Ok(active.requests as f64 / (total - untimed) as f64 / active.seconds as f64)
}

/// What may hold requests and could not be read, each with its place and cause.
pub(super) fn unread(traffic: &Traffic) -> Vec<String> {
    let of_lines = LineKind::ALL.into_iter().filter_map(|kind| {
        let (file, first) = traffic.lines.first(kind)?;
        let remedy = kind.remedy().map(|remedy| format!(" {remedy}.")).unwrap_or_default();
        Some(format!(
            "Not read: {} {}, from {}:{first} on. The rates may be too low.{remedy}",
            counted(traffic.lines.count(kind), "line"),
            kind.description(),
            in_one_line(file)
        ))
    });
    let of_files = traffic.damaged_files.iter().map(|file| {
        format!(
            "Not read: the end of {}, which is cut off or corrupt. The rates may be too low.",
            in_one_line(file)
        )
    });
    of_lines.chain(of_files).collect()
}

/// Sentences for the head of the scenario. `failed` requests were denied or had an error.
pub(super) fn comments(traffic: &Traffic, failed: u64) -> Vec<String> {
    let mut comments: Vec<_> = idle_time(traffic).into_iter().collect();
    comments.push(lines(traffic));
    comments.extend(unread(traffic));
    for (count, noun, reason) in [
        (failed, "request", "that failed in the log"),
        (traffic.over_limit, "request", "beyond the reader's limit of distinct requests"),
        (traffic.forwarded, "attempt", "of standbys, which the active node logs again"),
        (traffic.without_response, "request", "without a response entry"),
    ] {
        if count > 0 {
            comments.push(format!("Not counted: {} {reason}.", counted(count, noun)));
        }
    }
    if traffic.untimed > 0 {
        let untimed = counted(traffic.untimed, "request");
        comments.push(format!("Counted as if spread like the others: {untimed} without a time in RFC 3339."));
    }
    comments
}

fn lines(traffic: &Traffic) -> String {
    let kinds = LineKind::ALL.into_iter().filter(|kind| traffic.lines.count(*kind) > 0);
    let kinds: Vec<_> = kinds
        .map(|kind| format!("{} {}", thousands(traffic.lines.count(kind)), kind.description()))
        .collect();
    match traffic.lines.total() {
        0 => "The log is empty.".to_owned(),
        total => format!("The log has {}: {}.", counted(total, "line"), kinds.join(", ")),
    }
}

fn idle_time(traffic: &Traffic) -> Option<String> {
    let idle_s = traffic.span().as_secs().checked_sub(traffic.active.seconds).filter(|idle_s| *idle_s > 0)?;
    let stray = traffic.total - traffic.untimed - traffic.active.requests;
    let stray = if stray > 0 { format!(", with {},", counted(stray, "request")) } else { String::new() };
    Some(format!(
        "The rates are those of the {} in which the log was in use. Idle time of {}{stray} is left out.",
        Span::from_secs(traffic.active.seconds),
        Span::from_secs(idle_s)
    ))
}

/// A newline in a name would end the comment.
fn in_one_line(file: &Path) -> String {
    file.to_string_lossy().replace(|c: char| c.is_control() || c.is_whitespace(), " ")
}
