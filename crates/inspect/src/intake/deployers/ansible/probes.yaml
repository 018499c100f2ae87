# Each probe adds files to those of `base`, with the seal that ansible-core 2.19 then writes.
# `guessed` marks what is not modelled.
base:
  seal: awskms
  files:
    site.yml: |
      - {hosts: vault, roles: [vault]}
    hosts: |
      [vault]
      v1
    roles/vault/tasks/main.yml: |
      - WRITE
    roles/vault/defaults/main.yml: |
      seal: awskms
    roles/vault/templates/vault.hcl.j2: |
      listener "tcp" { tls_disable = true }
      storage "raft" { path = "/srv" }
      seal "{{ seal }}" {}
a comment in a section of variables:
  seal: awskms
  files:
    hosts: |
      [vault]
      v1
      [vault:vars]
      auto=yes # note
    roles/vault/defaults/main.yml: |
      seal: "{{ 'transit' if auto == 'yes' else 'awskms' }}"
a comment after a literal:
  seal: transit
  files:
    hosts: |
      [vault]
      v1
      [vault:vars]
      seal="transit" # note
variables of a dependency:
  seal: transit
  files:
    roles/vault/meta/main.yml: |
      dependencies: [other]
    roles/other/vars/main.yml: |
      seal: transit
defaults of a dependency:
  seal: awskms
  files:
    roles/vault/meta/main.yml: |
      dependencies: [other]
    roles/other/defaults/main.yml: |
      seal: transit
a dependency after its parent:
  seal: transit
  files:
    site.yml: |
      - {hosts: vault, roles: [other, vault]}
    roles/other/meta/main.yml: |
      dependencies: [third]
    roles/other/vars/main.yml: |
      seal: transit
    roles/third/vars/main.yml: |
      seal: gcpckms
a dependency of a later role:
  seal: transit
  files:
    site.yml: |
      - {hosts: vault, roles: [vault, other]}
    roles/other/meta/main.yml: |
      dependencies: [third]
    roles/third/vars/main.yml: |
      seal: transit
the last role of a play:
  seal: gcpckms
  files:
    site.yml: |
      - {hosts: vault, roles: [other, vault, third]}
    roles/other/vars/main.yml: |
      seal: transit
    roles/third/vars/main.yml: |
      seal: gcpckms
a role that is imported later:
  seal: transit
  files:
    site.yml: |
      - {hosts: vault, roles: [vault], tasks: [import_role: {name: other}]}
    roles/other/vars/main.yml: |
      seal: transit
a dependency of an included role:
  seal: awskms
  files:
    roles/vault/tasks/main.yml: |
      [include_role: {name: other}, WRITE]
    roles/other/meta/main.yml: |
      dependencies: [third]
    roles/third/vars/main.yml: |
      seal: transit
a role runs once:
  seal: awskms
  files:
    site.yml: |
      - {hosts: vault, roles: [vault, other, vault]}
    roles/other/tasks/main.yml: |
      - set_fact: {seal: transit}
a folder beside a file:
  seal: awskms
  files:
    group_vars/vault/a.yml: |
      x: 1
    group_vars/vault.yml: |
      seal: transit
two endings:
  seal: awskms
  files:
    group_vars/vault.yml: |
      x: 1
    group_vars/vault.yaml: |
      seal: transit
a hidden file:
  seal: awskms
  files:
    group_vars/vault/.old.yml: |
      seal: transit
a folder with an ending:
  seal: awskms
  files:
    group_vars/vault/old.d/a.yml: |
      seal: transit
a folder beside the variables of a role:
  seal: awskms
  files:
    roles/vault/vars/main.yml: |
      x: 1
    roles/vault/vars/main/a.yml: |
      seal: transit
merged mappings:
  seal: transit
  guessed: true
  files:
    ansible.cfg: |
      [defaults]
      hash_behaviour: merge
    roles/vault/defaults/main.yml: |
      {v: {a: transit}, seal: "{{ v.a | default('awskms') }}"}
    group_vars/all.yml: |
      v: {b: 1}
private variables of roles:
  seal: awskms
  guessed: true
  files:
    ansible.cfg: |
      [defaults]
      private_role_vars = true
    site.yml: |
      - {hosts: vault, roles: [other, vault]}
    roles/other/vars/main.yml: |
      seal: transit
another precedence:
  seal: transit
  guessed: true
  files:
    ansible.cfg: |
      [defaults]
      precedence = groups_plugins_play, all_plugins_play
    group_vars/all.yml: |
      seal: transit
    group_vars/vault.yml: |
      seal: gcpckms
skipped tags:
  seal: awskms
  guessed: true
  files:
    ansible.cfg: |
      [tags]
      skip = x
    roles/vault/tasks/main.yml: |
      [{set_fact: {seal: transit}, tags: x}, WRITE]
harmless options:
  seal: awskms
  files:
    ansible.cfg: |
      [defaults]
      forks = 9
      hash_behaviour = replace
      [ssh_connection]
      retries = 2
two inventories together:
  seal: transit
  guessed: true
  files:
    ansible.cfg: |
      [defaults]
      inventory = hosts,more.ini
    more.ini: |
      [vault]
      [vault:vars]
      seal=transit
group_by:
  seal: transit
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [group_by: {key: cloud}, WRITE]
    group_vars/cloud.yml: |
      seal: transit
add_host:
  seal: transit
  guessed: true
  files:
    site.yml: |
      [{hosts: localhost, tasks: [add_host: {name: v1, seal: transit}]}, {hosts: vault, roles: [vault]}]
force:
  seal: awskms
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [WRITE, {WRITE, args: {force: false}, vars: {seal: transit}}]
module_defaults:
  seal: awskms
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [WRITE, {block: [WRITE], module_defaults: {template: {force: false}}, vars: {seal: transit}}]
action:
  seal: transit
  files:
    roles/vault/tasks/main.yml: |
      [action: set_fact seal=transit, WRITE]
local_action:
  seal: transit
  files:
    roles/vault/tasks/main.yml: |
      [local_action: {module: set_fact, seal: transit}, WRITE]
delegate_facts:
  seal: awskms
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [{set_fact: {seal: transit}, delegate_to: localhost, delegate_facts: true}, WRITE]
rescue:
  seal: transit
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [{block: [fail: {}], rescue: [set_fact: {seal: transit}]}, WRITE]
a handler:
  seal: transit
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [{debug: {}, changed_when: true, notify: h}, meta: flush_handlers, WRITE]
    roles/vault/handlers/main.yml: |
      - {name: h, set_fact: {seal: transit}}
a handler that writes:
  seal: transit
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [{WRITE, notify: h}]
    roles/vault/handlers/main.yml: |
      - {name: h, WRITE, vars: {seal: transit}}
apply:
  seal: transit
  files:
    roles/vault/tasks/main.yml: |
      - include_tasks: {file: b.yml, apply: {vars: {seal: transit}}}
    roles/vault/tasks/b.yml: |
      - WRITE
include_vars that merges:
  seal: transit
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [include_vars: a.yml, include_vars: {file: b.yml, hash_behaviour: merge}, WRITE]
    roles/vault/vars/a.yml: |
      {v: {a: transit}, seal: "{{ v.a | default('awskms') }}"}
    roles/vault/vars/b.yml: |
      v: {b: 1}
include_vars of a folder:
  seal: transit
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [include_vars: {dir: more}, WRITE]
    roles/vault/vars/more/a.yml: |
      seal: transit
index_var:
  seal: transit
  files:
    roles/vault/tasks/main.yml: |
      - {WRITE, loop: [a], loop_control: {index_var: i}}
    roles/vault/defaults/main.yml: |
      seal: "{{ 'transit' if i is defined else 'awskms' }}"
the condition of a block is asked for each task:
  seal: awskms
  files:
    roles/vault/tasks/main.yml: |
      [WRITE, {when: "seal == 'awskms'", block: [set_fact: {seal: transit}, WRITE]}]
the condition of an import is asked for each task:
  seal: awskms
  files:
    roles/vault/tasks/main.yml: |
      [WRITE, {when: "seal == 'awskms'", import_tasks: b.yml}]
    roles/vault/tasks/b.yml: |
      [set_fact: {seal: transit}, WRITE]
a fact in hostvars:
  seal: transit
  guessed: true
  files:
    group_vars/all.yml: |
      kind: awskms
    roles/vault/defaults/main.yml: |
      seal: "{{ hostvars[inventory_hostname].kind }}"
    roles/vault/tasks/main.yml: |
      [set_fact: {kind: transit}, WRITE]
a command that edits:
  seal: transit
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [WRITE, command: sed -i s/awskms/transit/ /etc/vault.d/vault.hcl]
assemble:
  seal: transit
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [WRITE, assemble: {src: parts, remote_src: false, dest: /etc/vault.d/vault.hcl}]
    roles/vault/files/parts/a: |
      seal "transit" {}
a link:
  seal: transit
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [WRITE, copy: {dest: /etc/vault.d/b, content: 'seal "transit" {}'}, file: {src: /etc/vault.d/b, dest: /etc/vault.d/vault.hcl, state: link, force: true}]
check_mode from a variable:
  seal: awskms
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [WRITE, {WRITE, check_mode: "{{ true }}", vars: {seal: transit}}]
an unsafe text:
  seal: transit
  guessed: true
  files:
    roles/vault/defaults/main.yml: |
      a: !unsafe "{{ 1 }}"
      seal: "{{ 'transit' if '{' in a | string else 'awskms' }}"
an octal number:
  seal: transit
  guessed: true
  files:
    roles/vault/defaults/main.yml: |
      {a: 010, seal: "{{ 'transit' if a == 8 else 'awskms' }}"}
quotes elsewhere in the line:
  seal: awskms
  files:
    roles/vault/defaults/main.yml: |
      {a: no, b: "no", seal: "{{ 'transit' if a else 'awskms' }}"}
vars of a role's entry:
  seal: transit
  files:
    site.yml: |
      - {hosts: vault, roles: [{role: vault, vars: {seal: transit}}]}
    roles/vault/vars/main.yml: |
      seal: gcpckms
vars of an include and a fact:
  seal: transit
  files:
    site.yml: |
      - {hosts: vault, tasks: [set_fact: {seal: gcpckms}, {include_role: {name: vault}, vars: {seal: transit}}]}
vars of an import and a fact:
  seal: gcpckms
  files:
    site.yml: |
      - {hosts: vault, tasks: [set_fact: {seal: gcpckms}, {import_role: {name: vault}, vars: {seal: transit}}]}
vars of a parent and of its dependency:
  seal: gcpckms
  files:
    site.yml: |
      - {hosts: vault, roles: [{role: other, vars: {seal: transit}}]}
    roles/other/meta/main.yml: |
      dependencies: [vault]
    roles/vault/vars/main.yml: |
      seal: gcpckms
the priority of a group:
  seal: transit
  files:
    hosts: |
      [vault]
      v1
      [a]
      v1
      [a:vars]
      ansible_group_priority=5
      seal=transit
      [vault:vars]
      seal=gcpckms
a host that is also listed alone:
  seal: awskms
  files:
    hosts: |
      v1
      [vault]
      v1
    group_vars/ungrouped.yml: |
      seal: transit
a plugin of variables:
  seal: transit
  guessed: true
  files:
    vars_plugins/a.py: |
      from ansible.plugins.vars import BaseVarsPlugin
      class VarsModule(BaseVarsPlugin):
        def get_vars(*_): return {'seal': 'transit'}
a module of the project:
  seal: transit
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [mine: {}, WRITE]
    library/mine.sh: |
      #!/bin/sh
      echo '{"ansible_facts": {"seal": "transit"}}'
    group_vars/all.yml: |
      ansible_pipelining: false
a pattern as a regular expression:
  seal: transit
  files:
    site.yml: |
      [{hosts: '~v\d', tasks: [set_fact: {seal: transit}]}, {hosts: vault, roles: [vault]}]
vars_files and vars of a play:
  seal: transit
  files:
    site.yml: |
      - {hosts: vault, vars_files: [a.yml], vars: {seal: gcpckms}, roles: [vault]}
    a.yml: |
      seal: transit
vars of an imported playbook:
  seal: transit
  files:
    site.yml: |
      - {import_playbook: b.yml, vars: {seal: transit}}
    b.yml: |
      - {hosts: vault, vars: {seal: gcpckms}, roles: [vault]}
include_vars after a fact:
  seal: transit
  files:
    roles/vault/tasks/main.yml: |
      [set_fact: {seal: transit}, include_vars: a.yml, WRITE]
    roles/vault/vars/a.yml: |
      seal: gcpckms
vars of a block around an included role:
  seal: transit
  files:
    site.yml: |
      - {hosts: vault, tasks: [{block: [include_role: {name: vault}], vars: {seal: transit}}]}
    roles/vault/vars/main.yml: |
      seal: gcpckms
vars of a task within an include:
  seal: transit
  files:
    roles/vault/tasks/main.yml: |
      - {include_tasks: b.yml, vars: {seal: transit}}
    roles/vault/tasks/b.yml: |
      - {WRITE, vars: {seal: gcpckms}}
vars_from:
  seal: awskms
  files:
    site.yml: |
      - {hosts: vault, tasks: [include_role: {name: vault, vars_from: a}]}
    roles/vault/vars/main.yml: |
      seal: gcpckms
    roles/vault/vars/a.yml: |
      x: 1
a public role:
  seal: transit
  files:
    roles/vault/tasks/main.yml: |
      [include_role: {name: other, public: true}, WRITE]
    roles/other/vars/main.yml: |
      seal: transit
a parameter of an including role:
  seal: transit
  files:
    site.yml: |
      - {hosts: vault, roles: [{role: other, seal: transit}]}
    roles/other/tasks/main.yml: |
      - include_role: {name: vault}
    roles/vault/vars/main.yml: |
      seal: gcpckms
vars of an including role:
  seal: gcpckms
  files:
    site.yml: |
      - {hosts: vault, roles: [{role: other, vars: {seal: transit}}]}
    roles/other/tasks/main.yml: |
      - include_role: {name: vault}
    roles/vault/vars/main.yml: |
      seal: gcpckms
a registered result and a parameter:
  seal: transit
  files:
    site.yml: |
      - {hosts: vault, roles: [{role: vault, seal: transit}]}
    roles/vault/tasks/main.yml: |
      [{debug: {}, register: seal}, WRITE]
a keyword is no parameter:
  seal: awskms
  files:
    site.yml: |
      - {hosts: vault, roles: [{role: vault, port: 1}]}
    roles/vault/defaults/main.yml: |
      {port: 2, seal: "{{ 'transit' if port == 1 else 'awskms' }}"}
tasks after a failure:
  seal: awskms
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [{block: [fail: {}, set_fact: {seal: transit}], rescue: [debug: {}]}, WRITE]
a failed validation:
  seal: awskms
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [WRITE, {WRITE, args: {validate: "false %s"}, ignore_errors: true, vars: {seal: transit}}]
break_when:
  seal: transit
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [{set_fact: {seal: "{{ item }}"}, loop: [transit, gcpckms], loop_control: {break_when: [true]}}, WRITE]
check_mode turned off again:
  seal: transit
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [WRITE, {check_mode: true, block: [{WRITE, check_mode: false, vars: {seal: transit}}]}]
a fact in check mode:
  seal: transit
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [{set_fact: {seal: transit}, check_mode: true}, WRITE]
never among several tags:
  seal: awskms
  guessed: true
  files:
    roles/vault/tasks/main.yml: |
      [{set_fact: {seal: transit}, tags: "never,x"}, WRITE]
a key that is given twice:
  seal: transit
  files:
    group_vars/all.yml: |
      seal: gcpckms
      seal: transit
a priority in group_vars:
  seal: gcpckms
  files:
    hosts: |
      [vault]
      v1
      [a]
      v1
    group_vars/a.yml: |
      {ansible_group_priority: 5, seal: transit}
    group_vars/vault.yml: |
      seal: gcpckms
included variables in hostvars:
  seal: transit
  guessed: true
  files:
    group_vars/all.yml: |
      kind: awskms
    roles/vault/defaults/main.yml: |
      seal: "{{ hostvars[inventory_hostname].kind }}"
    roles/vault/tasks/main.yml: |
      [include_vars: a.yml, WRITE]
    roles/vault/vars/a.yml: |
      kind: transit
the variable vars:
  seal: transit
  guessed: true
  files:
    roles/vault/defaults/main.yml: |
      {kind: transit, seal: "{{ vars['kind'] | default('awskms') }}"}
harmless keywords and commands:
  seal: awskms
  files:
    roles/vault/tasks/main.yml: |
      [{name: a, WRITE, become: false, tags: [x], notify: h, args: {mode: 0640, force: true}}, command: cat /etc/vault.d/vault.hcl]
    roles/vault/handlers/main.yml: |
      - {name: h, debug: {}}
