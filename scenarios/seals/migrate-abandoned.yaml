name: migrate-abandoned
summary: >-
  A migration to a transit seal is given up after one standby, which crashes on the way. It gets its old seal back, and the
  cluster still opens with its key shares.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: healthy, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, migrate-seal: n2, to: transit }
  - { at: 0s, kill: n2, heal_after: 3s }
  - { at: 0s, migrate-seal: n2, to: original }
  - { at: 0s, restart: each }
recovery: { within: 60s }
expect: [no-lost-writes, single-leader, recovery.redundancy]
tags: [seals]
