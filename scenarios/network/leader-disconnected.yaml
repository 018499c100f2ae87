name: leader-disconnected
summary: The leader loses its whole network. Another node takes over, and no acknowledged write is lost.
blueprint: alphapulse
load:
  # The rate is low, because a node blocks forever when 64 reads wait for a write (docs/findings.md).
  - { workload: kv2.read, route: any, rate: 18/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  - { at: 0s, disconnect: leader, heal_after: 35s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.mttr, failover.rpo, no-lost-writes, single-leader]
tags: [network]
