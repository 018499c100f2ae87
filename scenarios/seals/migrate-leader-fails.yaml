name: migrate-leader-fails
summary: >-
  The cluster migrates from one KMS to another. The leader crashes when only the standbys have the new seal, so one of them
  migrates unplanned. The migration is then completed.
blueprint: alphapulse
seal: transit
load:
  - { workload: kv2.read, route: healthy, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, migrate-seal: n2, to: transit }
  - { at: 0s, migrate-seal: n3, to: transit }
  - { at: 0s, kill: leader, heal_after: 20s }
  - { at: 0s, migrate-seal: each, to: transit }
recovery: { within: 60s }
expect: [no-lost-writes, single-leader, recovery.redundancy]
tags: [seals]
