//! Reads `cases.txt`. The end-to-end test includes this file too.

pub const SOUND: &str = include_str!("sound.hcl");

pub struct Case {
    /// Its line of `cases.txt`.
    pub line: &'static str,
    /// Such as `error syntax, note slow-failover`.
    pub findings: &'static str,
    pub text: String,
}

/// The cases for a release such as `vault@1.21.4`.
pub fn cases(release: &str) -> Vec<Case> {
    let case = |line: &'static str| {
        let fields: Vec<_> = line.split('|').map(str::trim).collect();
        let text = fields[2..].chunks(2).fold(SOUND.to_owned(), |text, edit| edited(text, edit[0], edit[1]));
        let applies = fields[0].split(' ').any(|start| release.starts_with(start));
        if applies { Some(Case { line, findings: fields[1], text }) } else { None }
    };
    let lines = include_str!("cases.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines.filter_map(case).collect()
}

fn edited(mut text: String, old: &str, new: &str) -> String {
    let (from, to) = old.split_once('…').unwrap_or((old, old));
    let start = text.find(from).expect(old);
    let end = start + text[start..].find(to).expect(old) + to.len();
    text.replace_range(start..end, new);
    text
}
