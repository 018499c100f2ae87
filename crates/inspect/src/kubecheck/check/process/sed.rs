//! A call of `sed` that only replaces plain words in one file.

use super::environment::TEXT_MAX;

pub struct Sed<'w> {
    /// What is replaced, by what, and how often in a line.
    pub substitutions: Vec<(&'w str, &'w str, usize)>,
    pub path: &'w str,
    pub is_in_place: bool,
}

impl<'w> Sed<'w> {
    /// `None` for any other command.
    pub fn parse(words: &'w [String]) -> Option<Self> {
        let (_, arguments) = words.split_first().filter(|(program, _)| *program == "sed")?;
        let (flags, operands): (Vec<&String>, Vec<_>) = arguments.iter().partition(|it| it.starts_with('-'));
        let (path, scripts) = operands.split_last().filter(|(_, scripts)| !scripts.is_empty())?;
        let commands =
            scripts.iter().flat_map(|it| it.split([';', '\n'])).map(str::trim).filter(|it| !it.is_empty());
        let substitutions = commands.map(substitution).collect::<Option<_>>()?;
        let is_in_place = flags.iter().any(|flag| flag.contains('i'));
        let is_plain = flags.iter().all(|flag| flag.chars().all(|it| "-iEre".contains(it)));
        if is_plain { Some(Self { substitutions, path: path.as_str(), is_in_place }) } else { None }
    }

    pub fn apply(&self, text: &mut String) {
        for (from, to, times) in &self.substitutions {
            if text.matches(from).count().saturating_mul(to.len()) < TEXT_MAX {
                *text = text.split_inclusive('\n').map(|line| line.replacen(from, to, *times)).collect();
            }
        }
    }
}

/// `s|FROM|TO|g`
fn substitution(command: &str) -> Option<(&str, &str, usize)> {
    let mut rest = command.strip_prefix('s')?.chars();
    let delimiter = rest.next()?;
    let [from, to, flags @ ("" | "g")] = rest.as_str().split(delimiter).collect::<Vec<_>>()[..] else {
        return None;
    };
    let is_plain =
        !from.is_empty() && from.chars().all(|it| it.is_ascii_alphanumeric() || "_-@%".contains(it));
    if is_plain { Some((from, to, if flags == "g" { usize::MAX } else { 1 })) } else { None }
}
