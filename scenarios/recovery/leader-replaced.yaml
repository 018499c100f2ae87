name: leader-replaced
summary: >-
  The leader and its disk are lost for good, and another node takes over. An empty node then replaces the lost one,
  joins and becomes a voter. No acknowledged write is lost.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: healthy, rate: 20/s, arrivals: poisson }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  # At the server's default timing another node takes over after about 11.6 s. Only then can the lost node be removed.
  - { at: 0s, lose: leader, heal_after: 30s }
recovery: { within: 60s, hold: 5s }
abort_when: { outage: 90s }
expect: [no-lost-writes, single-leader, node-agreement, failover.mttr, failover.rpo, recovery.redundancy]
tags: [recovery]
