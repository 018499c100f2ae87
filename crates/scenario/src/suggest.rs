//! Finds the valid word that is most similar to an unknown one. Only compares strings.

use vaultquake_input::client_path::is_in;

/// What other tools call a fault or a key, and its name here.
const OTHER_WORDS: [(&str, &str); 10] = [
    ("skew clock-skew", "clock"),
    ("crash", "kill"),
    ("freeze suspend", "pause"),
    ("reboot", "restart"),
    ("latency slow", "degrade"),
    ("master primary", "leader"),
    ("duration for heal", "heal_after"),
    ("duration", "steady"),
    ("description", "summary"),
    ("faults steps", "timeline"),
];

/// The word of `known` that is most similar to `word`; `None` if none is close.
pub(super) fn nearest<'a>(word: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let plain = simplify(word);
    let known: Vec<_> = known.into_iter().collect();
    if let Some((_, ours)) =
        OTHER_WORDS.iter().find(|(others, ours)| is_in(others, &plain) && known.contains(ours))
    {
        return Some(ours);
    }
    known
        .into_iter()
        .map(|candidate| (strsim::jaro_winkler(&plain, &simplify(candidate)), candidate))
        .filter(|(likeness, _)| *likeness >= 0.75)
        // Short words are easily similar, so at least half of the letters must match.
        .filter(|(_, candidate)| {
            let longest = plain.chars().count().max(candidate.chars().count());
            strsim::osa_distance(&plain, &simplify(candidate)) * 2 <= longest
        })
        .max_by(|a, b| a.0.total_cmp(&b.0))
        .map(|(_, candidate)| candidate)
}

/// Ignores case and separators. Shortens the word, because comparing takes quadratic time.
fn simplify(word: &str) -> String {
    word.chars().take(64).map(|c| if c == '_' || c == ' ' { '-' } else { c.to_ascii_lowercase() }).collect()
}

/// The help text for an unknown word: the most similar word, or all possible words.
pub(super) fn suggest<'a>(word: &str, known: impl IntoIterator<Item = &'a str> + Clone) -> String {
    const SHOWN_BESIDE_NEAREST_MAX: usize = 6;
    let count = known.clone().into_iter().count();
    match nearest(word, known.clone()) {
        Some(near) if !(2..=SHOWN_BESIDE_NEAREST_MAX).contains(&count) => format!("did you mean `{near}`?"),
        Some(near) => format!("did you mean `{near}`? Possible values: {}", list(known)),
        None if count == 1 => format!("the only possible value is {}", list(known)),
        None => format!("possible values: {}", list(known)),
    }
}

/// `a`, `b` and `c`.
pub(super) fn list<'a>(words: impl IntoIterator<Item = &'a str>) -> String {
    join(words.into_iter().map(|word| format!("`{word}`")).collect(), "and")
}

/// `a`, `b` or `c`, followed by `more`, which describes other possible values.
pub(super) fn choice<'a>(words: impl IntoIterator<Item = &'a str>, more: Option<&str>) -> String {
    join(words.into_iter().map(|word| format!("`{word}`")).chain(more.map(str::to_string)).collect(), "or")
}

fn join(words: Vec<String>, last_by: &str) -> String {
    match words.split_last() {
        Some((last, [])) => last.clone(),
        Some((last, rest)) => format!("{} {last_by} {last}", rest.join(", ")),
        None => "none".to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn misspelt_words_get_a_suggestion_and_others_do_not() {
        let known = ["leader", "follower", "step-down", "heal_after", "clock"];
        for (word, meant) in [
            ("lader", Some("leader")),
            ("Leader", Some("leader")),
            ("folower", Some("follower")),
            ("step_down", Some("step-down")),
            ("healafter", Some("heal_after")),
            ("skew", Some("clock")),
            ("zookeeper", None),
            ("", None),
        ] {
            assert_eq!(nearest(word, known), meant, "{word}");
        }
    }
}
