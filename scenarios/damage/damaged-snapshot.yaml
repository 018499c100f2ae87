name: damaged-snapshot
summary: >-
  A backup with a flipped bit is restored by force, and then one that is cut short. Both are refused, and the cluster
  keeps its data.
blueprint: alphapulse
server: { performance_multiplier: 2 }
load:
  - { workload: kv2.read, route: healthy, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
warm_up: 1s
steady: 3s
timeline:
  - { at: 0s, corrupt: leader, file: snapshot, heal_after: 2s }
  - { at: 3s, corrupt: leader, file: snapshot, damage: truncate, heal_after: 2s, when: whole }
recovery: { within: 60s, hold: 3s }
abort_when: { outage: 60s }
expect: [no-lost-writes, replicas-equal, damage-noticed, damage-not-served]
tags: [damage]
