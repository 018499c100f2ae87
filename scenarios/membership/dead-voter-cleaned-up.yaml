name: dead-voter-cleaned-up
summary: >-
  A node is replaced under a new id, and autopilot removes the old one after a minute. When the leader dies after that,
  another node takes over.
blueprint: alphapulse
server: { performance_multiplier: 2 }
# The server accepts no shorter threshold. Its default is 24h.
autopilot: { cleanup_dead_servers: true, dead_server_last_contact_threshold: 1m, min_quorum: 3 }
load:
  - { workload: kv2.read, route: healthy, rate: 10/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, kill: n3 }
  - { at: 2s, join: n4 }
  - { at: 75s, kill: leader, heal_after: 25s, when: whole }
expect: [failover.mttr, recovery.redundancy, no-lost-writes, single-leader, audit-complete]
tags: [membership]
