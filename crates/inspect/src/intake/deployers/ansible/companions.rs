//! What the plays install around a cluster: units, schedules, audit devices, a balancer, Agents and alert
//! rules.

use super::cluster::Cluster;
use super::files::names_server;
use super::inventory::Inventory;
use super::task::{Module, Task, UNDECIDED};
use super::written::{Disk, Written};
use crate::intake::deployed::Deployed;
use crate::intake::operation_notes::{Destination, Uncertainty, fingerprint};
use crate::intake::server::shape;
use crate::intake::template::jinja::{Evaluated, Truth, is_yes};
use crate::intake::template::{GAP, UNKNOWN};
use crate::intake::tree::file_name;
use crate::intake::{Fact, Route, Source, balancer, client, rules};
use std::path::Path;

/// The commands whose effect outlasts the play. One that unseals or takes a snapshot runs only with a person.
const LASTING: [&str; 5] =
    ["audit enable", "audit disable", "/role/", "snapshot-auto", "autopilot set-config"];
/// A line with one of these can change a fact.
const SETTINGS: [&str; 5] = ["Restart=", "OnCalendar", "OnUnit", "OnBoot", "* *"];
const COMMANDS: [&str; 4] = ["snapshot save", "unseal", "audit ", "exit"];

const MAY_NOT_APPLY: &str = "the files do not decide whether the play puts that into effect";

struct Text {
    source: Source,
    path: Option<String>,
    uncertainty: Uncertainty,
}

#[derive(Default)]
pub struct Companions {
    texts: Vec<Text>,
    /// A guess, if the balancer may not get its file.
    route: Fact<Route>,
}

impl Companions {
    /// Adds what the tasks of one playbook do on one host, which need not be a server.
    /// `uncertainty` is whether that playbook is run. Returns whether any of its files is about the cluster.
    pub fn add(
        &mut self,
        host: &str,
        tasks: &[Task],
        uncertainty: Uncertainty,
        cluster: &Cluster,
        inventory: &Inventory,
    ) -> bool {
        let known = self.texts.len();
        let is_server = cluster.has(host);
        let may_matter = |text: &str| {
            ["timeout ", "httpchk", "proxy_pass", "upstream", "auto_auth", "snapshot", "[Timer]", "alert:"]
                .iter()
                .any(|word| text.contains(word))
                || text.contains("[Service]") && names_server(text)
        };
        let disk = Disk::after(tasks, if is_server { |_| true } else { may_matter });
        let names_cluster = |text: &str| {
            let mut words = text.split(|letter: char| !letter.is_alphanumeric() && !".-_".contains(letter));
            words.any(|word| cluster.servers.iter().any(|server| server.names.contains(word)))
        };
        let backs_up_cluster = |text: &str| text.contains("snapshot") && names_cluster(text);
        let is_aimed_at_cluster =
            is_server || disk.files.iter().any(|file| backs_up_cluster(&file.source.text));
        for file in disk.files.iter().filter(|file| shape(&file.source.text).is_none()) {
            let source = &file.source;
            let drop_ins = format!("/{}.d/", file_name(Path::new(&file.path)));
            let is_changed =
                disk.changes.iter().any(|(path, _)| *path == file.path || path.contains(&drop_ins));
            if balancer::recognise(&with_hosts(source)).is_some() {
                let groups = inventory.groups_of(cluster.servers[0].host);
                let is_ours = names_cluster(&source.text)
                    || is_server && !source.text.contains(UNKNOWN) && is_local(source);
                if is_ours || source.text.contains(UNKNOWN) && loops_over(file, &groups) {
                    self.add_balancer(
                        file,
                        uncertainty.or(is_changed.then_some("another task changes that file")),
                    );
                }
            } else if is_aimed_at_cluster
                || rules::is_rule_file(source)
                || client::recognise(source).is_some() && names_cluster(&source.text)
            {
                let is_open =
                    file.rendered.has_undecided(&SETTINGS) || file.rendered.has_undecided(&COMMANDS);
                let is_sure = file.exists == Truth::Yes && !is_open && !is_changed;
                let uncertainty =
                    uncertainty
                        .or((!is_sure).then_some(MAY_NOT_APPLY))
                        .or((!is_started(file, tasks)).then_some("no task is sure to enable the timer"))
                        .or(lacks_permission(file, &disk, tasks)
                            .then_some("no task makes the script executable"));
                if uncertainty.is_some() && rules::is_rule_file(source) {
                    continue;
                }
                self.push(Text {
                    source: source.clone(),
                    path: Some(file.path.replace(GAP, UNKNOWN)),
                    uncertainty,
                });
            }
        }
        for task in tasks {
            self.add_command(task, is_server, uncertainty);
        }
        self.texts.len() > known
    }

    fn push(&mut self, text: Text) {
        // The hosts' copies of a file differ in their names and addresses.
        let decisive = |text: &Text| -> Vec<String> {
            let is_decisive =
                |line: &&str| !text.source.is_editable || SETTINGS.iter().any(|word| line.contains(word));
            text.source.text.lines().filter(is_decisive).map(str::to_owned).collect()
        };
        let is_same = |known: &&mut Text| {
            known.source.location(1) == text.source.location(1)
                && known.path == text.path
                && decisive(known) == decisive(&text)
        };
        match self.texts.iter_mut().find(is_same) {
            Some(known) => known.uncertainty = known.uncertainty.and(text.uncertainty),
            None => self.texts.push(text),
        }
    }

    fn add_balancer(&mut self, file: &Written, uncertainty: Uncertainty) {
        let source = with_hosts(&file.source);
        let is_open = file.rendered.has_undecided(&["check", "httpchk", "upstream"]);
        if let Some(uncertainty) = uncertainty.or((file.exists != Truth::Yes || is_open).then_some(UNDECIDED))
            && let Some(Ok(found)) = balancer::recognise(&source)
        {
            self.route =
                Fact::Read(Route::Program(found.program), found.location).made_uncertain(uncertainty);
        }
        self.push(Text { source, path: None, uncertainty: None });
    }

    fn add_command(&mut self, task: &Task, is_server: bool, uncertainty: Uncertainty) {
        if !is_server && task.module == Module::Service {
            return;
        }
        let Some(command) = command(task) else { return };
        let text = command.text().replace(GAP, UNKNOWN);
        let text = text.replace("\\\n", " ");
        let is_lasting = |line: &&str| {
            LASTING.iter().any(|phrase| line.contains(phrase)) || is_server && line.contains("systemctl ")
        };
        let lasting: String = text.lines().filter(is_lasting).flat_map(|line| [line, "\n"]).collect();
        if !lasting.is_empty() {
            let is_sure = is_server && task.runs == Truth::Yes && !command.is_guess && !text.contains("if ");
            let uncertainty = uncertainty.or((!is_sure).then_some(MAY_NOT_APPLY));
            self.push(Text { source: Source::implied(task.location(), lasting), path: None, uncertainty });
        }
    }

    pub fn add_to(self, deployed: &mut Deployed) {
        for Text { source, path, uncertainty } in self.texts {
            // A doubt belongs to a path, so a command gets that of a script.
            let path =
                path.or_else(|| uncertainty.map(|_| format!("/ansible/{}.sh", deployed.installed.len())));
            let destination = |path: String| Destination {
                fingerprint: fingerprint(&source),
                path: path.into(),
                uncertainty,
            };
            deployed.operations.notes.destinations.extend(path.map(destination));
            deployed.installed.push(source);
        }

        deployed.facts.route = self.route;
    }
}

/// What a task does, as commands of a shell.
fn command(task: &Task) -> Option<Evaluated> {
    let (text, is_guess) = match task.module {
        Module::Command => {
            if let Some(line) = task.argument(&["cmd"]) {
                return Some(line);
            }
            let Evaluated { value, is_guess } = task.argument(&["argv"])?;
            (value.try_iter().ok()?.map(|word| word.to_string()).collect::<Vec<_>>().join(" "), is_guess)
        }
        Module::Script => {
            (task.find("files", task.text(&["cmd"]).split(' ').next()?).first()?.text.clone(), true)
        }
        Module::Service => {
            let flag = |name| task.argument(&[name]).map(|flag| is_yes(&flag.value));
            let verb = match (flag("masked"), flag("enabled"), task.text(&["state"]).as_str()) {
                (Some(true), ..) => "mask",
                (_, Some(false), _) | (.., "stopped") => "disable",
                (_, Some(true), _) => "enable",
                _ => return None,
            };
            (format!("systemctl {verb} {}", task.text(&["name"])), !task.is_sure_of(&["enabled", "name"]))
        }
        Module::Request => {
            let url = task.text(&["url"]);
            let (_, path) = url.split_once("/sys/audit/")?;
            if task.text(&["method"]) == "DELETE" {
                (format!("vault audit disable {path}"), false)
            } else {
                let kind = task.argument(&["body.type"])?.text();
                let file = task.text(&["body.options.file_path"]);
                let line = format!("vault audit enable -path={path} {kind} file_path={file}");
                (line, !task.is_sure_of(&["body.type"]))
            }
        }
        _ => return None,
    };
    Some(Evaluated { value: text.into(), is_guess })
}

/// A timer does nothing until a task enables it.
fn is_started(file: &Written, tasks: &[Task]) -> bool {
    let path = Path::new(&file.path);
    let enables = |command: Evaluated| {
        command.is_sure() && command.text().contains("enable ") && command.text().contains(file_name(path))
    };
    path.extension().is_none_or(|ending| ending != "timer")
        || tasks.iter().filter(|task| task.runs == Truth::Yes).filter_map(command).any(enables)
}

/// Whether a script is started by its path, and lacks a mode that allows that.
fn lacks_permission(file: &Written, disk: &Disk, tasks: &[Task]) -> bool {
    let starts_it = |other: &Written| {
        let before = other.source.text.split_once(&file.path).map(|(before, _)| before.trim_end());
        other.path != file.path
            && before.is_some_and(|before| !["sh", ".", "source"].iter().any(|word| before.ends_with(word)))
    };
    let permits = |task: &Task| task.text(&["mode"]).contains(['7', '5', 'x', 'p', GAP]);
    let permits_later = |task: &Task| match task.module {
        Module::File => task.text(&["path", "dest"]) == file.path && permits(task),
        _ => task.arguments.mentions("chmod"),
    };
    file.source.text.starts_with("#!")
        && !permits(file.task)
        && (file.path.starts_with("/etc/cron.") || disk.files.iter().any(starts_it))
        && !tasks.iter().any(permits_later)
}

/// A balancer's file, with a distinct name for each address that only the hosts know.
fn with_hosts(source: &Source) -> Source {
    let named = |(index, line): (usize, &str)| {
        let has_address =
            ["server ", "bind ", "listen "].iter().any(|word| line.trim_start().starts_with(word));
        if has_address { line.replace(UNKNOWN, &format!("host-{index}")) } else { line.to_owned() }
    };
    Source { text: source.text.split_inclusive('\n').enumerate().map(named).collect(), ..source.clone() }
}

fn is_local(source: &Source) -> bool {
    ["127.0.0.1:8200", "localhost:8200"].iter().any(|address| source.text.contains(address))
}

fn loops_over(file: &Written, groups: &[&str]) -> bool {
    let template = file.task.files.tree.get(&file.source.file).map_or("", |source| &source.text);
    let after =
        template.split(" in groups").skip(1).map(|rest| rest.trim_start_matches(['[', '.', '\'', '"']));
    after.filter_map(|rest| rest.split(['\'', '"', ' ', '|']).next()).any(|name| groups.contains(&name))
}
