name: flipped-bit
summary: >-
  One bit of a secret flips in a follower's vault.db. The node then leads, is asked for the secret, gives a backup and
  fills a new node. At last the damaged nodes are repaired.
blueprint: alphapulse
# The log is long enough for the restart, or a snapshot would replace the damage. By the heal it has dropped the secret, so a
# node that joins gets a snapshot, as in any cluster that has run for a while.
server: { performance_multiplier: 2, trailing_logs: 100 }
load:
  - { workload: kv2.read, route: healthy, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
warm_up: 1s
steady: 3s
timeline:
  - { at: 0s, corrupt: follower, heal_after: 25s }
recovery: { within: 60s, hold: 3s }
abort_when: { outage: 60s }
expect: [no-lost-writes, replicas-equal, damage-noticed, damage-not-served, damage-contained, damage-repaired]
tags: [damage]
