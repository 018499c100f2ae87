//! Small projects, each a change to one that is read in full.

use super::*;
use crate::intake::budget::{Budget, Limit};
use crate::intake::{Backup, Fact, Facts, Unsealer, operations};
use proptest::prelude::*;
use std::collections::BTreeMap;
use vaultquake_model::Product;

const TASKS: &str = "roles/safe/tasks/main.yml";
const TEMPLATE: &str = "roles/safe/templates/vault.hcl.j2";
const PLAY: &str = "- hosts: safes\n  roles: [safe]\n";
const CONFIGURE: &str =
    "- apt: name=vault={{ release }}-1\n- template: src=vault.hcl.j2 dest=/etc/vault.d/vault.hcl\n";
const CONFIGURATION: &str = r#"listener "tcp" { tls_disable = true }
storage "raft" {
  path = "/srv"
{% for peer in groups[peers | default('safes')] if peer != inventory_hostname %}
  retry_join { leader_api_addr = "http://{{ hostvars[peer].ansible_host }}:8200" }
{% endfor %}
}
{% if kms %}
seal "awskms" {}
{% endif %}
"#;

fn all(changes: &[(&str, &str)]) -> Vec<Deployed> {
    let project = [
        ("site.yml", PLAY),
        ("hosts", "[safes:children]\neu\n[eu]\nsafe[01:03]\n[front]\nlb\n[wiki]\nw1\nw2\n"),
        ("roles/safe/defaults/main.yml", "release: 1.0.0\nkms: no"),
        (TASKS, CONFIGURE),
        (TEMPLATE, CONFIGURATION),
    ];
    find(&Tree::of(&[&project, changes].concat()))
}

fn one(changes: &[(&str, &str)]) -> Deployed {
    let mut found = all(changes);
    assert_eq!(found.len(), 1);
    found.remove(0)
}

/// The facts, with those of what these tasks install.
fn after(tasks: &str) -> Facts {
    let mut found = one(&[(TASKS, &format!("{CONFIGURE}{tasks}"))]);
    operations::read_all(&found.installed, &[], &Tree::default(), &mut found.operations);
    found.facts.or(operations::facts(&found.operations, "raft"))
}

/// A guess ends with a question mark.
fn shown<T: ToString>(fact: &Fact<T>) -> String {
    fact.value().map(T::to_string).unwrap_or_default() + if fact.is_known() { "" } else { "?" }
}

fn sheet(Deployed { facts, .. }: &Deployed) -> String {
    [shown(&facts.version), shown(&facts.nodes), shown(&facts.storage), shown(&facts.seal)].join(" ")
}

#[test]
fn a_play_leads_to_its_hosts_and_their_configurations() {
    let found = one(&[("group_vars/eu.yml", "\u{feff}kms: yes\r\n")]);
    assert_eq!(sheet(&found), "1.0.0 3 raft awskms");
    assert_eq!(found.facts.product.known(), Some(&Product::Vault));
    assert_eq!(found.facts.seal.location().unwrap().to_string(), format!("{TEMPLATE}:9"));
    assert!(found.configurations.len() == 3 && found.unread.is_empty());
}

#[test]
fn each_place_of_a_variable_overrides_those_before_it() {
    let set_fact = format!("- set_fact: release=1.0.8\n{CONFIGURE}");
    let ascending = [
        ("hosts", "[safes:children]\neu\n[eu]\na\n[eu:vars]\nrelease=1.0.1"),
        ("group_vars/all/main.yml", "release: 1.0.2"),
        ("group_vars/safes", "release: 1.0.3"),
        ("group_vars/eu.yml", "release: 1.0.4"),
        ("host_vars/a.yml", "release: 1.0.5"),
        ("site.yml", "- {hosts: safes, vars: {release: 1.0.6}, roles: [safe]}"),
        ("roles/safe/vars/main.yml", "release: 1.0.7"),
        (TASKS, &set_fact),
        ("site.yml", "- {hosts: safes, roles: [{role: safe, release: 1.0.9}]}"),
    ];
    for count in 0..=ascending.len() {
        assert_eq!(shown(&one(&ascending[..count]).facts.version), format!("1.0.{count}"));
    }
}

#[test]
fn variables_behind_a_link_count_and_those_that_were_not_named_give_guesses() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path().canonicalize().unwrap();
    let shared = crate::intake::Source::whole(root.join("all.yml"), "release: new");
    std::fs::write(&shared.file, &shared.text).unwrap();
    std::os::unix::fs::symlink(&root, root.join("group_vars")).unwrap();
    let release = |tree: Tree| {
        Evaluated::of(&AnsibleFiles::new(&tree).variables(&root.join("group_vars"), "all").get("release"))
    };
    assert_eq!(release(Tree::from_iter([shared])).text(), "new");
    assert!(release(Tree::default()).is_guess);
}

#[test]
fn what_is_hidden_or_decided_on_the_host_is_not_read() {
    let edited = format!("{CONFIGURE}- blockinfile: {{path: /etc/vault.d/vault.hcl, block: x}}");
    let harmless = format!("{CONFIGURATION}{{% if ansible_memtotal_mb > 9 %}}\nui = true\n{{% endif %}}");
    for (path, text, expected) in [
        ("group_vars/all.yml", "$ANSIBLE_VAULT;1.1;AES256\n6162", "1.0.0? 3 raft shamir?"),
        ("group_vars/wiki.yml", "$ANSIBLE_VAULT;1.1;AES256\n6162", "1.0.0 3 raft shamir"),
        ("group_vars/all.yml", "kms: !vault |\n  $ANSIBLE_VAULT;1.1\n  61", "1.0.0 3 raft awskms?"),
        ("group_vars/all.yml", "kms: \"{{ lookup('env', 'K') | d(0, 1) }}\"", "1.0.0 3 raft shamir?"),
        ("group_vars/all.yml", "kms: 'false'", "1.0.0 3 raft awskms"),
        ("host_vars/safe02.yml", "release: 2.0.0", "1.0.0? 3 raft shamir"),
        ("hosts", "plugin: aws_ec2", "1.0.0? ? raft shamir?"),
        ("site.yml", "", "1.0.0? ? raft shamir?"),
        (TASKS, &edited, "1.0.0 3 raft? shamir?"),
        (TASKS, "", "? 3? raft? shamir?"),
        (TEMPLATE, &harmless, "1.0.0 3 raft shamir"),
    ] {
        assert_eq!(sheet(&one(&[(path, text)])), expected, "{path}: {text}");
    }
}

#[test]
fn inventories_and_groups_that_do_not_join_are_clusters_of_their_own() {
    let other = "safes:\n  children:\n    a: {hosts: {'a[1:5]': }, vars: {peers: a}}\n    \
                 b: {hosts: {'b[a:b]': }, vars: {peers: b}}";
    let found = all(&[("inventories/prod/hosts.yml", other)]);
    let found: Vec<_> =
        found.iter().map(|play| (play.environment.as_deref(), play.facts.nodes.known())).collect();
    assert_eq!(found, [(Some("default"), Some(&3)), (Some("prod-a"), Some(&5)), (Some("prod-b"), Some(&2))]);
}

#[test]
fn a_package_that_no_file_chooses_still_suggests_the_product() {
    let found = one(&[(TASKS, "- package:\n    name: \"{{ 'vault-enterprise' if paid else 'vault' }}\"")]);
    assert!(matches!(found.facts.product, Fact::Guessed(Product::Vault, _)));
}

#[test]
fn only_the_variables_of_a_known_role_are_read() {
    for (owner, expected) in
        [("ansible-community", "1.21.4 3 consul shamir?"), ("x", "1.21.4? 3? consul? shamir?")]
    {
        let found = one(&[
            ("site.yml", "- {hosts: safes, roles: [far]}"),
            ("requirements.yml", &format!("- {{name: far, src: 'git.test/{owner}/ansible-vault.git'}}")),
            ("group_vars/safes.yml", "vault_version: 1.21.4\nvault_backend: consul"),
        ]);
        assert_eq!(sheet(&found), expected);
        assert!(found.unread[0].reason.contains("ansible-galaxy role install -r requirements.yml -p roles"));
    }
}

#[test]
fn a_balancer_counts_only_if_it_leads_to_the_hosts() {
    for (group, address, servers) in
        [("safes", "h", Some(3)), ("safes", "hostvars[h].ansible_fqdn", Some(3)), ("wiki", "h", None)]
    {
        let template = format!(
            "defaults\n mode http\nlisten vault\n bind *:8200\n option httpchk GET /v1/sys/health\n\
             {{% for h in groups['{group}'] %}}\n server {{{{ h }}}} {{{{ {address} }}}}:8200 check\n\
             {{% endfor %}}\n"
        );
        let found = one(&[
            ("front.yml", "- {hosts: front, tasks: [template: src=h.j2 dest=/etc/h.cfg]}"),
            ("templates/h.j2", &template),
        ]);
        let balancer = found.installed.iter().find_map(crate::intake::balancer::recognise);
        assert_eq!(balancer.and_then(|read| read.ok()?.servers), servers, "{template}");
    }
}

#[test]
fn a_backup_is_read_only_if_its_task_runs() {
    let backup = |more: &str| {
        let job = "vault operator raft snapshot save /b/s.snap";
        after(&format!("- cron:\n    name: b\n    minute: 0\n    job: {job}\n{more}")).backup
    };
    assert!(matches!(
        backup("  when: inventory_hostname == groups.safes[2]"),
        Fact::Read(Backup::Every(_), _)
    ));
    assert!(matches!(backup("  when: ansible_distribution == 'X'"), Fact::Guessed(Backup::Every(_), _)));
    for off in
        ["  check_mode: true", "  when: kms", "    disabled: '{{ not kms }}'", "- cron: name=b state=absent"]
    {
        assert!(!matches!(backup(off).value(), Some(Backup::Every(_))), "{off}");
    }
}

#[test]
fn a_timer_is_read_only_if_a_task_enables_it() {
    let files = r#"
- copy: {dest: /opt/b.sh, content: "vault operator raft snapshot save /b/s.snap"}
- copy: {dest: /etc/systemd/system/b.service, content: "[Service]\nExecStart=/bin/sh /opt/b.sh"}
- copy:
    dest: /etc/systemd/system/b.timer
    content: "[Timer]\nOnCalendar=daily\n[Install]\nWantedBy=timers.target"
"#;
    assert!(matches!(after(files).backup, Fact::Guessed(..)));
    let enabled = after(&format!("{files}- systemd: name=b.timer enabled=yes state=started"));
    assert!(matches!(enabled.backup, Fact::Read(Backup::Every(_), _)));
    for off in ["name=b.timer enabled=no", "name=b.timer state=stopped", "name=b masked=yes"] {
        let facts = after(&format!("{files}- systemd: name=b.timer enabled=yes\n- systemd: {off}"));
        assert!(matches!(facts.backup, Fact::Guessed(..)), "{off}");
    }
}

#[test]
fn a_job_needs_cron_and_an_executable_script() {
    let tasks = r##"
- copy: {dest: /opt/b, mode: "0755", content: "#!/bin/sh\nvault operator raft snapshot save /b/s"}
- cron: name=b job=/opt/b
"##;
    assert!(after(tasks).backup.is_known());
    for broken in [tasks.replace("755", "644"), format!("{tasks}- service: name=cron enabled=no")] {
        assert!(matches!(after(&broken).backup, Fact::Guessed(..)), "{broken}");
    }
}

#[test]
fn a_playbook_of_its_own_may_not_have_been_run() {
    let audit = ("audit.yml", "- {hosts: safes, tasks: [command: vault audit enable syslog]}");
    for (import, is_read) in [("", false), ("- import_playbook: audit.yml", true)] {
        let mut found = one(&[audit, ("site.yml", &format!("{PLAY}{import}"))]);
        operations::read_all(&found.installed, &[], &Tree::default(), &mut found.operations);
        assert_eq!(operations::facts(&found.operations, "raft").audit.is_known(), is_read);
    }
}

#[test]
fn an_audit_device_that_is_disabled_again_is_guessed_to_be_gone() {
    let both = "- command: vault audit enable syslog\n- command: vault audit enable socket";
    for off in ["command: vault audit disable socket", "uri: url=/v1/sys/audit/socket method=DELETE"] {
        let audit = after(&format!("{both}\n- {off}")).audit;
        assert!(matches!(audit, Fact::Guessed(devices, _) if devices.len() == 1), "{off}");
    }
}

#[test]
fn a_task_that_unseals_needs_a_person() {
    let facts = after("- shell: |\n    vault operator unseal {{ key }}\n    vault audit enable syslog");
    assert_ne!(facts.unseal.value(), Some(&Unsealer::Program));
    assert_eq!(facts.audit.known().map(Vec::len), Some(1));
    assert!(matches!(after("- {command: vault audit enable syslog, when: x}").audit, Fact::Guessed(..)));
}

#[test]
fn a_file_that_the_unit_does_not_name_is_not_read() {
    for (path, expected) in [("/etc/vault.d/", "awskms"), ("/etc/vault.d/vault.hcl", "shamir")] {
        let facts = after(&format!(
            "- copy: {{dest: /etc/vault.d/s.hcl, content: 'seal \"awskms\" {{}}'}}\n\
             - copy: {{dest: /v.service, content: \"[Service]\\nExecStart=vault server -config={path}\"}}"
        ));
        assert_eq!(shown(&facts.seal), expected);
    }
}

#[test]
fn a_container_has_its_image_and_its_configuration() {
    let task = "- docker_container:\n    image: openbao/openbao:2.4.1\n    \
                restart_policy: always\n    env:\n      \
                BAO_LOCAL_CONFIG: {storage: {raft: {path: /d}}, listener: {tcp: {tls_disable: 1}}}";
    let found = one(&[(TASKS, task)]);
    assert_eq!((&*sheet(&found), found.facts.restarts.known()), ("2.4.1 3 raft shamir", Some(&true)));
}

#[test]
fn the_examples_of_a_role_are_no_deployments_beside_it() {
    let example = ("roles/safe/examples/site.yml", "- {hosts: x, roles: [someone.vault]}");
    assert_eq!(one(&[example]).by, "an Ansible play");
    assert_eq!(one(&[example, ("site.yml", "")]).by, "an Ansible role");
}

#[test]
fn includes_end_and_a_missing_one_is_named() {
    let tasks =
        format!("{CONFIGURE}- include_tasks: main.yml\n- include_role: name=safe\n- include: vault.yml");
    assert_eq!(one(&[(TASKS, &tasks)]).unread.len(), 1);
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: prop::test_runner::RngSeed::Fixed(1), ..Default::default()
    })]

    #[test]
    fn no_inventory_panics(text in r"(\[|\]|a|é|:|1|0|=|'| |\n|!|&|\*|\[a:children\]\n|:vars){0,24}") {
        let tree = Tree::default();
        let mut inventory = Inventory::default();
        inventory.add_file(&crate::intake::Source::whole("hosts".into(), &text), &AnsibleFiles::new(&tree));
        for host in inventory.select(&text).iter().chain(inventory.hosts.keys()).take(5) {
            inventory.variables(host, Path::new("."), &AnsibleFiles::new(&tree));
        }
    }
}

#[test]
fn a_role_can_be_named_from_the_folder_of_the_inventory() {
    let play = "- hosts: safes\n  roles: ['{{ ansible_inventory_sources[0] | dirname }}/roles/safe']\n";
    assert_eq!(one(&[("site.yml", play)]).facts.version.known().unwrap(), "1.0.0");
}

#[test]
fn a_seal_is_the_one_that_ansible_writes_or_a_guess() {
    #[derive(serde::Deserialize)]
    struct Probe {
        seal: String,
        #[serde(default)]
        guessed: bool,
        files: BTreeMap<String, String>,
    }
    let text = include_str!("probes.yaml")
        .replace("WRITE", "template: {src: vault.hcl.j2, dest: /etc/vault.d/vault.hcl}");
    let probes: BTreeMap<String, Probe> = serde_saphyr::from_str(&text).unwrap();
    let is_misread = |(_, probe): &(&String, &Probe)| {
        let files = probes["base"].files.iter().chain(&probe.files);
        let found =
            find(&files.map(|(path, text)| crate::intake::Source::whole(path.into(), text)).collect());
        found.first().map(|first| first.facts.seal.known()) != Some((!probe.guessed).then_some(&probe.seal))
    };
    let misread: Vec<_> = probes.iter().filter(is_misread).map(|(name, _)| name).collect();
    assert!(misread.is_empty(), "{misread:?}");
}

#[test]
fn a_variable_that_a_command_passes_is_a_guess() {
    for extra in ["-e release=2", "--extra-vars '{\"release\": 2}'", "-e @more.yml"] {
        let found =
            one(&[("Makefile", &format!("ansible-playbook site.yml {extra}")), ("more.yml", "release: 2")]);
        assert_eq!(sheet(&found), "1.0.0? 3 raft shamir");
    }
}

#[test]
fn evaluation_ends_at_a_limit_that_is_recorded() {
    let branches = format!("{{% if a %}}{}{{% endif %}}", "{% elif a %}".repeat(5000));
    let loops = "{% for a in range(1000) %}".repeat(3) + &"{% endfor %}".repeat(3);
    let chain: String = (0..200).map(|at| format!("v{at}: 'x{{{{ v{} }}}}'\n", at + 1)).collect();
    for (path, text, limit) in [
        (TEMPLATE, branches + CONFIGURATION, Limit::Depth),
        (TEMPLATE, loops + CONFIGURATION, Limit::Steps),
        (TEMPLATE, "{% include 'vault.hcl.j2' %}".repeat(2) + CONFIGURATION, Limit::Depth),
        ("group_vars/all.yml", chain + "kms: '{{ v0 }}'", Limit::Depth),
        ("hosts", "[safes]\nv[1:999999999]".to_owned(), Limit::Steps),
    ] {
        assert!(all(&[(path, &text)]).iter().all(|found| !found.facts.seal.is_known()), "{limit}");
        assert!(Budget::take_exceeded().iter().any(|(_, exceeded)| *exceeded == limit), "{path}: {limit}");
    }
}
