//! Makes text from outside harmless for every medium: it cannot move the cursor or change the reading
//! direction. Each medium does its own escaping.

/// Replaces each control and direction character by a blank.
pub fn visible(text: &str) -> String {
    text.chars().map(|letter| if is_harmful(letter) { ' ' } else { letter }).collect()
}

/// The same for text with several lines. The line breaks stay.
pub fn visible_lines(text: &str) -> String {
    text.chars().map(|letter| if letter != '\n' && is_harmful(letter) { ' ' } else { letter }).collect()
}

/// Keeps numbers and their units on the same line, in media that wrap lines themselves.
pub fn unbroken(text: &str) -> String {
    let words: Vec<&str> = text.split(' ').collect();
    let mut joined = String::with_capacity(text.len() + 16);
    for (i, word) in words.iter().enumerate() {
        if i > 0 {
            let after_number = words[i - 1].ends_with(|letter: char| letter.is_ascii_digit());
            let unit = word.trim_end_matches(|letter: char| !letter.is_ascii_alphanumeric() && letter != '%');
            let is_unit = matches!(unit, "ms" | "s" | "min" | "h" | "%" | "/s");
            joined.push(if after_number && is_unit { '\u{a0}' } else { ' ' });
        }
        joined.push_str(word);
    }
    joined
}

/// Control characters, which also start escape sequences, and characters that change the reading direction.
pub fn is_harmful(letter: char) -> bool {
    letter.is_control()
        || matches!(letter, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_moves_the_cursor_or_turns_the_text() {
        assert_eq!(visible("a\u{1b}[2Jb\u{202e}c\nd"), "a [2Jb c d");
    }

    #[test]
    fn numbers_keep_their_units() {
        assert_eq!(unbroken("for 11.3 s, or 4 min 19 s"), "for 11.3\u{a0}s, or 4\u{a0}min 19\u{a0}s");
        assert_eq!(unbroken("3 nodes, 2 small"), "3 nodes, 2 small");
    }
}
