//! A calendar as an iCalendar file (RFC 5545), with one event of a whole day for each date.

use super::calendar::details;
use vaultquake_model::Verdict;
use vaultquake_model::rehearsal::{Calendar, utc_date};
use vaultquake_report::sanitize::visible_lines;

const LINE_BYTES_MAX: usize = 75;
const DAY: &str = "%Y%m%d";

pub fn calendar_ics(calendar: &Calendar) -> String {
    let scope = &calendar.scope;
    let event = |id: &str, day: String, summary: &str, description: &str, alarm: String| {
        format!(
            "BEGIN:VEVENT\nUID:{}@vaultquake\nDTSTAMP:{}\nDTSTART;VALUE=DATE:{day}\nDURATION:P1D\nTRANSP:\
             TRANSPARENT\nSUMMARY:{}\nDESCRIPTION:{}\n{alarm}END:VEVENT\n",
            escaped(id),
            scope.began_at.strftime("%Y%m%dT%H%M%SZ"),
            escaped(summary),
            escaped(description)
        )
    };
    let mut text = "BEGIN:VCALENDAR\nVERSION:2.0\nPRODID:-//Vaultquake//Calendar//EN\n".to_owned();
    for entry in calendar.entries.iter().filter(|it| it.verdict != Verdict::Pass || it.accepted.is_some()) {
        let alarm = format!(
            "BEGIN:VALARM\nACTION:DISPLAY\nTRIGGER:-P{}D\nDESCRIPTION:{}\nEND:VALARM\n",
            (entry.date - entry.act_by).get_days().max(0),
            escaped(&entry.advice)
        );
        let uncertainty = if entry.verdict == Verdict::Inconclusive { " (undecided)" } else { "" };
        let summary = format!("{}{uncertainty}: {}", scope.server.product, entry.what);
        text += &event(&entry.id, entry.date.strftime(DAY).to_string(), &summary, &details(entry), alarm);
    }
    // Without it, the days after the end would look safe. A valid file also needs at least one event.
    text += &event(
        &format!("end-{}", scope.cluster_id),
        utc_date(scope.until).strftime(DAY).to_string(),
        &format!("{}: the calendar of {} ends here", scope.server.product, utc_date(scope.began_at)),
        &calendar.headline,
        String::new(),
    );
    (text + "END:VCALENDAR").lines().map(folded).collect()
}

fn escaped(text: &str) -> String {
    visible_lines(text).replace('\\', "\\\\").replace(';', "\\;").replace(',', "\\,").replace('\n', "\\n")
}

/// With its line ends.
fn folded(line: &str) -> String {
    let mut text = String::new();
    let mut bytes = 0;
    for letter in line.chars() {
        if bytes + letter.len_utf8() > LINE_BYTES_MAX {
            text += "\r\n ";
            bytes = 1;
        }
        text.push(letter);
        bytes += letter.len_utf8();
    }
    text + "\r\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_cannot_begin_a_property() {
        assert_eq!(escaped("a,b;c\\d\nEND:VEVENT"), "a\\,b\\;c\\\\d\\nEND:VEVENT");
        assert!(!escaped("a\r\nb\rc\0").contains(char::is_control));
    }

    #[test]
    fn long_lines_are_folded_between_characters() {
        for length in 0..160 {
            let line = "a".repeat(length) + &"ä日🔑".repeat(20);
            let text = folded(&line);
            assert!(text.split("\r\n").all(|part| part.len() <= LINE_BYTES_MAX));
            assert_eq!(text.replace("\r\n ", ""), line + "\r\n");
        }
    }
}
