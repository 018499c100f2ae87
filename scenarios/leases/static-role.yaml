name: static-role
summary: >-
  The password of a static database role works and is rotated, also after a failover and after the database was away.
blueprint: workflow
load:
  - { workload: database.static-creds, route: leader, rate: 4/s }
  - { workload: kv2.read, route: healthy, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
steady: 10s
timeline:
  - { at: 0s, kill: leader, heal_after: 15s }
  - { at: 0s, kill: database, heal_after: 15s, when: whole }
recovery: { within: 60s, hold: 35s }
expect: [static-password, recovery.redundancy]
tags: [leases]
