//! Finds the errors in the log of a server, an Agent or a balancer.

/// The last two different errors, in the order of the log. The server's reasons are lines that begin with
/// `* `.
pub(crate) fn last_errors(log: &str) -> String {
    const MARKS: [&str; 5] = ["[ERROR]", "[ALERT]", "[emerg]", "Error ", "failed to unseal core"];
    let mut errors = Vec::new();
    for line in log.lines().rev().map(|line| line.trim_start_matches([' ', '\t', '|'])) {
        let marked = MARKS.iter().find_map(|mark| Some(&line[line.find(mark)?..]));
        let error = line.strip_prefix("* ").or(marked).map(without_retry);
        let says_nothing = |error: &&str| {
            error.ends_with(':')
                || error.ends_with("back to caller")
                || error.contains("Error making API request")
        };
        if let Some(error) = error.filter(|error| !says_nothing(error) && !errors.contains(error)) {
            errors.insert(0, error);
        }
        if errors.len() == 2 {
            break;
        }
    }
    // An Agent only warns while it retries, and its log may be JSON.
    let is_trouble = |line: &&str| {
        line.contains(" (retry attempt")
            || line.contains(r#""@level":"error""#)
            || line.to_lowercase().starts_with("error")
    };
    if errors.is_empty() {
        errors.extend(log.lines().rfind(is_trouble).map(without_retry));
    }
    errors.join("; ")
}

fn without_retry(error: &str) -> &str {
    let end = [" backoff=", " (retry attempt"].iter().filter_map(|mark| error.find(mark)).min();
    &error[..end.unwrap_or(error.len())]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reasons_of_the_server_are_taken_from_the_log() {
        let refused = |reason: &str| {
            format!(
                "12:00 [ERROR] auth: error authenticating:\n  error=\n  | Error making API request.\n  | * \
                 {reason}\n"
            )
        };
        let log =
            ["sealed", "permission denied", "invalid secret id", "invalid secret id"].map(refused).concat();
        assert_eq!(last_errors(&log), "permission denied; invalid secret id");
        assert_eq!(last_errors("12:00 [INFO] rendered\n"), "");
    }
}
