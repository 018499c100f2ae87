name: flipped-bit-kept
summary: >-
  One bit of a secret flips in a follower's vault.db, and nobody repairs it. The comparison of the replicas finds it.
blueprint: alphapulse
server: { performance_multiplier: 2 }
load:
  - { workload: kv2.read, route: healthy, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
warm_up: 1s
steady: 3s
timeline:
  - { at: 0s, corrupt: follower, repair: never }
recovery: { within: 60s, hold: 3s }
abort_when: { outage: 60s }
expect: [no-lost-writes, replicas-equal, damage-noticed]
tags: [damage]
