name: keyring-rotated
summary: >-
  The encryption key is rotated three times under load, then the leader is killed. Everything written with any of the
  keys can still be read.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 50/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  - { at: 0s, rotate-keyring: leader, times: 3, every: 5s }
  - { at: 20s, kill: leader, heal_after: 30s }
recovery: { within: 60s }
expect: [failover.mttr, no-lost-writes, single-leader, linearizable]
tags: [keys]
