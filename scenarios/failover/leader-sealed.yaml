name: leader-sealed
summary: >-
  The leader is sealed under load and answers no requests. Another node takes over, and no acknowledged write is lost.
blueprint: alphapulse
load:
  # Through every node, including the sealed one.
  - { workload: kv2.read, route: any, rate: 50/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  # The leader hands over before it is sealed, so another node leads within seconds.
  - { at: 0s, seal: leader, heal_after: 15s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.mttr, failover.rpo, no-lost-writes, single-leader, sealed-silent]
tags: [failover]
