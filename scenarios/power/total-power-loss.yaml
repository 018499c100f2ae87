name: total-power-loss
summary: >-
  All nodes lose power at the same moment. No acknowledged write is lost, and the audit entries that are lost are counted.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 50/s }
  - { workload: kv2.write, route: leader, rate: 40/s }
steady: 10s
timeline:
  - { at: 0s, power-loss: all, heal_after: 5s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [no-lost-writes, failover.rpo, single-leader, recovery.redundancy, audit-complete]
tags: [power]
