name: node-replaced
summary: >-
  A follower and its disk are lost for good under load. The lost node is removed from raft, and an empty node joins,
  becomes a voter and gets all data. No acknowledged write is lost.
blueprint: alphapulse
load:
  # No client uses the lost node, so failed requests are caused by the cluster.
  - { workload: kv2.read, route: healthy, rate: 20/s, arrivals: poisson }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  # Longer than the 10 s after which the leader counts a silent follower as unhealthy.
  - { at: 0s, lose: follower, heal_after: 12s }
recovery: { within: 60s, hold: 5s }
abort_when: { outage: 60s }
expect: [no-lost-writes, single-leader, node-agreement, failover.rpo, recovery.redundancy]
tags: [recovery]
