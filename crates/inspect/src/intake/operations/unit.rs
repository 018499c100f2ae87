//! A unit of systemd with its drop-ins, and the commands that it runs.

use crate::intake::address::names_the_server;
use crate::intake::operation_notes::Uncertainty;
use crate::intake::shell::{Certainty, Command, Shell, UNKNOWN, Unset, file_name, has_gap, split, stem};
use crate::intake::{Located, Source, release};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

#[derive(Clone)]
pub(super) struct Unit {
    /// Such as `vault.service`.
    pub name: String,
    pub file: PathBuf,
    /// Whether the unit itself is missing, so that an option that is not set has no default.
    pub is_drop_in: bool,
    pub uncertainty: Uncertainty,
    /// Under keys such as `Service.Restart`.
    options: Vec<(String, Located<String>)>,
}

impl Unit {
    pub fn parse(source: &Source, path: &Path, uncertainty: Uncertainty) -> Option<Self> {
        let lines = (1..).zip(source.text.lines().map(str::trim));
        let mut lines = lines.filter(|(_, line)| !line.starts_with(['#', ';']));
        let (_, mut section) = lines.find(|(_, line)| !line.is_empty() && !line.starts_with(['{', '$']))?;
        if !matches!(section, "[Unit]" | "[Service]" | "[Timer]" | "[Install]") {
            return None;
        }
        let mut options = Vec::new();
        while let Some((number, line)) = lines.next() {
            if line.starts_with('[') {
                section = line;
            } else if let Some((key, value)) = line.split_once('=') {
                let mut value = value.trim().to_owned();
                while value.ends_with('\\') {
                    value.pop();
                    value.extend([" ", lines.next().map_or("", |(_, next)| next)]);
                }
                let key = format!("{}.{}", section.trim_matches(['[', ']']), key.trim());
                options.push((key, Located { value, location: source.location(number) }));
            }
        }
        let extended = path.parent().and_then(|folder| stem(folder).strip_suffix(".d"));
        let extended = extended.filter(|name| name.ends_with(".service") || name.ends_with(".timer"));
        let name = extended.unwrap_or(stem(path)).to_owned();
        Some(Self { name, file: source.file.clone(), is_drop_in: extended.is_some(), uncertainty, options })
    }

    /// The unit of this name, if this one is its template.
    pub fn instance(&self, name: &str) -> Option<Self> {
        let (start, end) = self.name.split_once('@')?;
        let instance = name.strip_prefix(start)?.strip_circumfix('@', end)?;
        let mut options = self.options.clone();
        options.iter_mut().for_each(|(_, option)| option.value = option.value.replace("%i", instance));
        Some(Self { name: name.to_owned(), file: self.file.clone(), options, ..*self })
    }

    /// If the key is repeated, the last value counts.
    pub fn get(&self, key: &str) -> Option<&Located<String>> {
        self.all(key).pop()
    }

    pub fn text(&self, key: &str) -> Option<&str> {
        self.get(key).map(|option| option.value.as_str())
    }

    pub fn is_on(&self, key: &str) -> bool {
        matches!(self.text(key), Some("yes" | "true" | "on" | "1"))
    }

    /// Whether it can be enabled.
    pub fn is_wanted(&self) -> bool {
        self.get("Install.WantedBy").or(self.get("Install.RequiredBy")).is_some()
    }

    /// Whether systemd may skip it on every node. A test for the leader passes on one.
    pub fn has_condition(&self) -> bool {
        let is_condition = |key: &&String| key.contains("Condition") || key.starts_with("Unit.Assert");
        let keys = self.options.iter().map(|(key, _)| key).filter(is_condition);
        keys.flat_map(|key| self.all(key))
            .any(|test| !["leader", "is_self", "sys/health"].iter().any(|word| test.value.contains(word)))
    }

    /// An empty value drops those before it.
    pub fn all(&self, key: &str) -> Vec<&Located<String>> {
        let mut all: Vec<_> =
            self.options.iter().filter(|(name, _)| name == key).map(|(_, option)| option).collect();
        all.split_off(all.iter().rposition(|option| option.value.is_empty()).map_or(0, |index| index + 1))
    }

    /// The directives that no empty value has dropped.
    pub fn directives(&self) -> impl Iterator<Item = (&str, &Located<String>)> {
        let keys: BTreeSet<_> = self.options.iter().map(|(key, _)| key.as_str()).collect();
        keys.into_iter().flat_map(|key| self.all(key).into_iter().map(move |option| (key, option)))
    }

    pub fn command_lines(&self) -> impl Iterator<Item = &Located<String>> {
        ["Service.ExecStartPre", "Service.ExecStart", "Service.ExecStartPost"]
            .into_iter()
            .flat_map(|key| self.all(key))
    }

    pub fn run<'m>(&self, machine: &Shell<'m>) -> Shell<'m> {
        let mut run = Shell::default();
        run.files = machine.files.clone();
        run.files.working_folder = self.text("Service.WorkingDirectory").unwrap_or_default().into();
        for option in self.all("Service.Environment") {
            run.variables.load(&split(&option.value).join("\n"));
        }
        for Located { value, location } in self.all("Service.EnvironmentFile") {
            match run.files.find(value.trim_start_matches('-'), &location.file) {
                Some(text) => {
                    // systemd drops a line with `export`.
                    let lines = text.source.text.lines().filter(|line| !line.trim().starts_with("export "));
                    run.variables.load(&lines.collect::<Vec<_>>().join("\n"));
                    let is_open = |line: &str| {
                        line.starts_with('$')
                            || text.certainty != Certainty::Sure && line.contains("SEAL_TYPE")
                    };
                    if text.source.text.lines().any(is_open) {
                        run.variables.set("BAO_SEAL_TYPE", UNKNOWN);
                    }
                }
                None => run.variables.unset = Unset::Unknown,
            }
        }
        for Located { value, location } in self.command_lines() {
            let line = without_specifiers(value.trim_start_matches(['-', '+', '!', ':']));
            let expanded = |word: String| match word.strip_prefix('$') {
                _ if word.contains(' ') => vec![word.replace("$$", "$")],
                Some(name) if !name.starts_with('{') => split(&run.variables.interpolate(&word)),
                _ => vec![run.variables.interpolate(&word)],
            };
            let words: Vec<_> = split(&line.replace("{{ ", "{{").replace(" }}", "}}"))
                .into_iter()
                .flat_map(expanded)
                .collect();
            run.start(&words, location);
        }
        run
    }
}

/// systemd replaces `%s` and its like by something constant before `date` sees them.
fn without_specifiers(line: &str) -> String {
    line.split("%%").map(|part| part.replace("date +%", "echo ")).collect::<Vec<_>>().join("%")
}

/// Adds each drop-in to the units that it extends.
pub(super) fn merged(parsed: Vec<Unit>) -> Vec<Unit> {
    let (drop_ins, mut units): (Vec<_>, Vec<_>) = parsed.into_iter().partition(|unit| unit.is_drop_in);
    for drop_in in drop_ins {
        for unit in units.iter_mut().filter(|unit| unit.name == drop_in.name) {
            unit.options.extend(drop_in.options.iter().cloned());
            unit.uncertainty = unit.uncertainty.or(drop_in.uncertainty);
        }
        if units.iter().all(|unit| unit.name != drop_in.name) {
            units.push(drop_in);
        }
    }
    units
}

/// What the units on a machine run.
pub(crate) fn commands_of_units(machine: &Shell) -> Vec<Command> {
    let parsed = machine.files.placed.iter().filter_map(|(path, text)| Unit::parse(&text.source, path, None));
    merged(parsed.collect()).iter().flat_map(|unit| unit.run(machine).commands).collect()
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    Server,
    DevServer,
    /// An Agent or a Proxy.
    Client,
}

/// `None` if the command is of another program. A template may hide the program's name, which an argument
/// then has.
pub(crate) fn mode(command: &Command) -> Option<Mode> {
    let is_ours = |program: &str| {
        matches!(file_name(program), "vault" | "bao")
            || release::of_image(program).is_some()
            || has_gap(file_name(program)) && command.words.iter().any(|word| names_the_server(word))
    };
    let mut pairs = command.words.windows(2).take(if command.is_remote() { usize::MAX } else { 1 });
    pairs.find_map(|pair| match pair[1].as_str() {
        _ if !is_ours(&pair[0]) => None,
        "server" if command.words.iter().any(|word| matches!(&**word, "-dev" | "--dev" | "-dev-tls")) => {
            Some(Mode::DevServer)
        }
        "server" => Some(Mode::Server),
        "agent" | "proxy" => Some(Mode::Client),
        _ => None,
    })
}
