name: dead-voter-removed
summary: >-
  A node is replaced under a new id, and an operator removes the old one from Raft. When the leader dies too, another node
  takes over.
blueprint: alphapulse
server: { performance_multiplier: 2 }
load:
  - { workload: kv2.read, route: healthy, rate: 10/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, kill: n3 }
  - { at: 2s, join: n4 }
  - { at: 10s, remove-peer: n3, when: whole }
  - { at: 15s, kill: leader, heal_after: 25s, when: whole }
expect: [failover.mttr, recovery.redundancy, no-lost-writes, single-leader, audit-complete]
tags: [membership]
