name: flipped-bit-in-log
summary: >-
  One bit of a secret flips in a follower's raft.db. The node then leads, and a new node is filled from its log. At last
  the damaged nodes are repaired.
blueprint: alphapulse
server: { performance_multiplier: 2 }
load:
  - { workload: kv2.read, route: healthy, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
warm_up: 1s
steady: 3s
timeline:
  - { at: 0s, corrupt: follower, file: raft.db }
recovery: { within: 60s, hold: 3s }
abort_when: { outage: 60s }
expect: [no-lost-writes, replicas-equal, damage-noticed, damage-not-served, damage-contained, damage-repaired]
tags: [damage]
