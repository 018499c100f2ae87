//! The keywords, arguments and options of Ansible that are modelled, or known to change no fact. Any other
//! makes a guess of what it may affect.

use super::files::{AnsibleFiles, options};
use super::task::{Module, Task};
use crate::intake::SourceLocation;
use crate::intake::template::jinja::is_yes;
use crate::intake::tree::folder_of;
use crate::intake::yaml_tree::Node;
use std::path::Path;
use vaultquake_model::fits_glob;

const KEYWORDS: &str = "name when vars tags register notify listen args loop with_* block rescue \
    always become* sudo* user remote_user port connection environment collections delegate_to delegate_facts \
    run_once changed_when failed_when ignore_* any_errors_fatal until retries delay async poll timeout \
    throttle no_log diff debugger static hosts roles tasks pre_tasks post_tasks handlers vars_files \
    vars_prompt gather_* fact_path force_handlers max_fail_percentage order serial strategy";
const FILE_ARGUMENTS: &str = "src dest content owner group mode directory_mode backup validate follow \
    local_follow decrypt checksum attributes se* unsafe_writes lstrip_blocks";
const CRON_ARGUMENTS: &str = "name job state user minute hour day month weekday special_time disabled env \
    cron_file backup";
const INCLUDE_ARGUMENTS: &str = "name file free_form apply public *_from rolespec_validate";
/// The sections of ansible.cfg that are about connections, output and downloads.
const SECTIONS: &str = "*connection privilege_escalation *become* callback* colors diff galaxy* selinux ara";
const OPTIONS: &str = "roles_path collections_* library module_* *_plugins strategy forks poll_interval \
    *timeout* transport pipelining remote_* local_tmp *host_key* private_key_file *ssh* ask_* become* sudo* \
    vault_* *interpreter* executable gather* fact_* inject_facts_as_vars *cache* retr* *callback* *_format \
    display_* show_* *log* *color *cow* verbosity *warn* *error* *unparsed* host_pattern_mismatch \
    force_handlers ansible_managed ansible_user allow_* internal_poll_interval *debug* control_path*";
/// The options that are modelled only with these values.
const DEFAULTS: &str = "hash_behaviour=replace private_role_vars=false private_role_vars=no jinja2_native=* \
    jinja2_extensions=jinja2.ext.* force_valid_group_names=never force_valid_group_names=ignore \
    playbook_vars_root=top vars_plugins_enabled=host_group_vars run=all skip=";
/// The programs that leave the content of the files in their arguments as it is.
const READERS: &str = "*vault *bao cat grep test [ stat ls diff *sum chmod chown chgrp restorecon echo";

fn is_among(patterns: &str, name: &str) -> bool {
    patterns.split(' ').any(|pattern| fits_glob(pattern, name))
}

/// The entries of a play, a block or a task that are no modelled keyword. A task's module is one of them.
pub fn other_entries(node: &Node) -> impl Iterator<Item = &(String, Node)> {
    node.entries().iter().filter(|(key, value)| match key.as_str() {
        "check_mode" => node.flag("check_mode") != Some(false),
        "loop_control" => {
            value.entries().iter().any(|(name, _)| !is_among("*_var label pause extended*", name))
        }
        "module_defaults" => {
            let is_followed = |name| !matches!(Module::named(name), None | Some(Module::Request));
            value.entries().is_empty() || value.entries().iter().any(|(name, _)| is_followed(name))
        }
        key => !is_among(KEYWORDS, key),
    })
}

/// Whether a task changes nothing because of `check_mode`. Variables are set and files included even then.
pub fn is_dry_run(task: &Node) -> bool {
    task.is_on("check_mode")
        && Module::of(task).is_some_and(|(module, _)| {
            !matches!(module, Module::Tasks | Module::Role | Module::Variables | Module::SetFact)
        })
}

/// Whether a key of a role's entry is a keyword, and so no parameter.
pub fn is_keyword_of_role(key: &str) -> bool {
    is_among("when vars tags port timeout connection environment remote_user become become_user", key)
}

pub fn covers_arguments(task: &Task) -> bool {
    let is = |name, wanted| {
        task.argument(&[name]).is_none_or(|flag| flag.is_sure() && is_yes(&flag.value) == wanted)
    };
    task.arguments.entries().iter().all(|(name, _)| match (task.module, name.as_str()) {
        (Module::Template | Module::Copy, name @ ("force" | "trim_blocks")) => is(name, true),
        (Module::Template | Module::Copy, name @ "remote_src") => is(name, false),
        (Module::Template | Module::Copy, name) => is_among(FILE_ARGUMENTS, name),
        (Module::Cron, name) => is_among(CRON_ARGUMENTS, name),
        (Module::Tasks | Module::Role | Module::Variables, name) => is_among(INCLUDE_ARGUMENTS, name),
        _ => true,
    })
}

/// The words of a command that may name a file which it changes.
pub fn changed_paths(command: &str) -> impl Iterator<Item = &str> {
    command.split(['\n', ';', '|', '&']).flat_map(|part| {
        let program = part.split_whitespace().find(|word| !is_among("sudo nohup if ! *=*", word));
        let only_reads = program.is_some_and(|program| is_among(READERS, program));
        let targets = if only_reads { part.split_once('>').unwrap_or_default().1 } else { part };
        targets.split([' ', '>', '"', '\''])
    })
}

/// The first option or plugin of the playbook's project that is not modelled.
pub fn other_setting(playbook: &Path, files: &AnsibleFiles) -> Option<SourceLocation> {
    let folder = folder_of(playbook);
    let plugins = [vec![folder.join("vars_plugins")], files.configured(&folder, "vars_plugins")].concat();
    if let Some(plugin) = plugins.iter().find_map(|folder| files.tree.below(folder).next()) {
        return Some(plugin.location(1));
    }
    let config = files.config(&folder)?;
    let other = options(config).find(|option| {
        let is_modelled = is_among(SECTIONS, option.section)
            || is_among(OPTIONS, option.name)
            || is_among(DEFAULTS, &format!("{}={}", option.name, option.value).to_lowercase())
            || option.name == "inventory" && !option.value.contains(',');
        !is_modelled
    });
    other.map(|option| config.location(option.line))
}
