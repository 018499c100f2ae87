//! The files and the lines of crontabs that tasks leave on a host.

use super::files::names_server;
use super::task::{Module, Task};
use crate::intake::Source;
use crate::intake::server::mentions_stanza;
use crate::intake::template::jinja::{Rendered, Truth, is_yes};
use crate::intake::template::{GAP, UNKNOWN};
use crate::intake::tree::file_name;
use std::path::Path;

const CRON_FIELDS: [&str; 5] = ["minute", "hour", "day", "month", "weekday"];

pub struct Written<'v> {
    /// The path on the host.
    pub path: String,
    pub rendered: Rendered,
    pub source: Source,
    /// Whether the host has it.
    pub exists: Truth,
    pub task: &'v Task<'v>,
}

#[derive(Default)]
pub struct Disk<'v> {
    pub files: Vec<Written<'v>>,
    /// The tasks that change a file in place, or write one whose text is not known, each with its path.
    pub changes: Vec<(String, &'v Task<'v>)>,
}

pub fn may_configure_server(text: &str) -> bool {
    names_server(text) || mentions_stanza(text)
}

impl<'v> Disk<'v> {
    /// Only a template whose text or path `matters` is rendered.
    pub fn after(tasks: impl IntoIterator<Item = &'v Task<'v>>, matters: fn(&str) -> bool) -> Self {
        let mut disk = Self::default();
        for task in tasks {
            let path = || task.text(&["dest", "path", "name"]);
            match task.module {
                Module::Cron => disk.schedule(task),
                Module::Template | Module::Copy => disk.copy(task, &path(), matters),
                Module::Edit | Module::Download => disk.changes.push((path(), task)),
                Module::File if task.arguments.get("src").is_some() => disk.changes.push((path(), task)),
                Module::File if task.removes() => disk.remove(&path(), task.runs),
                _ => {}
            }
        }
        disk
    }

    fn remove(&mut self, path: &str, runs: Truth) {
        let is_hit = |file: &Written| {
            !path.is_empty() && !path.contains(GAP) && Path::new(&file.path).starts_with(path)
        };
        self.files.retain(|file| runs != Truth::Yes || !is_hit(file));
        for file in self.files.iter_mut().filter(|file| is_hit(file)) {
            file.exists = file.exists.min(Truth::Possible);
        }
    }

    fn write(&mut self, path: String, rendered: Rendered, is_sure: bool, task: &'v Task<'v>) {
        let exists = if is_sure && !task.is_delegated { task.runs } else { task.runs.min(Truth::Possible) };
        self.remove(&path, exists);
        self.files.push(Written { path, source: rendered.source(), rendered, exists, task });
    }

    fn copy(&mut self, task: &'v Task<'v>, destination: &str, matters: fn(&str) -> bool) {
        if let Some(content) = task.content("content") {
            return self.write(destination.to_owned(), content, true, task);
        }
        let is_template = task.module == Module::Template;
        let found = task.sources();
        if found.is_empty() {
            self.changes.push((destination.to_owned(), task));
        }
        for source in found.into_iter().filter(|source| matters(&source.text) || matters(destination)) {
            let is_folder = ["/", ".d", "/bin", "/system"].iter().any(|end| destination.ends_with(end));
            let mut path = destination.trim_end_matches('/').to_owned();
            if is_folder {
                path.extend(["/", file_name(&source.file)]);
            }
            // Other delimiters are not followed.
            let is_usual =
                !source.text.contains("_start_string") && !task.arguments.mentions("_start_string");
            match if is_template { task.render(source) } else { Some(Rendered::verbatim(source)) } {
                Some(rendered) if is_usual => self.write(path, rendered, task.is_sure_of(&["src"]), task),
                _ => self.changes.push((path, task)),
            }
        }
    }

    /// Ansible tells the jobs of a crontab apart by their names.
    fn schedule(&mut self, task: &'v Task<'v>) {
        let path = format!(
            "/etc/cron.d/{}",
            task.text(&["name", "job"]).replace(|letter: char| !letter.is_alphanumeric(), "-")
        );
        if task.removes() {
            return self
                .remove(&path, if task.is_sure_of(&["state"]) { Truth::Yes } else { Truth::Possible });
        }
        let field = |name| task.argument(&[name]).map_or_else(|| "*".to_owned(), |value| value.text());
        let special = task.argument(&["special_time"]).map(|word| format!("@{}", word.text()));
        let schedule = special.unwrap_or_else(|| CRON_FIELDS.map(field).join(" "));
        let off = if task.argument(&["disabled"]).is_some_and(|flag| is_yes(&flag.value)) { "#" } else { "" };
        if task.arguments.is_on("env") {
            return;
        }
        let Some(job) = task.argument(&["job"]) else { return };
        let line = format!("{off}{schedule} root {}\n", job.text().trim()).replace(GAP, UNKNOWN);
        let is_sure =
            task.is_sure_of(&CRON_FIELDS) && task.is_sure_of(&["special_time", "disabled", "state"]);
        self.write(
            path,
            Rendered::verbatim(&Source::implied(task.location(), line)),
            is_sure && !job.is_guess,
            task,
        );
    }
}
