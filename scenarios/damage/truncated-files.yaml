name: truncated-files
summary: >-
  A follower's vault.db is cut short, and after its repair the leader's raft.db. Neither node may serve wrong data.
blueprint: alphapulse
server: { performance_multiplier: 2 }
load:
  - { workload: kv2.read, route: healthy, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
warm_up: 1s
steady: 3s
timeline:
  - { at: 0s, corrupt: follower, damage: truncate, heal_after: 2s }
  - { at: 3s, corrupt: leader, file: raft.db, damage: truncate, heal_after: 2s, when: whole }
recovery: { within: 60s, hold: 3s }
abort_when: { outage: 60s }
expect: [no-lost-writes, replicas-equal, damage-noticed, damage-not-served, damage-contained, damage-repaired]
tags: [damage]
