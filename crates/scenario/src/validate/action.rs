//! Checks the actions of a timeline: one thing per action, a path of the API, known nodes, snapshots before
//! their restore, and settings that are changed before they are read.

use super::program::{command, only_known_placeholders};
use crate::error_collector::{ErrorCollector, check_all, node_ids, optional, words_or_nodes};
use crate::raw::RawScenario;
use crate::raw::action::RawAction;
use crate::spanned::{Spanned, location};
use crate::yaml::{Text, shorten};
use serde_json::Value;
use vaultquake_model::{Action, ActionKind, Actor, Criterion, NodeSelector, Program, SettingsStep, Span};

const ACTIONS_MAX: usize = 100;
const TIMEOUT_DEFAULT: Span = Span::from_secs(10);
const TIMEOUT_MAX: Span = Span::from_secs(60);
/// A change reaches a follower within a second. More time is for slow machines.
const LEARNT_WITHIN: Span = Span::from_secs(5);
/// What is replaced in paths, names, data and rules.
pub(crate) const PLACEHOLDERS: [&str; 3] = ["{mount}", "{prefix}", "{tenant}"];
const PLACEHOLDERS_OF_COMMANDS: [&str; 4] = ["{server}", "{mount}", "{prefix}", "{tenant}"];

/// Returns the actions sorted by time. Those with the same time keep the order of the file.
pub(crate) fn check(
    checker: &mut ErrorCollector,
    file: &RawScenario,
    nodes: Option<u8>,
) -> Option<Vec<Action>> {
    let raw = file.actions();
    if let Some(excess) = raw.get(ACTIONS_MAX) {
        return checker.reject(excess, format!("more than {ACTIONS_MAX} actions"), "split the scenario");
    }
    let actions = check_all(raw, |line| action(checker, line, nodes))?;
    let mut placed: Vec<(&Spanned<RawAction>, Action)> = raw.iter().zip(actions).collect();
    placed.sort_by_key(|(_, action)| action.at);
    restores_fit(checker, &placed, &file.expect.value.named)?;
    settings_fit(checker, &placed)?;
    Some(placed.into_iter().map(|(_, action)| action).collect())
}

fn action(checker: &mut ErrorCollector, line: &Spanned<RawAction>, nodes: Option<u8>) -> Option<Action> {
    let raw = &line.value;
    let at = checker.quantity::<Span>(&raw.at);
    let deed = kind(checker, line);
    let node = match &raw.node {
        None => Some(NodeSelector::Leader),
        Some(text) => whom(checker, text, &["leader", "follower"], nodes),
    };
    let actor = actor(checker, raw.actor.as_ref());
    let status = status(checker, raw.status.as_ref());
    let within = optional(&raw.within, |text| {
        checker.positive_span(text, "leave `within` out if the action is done only once")
    });
    let of_request = if raw.run.is_none() { raw.timeout.as_ref() } else { None };
    let timeout = of_request.and_then(|text| checker.positive_span(text, "every request takes some time"));
    let disrupts =
        raw.disrupts.as_ref().and_then(|text| checker.positive_span(text, "a disruption takes some time"));
    let deed = deed?;
    let actor = actor?;
    let within_default = if matches!(deed, ActionKind::Settings(_)) { Some(LEARNT_WITHIN) } else { None };
    let needs_operator = matches!(
        deed,
        ActionKind::Snapshot { .. }
            | ActionKind::Restore { .. }
            | ActionKind::Policy { .. }
            | ActionKind::Settings(_)
    );
    if needs_operator && actor == Actor::Tenant {
        let message = format!("a tenant cannot do this: `{}`", shorten(&describe(&deed)));
        return checker.reject(line, message, "add `as: operator`");
    }
    let within = within?.or(within_default);
    Some(Action { at: at?, deed, node: node?, actor, status: status?, within, timeout, disrupts })
}

fn describe(deed: &ActionKind) -> String {
    match deed {
        ActionKind::Snapshot { name } => format!("snapshot: {name}"),
        ActionKind::Restore { name } => format!("restore: {name}"),
        ActionKind::Policy { name, .. } => format!("policy: {name}"),
        ActionKind::Settings(step) => format!("settings: {}", step.name()),
        _ => String::new(),
    }
}

/// What the action does. Each action does exactly one thing.
fn kind(checker: &mut ErrorCollector, line: &Spanned<RawAction>) -> Option<ActionKind> {
    let raw = &line.value;
    check_keys(checker, line)?;
    if let Some(text) = &raw.write {
        return Some(ActionKind::Write {
            path: path(checker, text)?,
            data: data(checker, raw.data.as_ref())?,
        });
    }
    if let Some(text) = &raw.delete {
        return Some(ActionKind::Delete { path: path(checker, text)? });
    }
    if let Some(text) = &raw.read {
        return Some(ActionKind::Read { path: path(checker, text)? });
    }
    if let Some(text) = &raw.list {
        return Some(ActionKind::List { path: path(checker, text)? });
    }
    if let Some(text) = &raw.snapshot {
        return Some(ActionKind::Snapshot { name: checker.kebab_case(text, "name")? });
    }
    if let Some(text) = &raw.restore {
        if text.value.contains(['/', '.']) {
            let help = "write the step `{ at: 0s, force-restore: all }`, and name the file with `run \
                        --snapshot FILE --keys FILE`; a server with your data acts on real databases and \
                        clouds, so it runs in a sandbox";
            let message = "`restore` takes the name of a snapshot of this run, not a file";
            return checker.reject(text, message, help);
        }
        return Some(ActionKind::Restore { name: checker.kebab_case(text, "name")? });
    }
    if let Some(text) = &raw.policy {
        let Some(rules) = &raw.rules else {
            let help = "add them, such as `rules: 'path \"new/*\" { capabilities = [\"read\"] }'`";
            return checker.reject(text, "`policy` needs `rules`", help);
        };
        return Some(ActionKind::Policy {
            name: path(checker, text)?,
            rules: checker.not_blank(rules, "policy")?,
        });
    }
    if let Some(text) = &raw.settings {
        return checker
            .variant(text, "step", &SettingsStep::ALL, SettingsStep::name)
            .map(ActionKind::Settings);
    }
    program(checker, raw).map(ActionKind::Run)
}

/// An action does exactly one thing, and has only the options of that.
fn check_keys(checker: &mut ErrorCollector, line: &Spanned<RawAction>) -> Option<()> {
    let raw = &line.value;
    let keys = [
        ("write", location(&raw.write)),
        ("delete", location(&raw.delete)),
        ("read", location(&raw.read)),
        ("list", location(&raw.list)),
        ("run", location(&raw.run)),
        ("snapshot", location(&raw.snapshot)),
        ("restore", location(&raw.restore)),
        ("policy", location(&raw.policy)),
        ("settings", location(&raw.settings)),
    ];
    let given: Vec<_> = keys.iter().filter_map(|(key, at)| Some((*key, at.as_ref()?))).collect();
    let key = match given[..] {
        [(only, _)] => only,
        [] => {
            let help = format!(
                "add what it does, such as `write: sys/mounts/old`; possible keys: {}",
                crate::suggest::list(keys.iter().map(|(key, _)| *key))
            );
            return checker.reject(line, "this action does nothing", help);
        }
        [(first, _), (second, at), ..] => {
            let message = format!("this action does two things: `{first}` and `{second}`");
            return checker.reject(at, message, "use a separate action for each");
        }
    };
    let belongs = [
        ("data", location(&raw.data), key == "write"),
        ("rules", location(&raw.rules), key == "policy"),
        ("timeout", location(&raw.timeout), matches!(key, "run" | "write" | "read" | "list" | "delete")),
        ("status", location(&raw.status), !matches!(key, "run" | "settings")),
    ];
    let mut fine = true;
    for (other, at, fits) in belongs {
        if !fits && let Some(at) = at {
            fine = false;
            let help = match other {
                "status" if key == "run" => "a command succeeds with exit code 0; remove `status`",
                "status" => {
                    "`settings` sends many requests; expect `settings-kept`, which judges the answers"
                }
                "data" => "`data` belongs to `write`",
                "rules" => "`rules` belong to `policy`",
                _ => "`timeout` belongs to `run`, `write`, `read`, `list` and `delete`",
            };
            checker.error(&at, format!("`{key}` takes no `{other}`"), help);
        }
    }
    if fine { Some(()) } else { None }
}

pub(crate) fn data(checker: &mut ErrorCollector, raw: Option<&Spanned<Value>>) -> Option<Value> {
    match raw {
        None => Some(Value::Object(serde_json::Map::new())),
        Some(data) if data.value.is_object() => Some(data.value.clone()),
        Some(data) => {
            checker.reject(data, "`data` must be a mapping", "write for example `data: { type: kv }`")
        }
    }
}

fn program(checker: &mut ErrorCollector, raw: &RawAction) -> Option<Program> {
    let command = command(checker, raw.run.as_ref()?, &PLACEHOLDERS_OF_COMMANDS);
    let timeout = match &raw.timeout {
        None => Some(TIMEOUT_DEFAULT),
        Some(text) => checker.positive_span(text, "every command takes some time"),
    };
    let command = command?;
    let timeout = timeout?;
    if timeout > TIMEOUT_MAX
        && let Some(text) = &raw.timeout
    {
        let message = format!("a timeout of {timeout} is not allowed");
        return checker.reject(text, message, format!("at most {TIMEOUT_MAX} is allowed"));
    }
    let folder = checker.folder.to_string_lossy().into_owned();
    Some(Program { command, folder, timeout, failed: Vec::new(), requires: None, found: None, server: None })
}

/// A path of the API, below `/v1/`. Nothing in it may lead elsewhere, because actions on an attached cluster
/// are limited by their paths.
pub(crate) fn path(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let path = api_path(checker, text)?;
    if only_known_placeholders(checker, text, &PLACEHOLDERS) { Some(path) } else { None }
}

/// The same with any placeholders.
pub(crate) fn api_path(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let path = text.value.as_str();
    let is_odd = |c: char| c.is_whitespace() || c.is_control() || matches!(c, '%' | '?' | '#' | '\\');
    let leads_elsewhere = path.split('/').any(|part| matches!(part, "." | ".."));
    if path.is_empty()
        || path.starts_with('/')
        || path.starts_with("v1/")
        || path.contains(is_odd)
        || leads_elsewhere
    {
        let help = "write what follows `/v1/`, such as `sys/mounts/old`";
        return checker.reject(text, format!("`{}` is not a path of the API", shorten(path)), help);
    }
    Some(path.to_owned())
}

/// A role from `words`, or a node of the cluster.
pub(crate) fn whom(
    checker: &mut ErrorCollector,
    text: &Text,
    words: &[&str],
    nodes: Option<u8>,
) -> Option<NodeSelector> {
    let word = text.value.as_str();
    let is_role = matches!(word, "leader" | "follower" | "each");
    let is_node = |nodes| node_ids(nodes).iter().any(|id| id == word);
    if words.contains(&word) || !is_role && nodes.is_none_or(is_node) {
        return Some(NodeSelector::from(word.to_owned()));
    }
    let help = words_or_nodes(word, words, nodes.unwrap_or_default());
    checker.reject(text, format!("`{}` cannot be asked here", shorten(word)), help)
}

pub(crate) fn actor(checker: &mut ErrorCollector, text: Option<&Text>) -> Option<Actor> {
    match text {
        None => Some(Actor::default()),
        Some(text) => checker.variant(text, "actor", &Actor::ALL, Actor::name),
    }
}

/// Outer `None`: an error was found.
pub(crate) fn status(checker: &mut ErrorCollector, text: Option<&Text>) -> Option<Option<u16>> {
    checker.optional_number(text, 100..=599)
}

/// A restore needs a snapshot that was taken before it, and spoils what compares the data with the history.
fn restores_fit(
    checker: &mut ErrorCollector,
    placed: &[(&Spanned<RawAction>, Action)],
    named: &[Text],
) -> Option<()> {
    let mut taken: Vec<&str> = Vec::new();
    let mut fine = true;
    for (line, action) in placed {
        match &action.deed {
            ActionKind::Snapshot { name } => taken.push(name),
            ActionKind::Restore { name } if !taken.contains(&name.as_str()) => {
                let help = format!("take it before: add an action with `snapshot: {name}`");
                checker.error(line, format!("there is no snapshot `{name}` at this time"), help);
                fine = false;
            }
            _ => {}
        }
    }
    let restores = placed.iter().any(|(_, action)| matches!(action.deed, ActionKind::Restore { .. }));
    let is_invalidated =
        |id: &str| Criterion::find(id).is_some_and(|criterion| criterion.invalidated_by_restore);
    for text in named.iter().filter(|text| restores && is_invalidated(&text.value)) {
        let help = "`restore` takes back what was acknowledged after the snapshot; remove one of the two";
        checker.error(text, format!("`{}` cannot be judged after a restore", text.value), help);
        fine = false;
    }
    if fine { Some(()) } else { None }
}

/// Settings are changed once, and read and removed only after that.
fn settings_fit(checker: &mut ErrorCollector, placed: &[(&Spanned<RawAction>, Action)]) -> Option<()> {
    let mut changed = false;
    let mut fine = true;
    for (line, action) in placed {
        let ActionKind::Settings(step) = action.deed else { continue };
        if (step == SettingsStep::Change) == changed {
            let (message, help) = match step {
                SettingsStep::Change => ("the settings are changed twice", "remove one of the two"),
                _ => ("no settings are changed before this", "add an action with `settings: change`"),
            };
            checker.error(line, message, help);
            fine = false;
        }
        changed |= step == SettingsStep::Change;
    }
    if fine { Some(()) } else { None }
}

#[cfg(test)]
mod tests {
    use crate::{plan, scenario_from_text};
    use std::path::Path;
    use vaultquake_model::{ActionKind, Actor, NodeSelector, SettingsStep, Span};

    const HEAD: &str = "name: x\nsummary: It holds.\nblueprint: alphapulse\nload:\n  \
                        - { workload: kv2.write, route: leader, rate: 20/s }\n";

    #[test]
    fn the_keys_decide_whether_an_entry_is_a_fault_or_an_action() {
        let text = format!(
            "{HEAD}timeline:\n  - {{ at: 2s, run: [\"{{server}}\", secrets, move, old/, new/], as: \
             operator, timeout: 20s }}\n  - {{ at: 0s, write: sys/mounts/old, data: {{ type: kv, options: \
             {{ version: 1 }} }}, as: operator }}\n  - {{ kill: leader, at: 1s, heal_after: 5s }}\n  - {{ \
             read: old/a, at: 0s, node: n2, status: 404, within: 2s }}\nexpect:\n  - no-lost-writes\n  - {{ \
             read: new/a, on: each, status: 200, as: operator, data.ttl: \"> 0\" }}\n"
        );
        let scenario = scenario_from_text(Path::new("x.yaml"), &text).unwrap();
        assert_eq!(scenario.timeline.len(), 1);
        let [write, read, run] = &scenario.actions[..] else { panic!("{:?}", scenario.actions) };
        let ActionKind::Write { path, data } = &write.deed else { panic!("{write:?}") };
        assert_eq!((path.as_str(), &data["options"]["version"]), ("sys/mounts/old", &1.into()));
        assert_eq!(
            (read.actor, read.status, &read.node),
            (Actor::Tenant, Some(404), &NodeSelector::from("n2".to_owned()))
        );
        assert_eq!((run.at, run.program().unwrap().timeout), (Span::from_secs(2), Span::from_secs(20)));
        assert_eq!(scenario.expect, ["no-lost-writes"]);
        let row = "new/a answers 200 on each node within 5s, with data.ttl > 0";
        assert_eq!(scenario.own_expectations[0].words(), row);
        let plan = plan::describe(&scenario);
        assert!(plan.contains(row) && plan.contains("write sys/mounts/old, as operator"), "{plan}");
    }

    #[test]
    fn settings_are_changed_once_before_they_are_read() {
        let of = |steps: &[&str]| {
            let entry = |step: &&str| format!("  - {{ at: 0s, settings: {step}, as: operator }}\n");
            let entries: String = steps.iter().map(entry).collect();
            let text = format!("{HEAD}timeline:\n{entries}expect: [single-leader]\n");
            scenario_from_text(Path::new("x.yaml"), &text)
        };
        let scenario = of(&["change", "check", "remove", "check"]).unwrap();
        assert!(scenario.actions.iter().all(|action| action.within == Some(Span::from_secs(5))));
        assert_eq!(scenario.actions[2].deed, ActionKind::Settings(SettingsStep::Remove));
        for steps in [&["check"][..], &["remove", "change"], &["change", "change"]] {
            assert!(of(steps).is_err(), "{steps:?}");
        }
    }

    #[test]
    fn a_timeline_of_actions_alone_is_a_scenario() {
        let text = format!(
            "{HEAD}timeline: [{{ at: 0s, write: old/a, as: operator }}]\nexpect: [{{ read: old/a }}]\n"
        );
        let scenario = scenario_from_text(Path::new("x.yaml"), &text).unwrap();
        assert!(scenario.timeline.is_empty() && scenario.expect.is_empty());
        assert_eq!((scenario.actions.len(), scenario.own_expectations.len()), (1, 1));
    }
}
