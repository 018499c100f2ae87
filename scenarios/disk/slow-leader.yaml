name: slow-leader
summary: >-
  The leader's disk can do only twenty writes a second. Requests become slow, and no acknowledged write is lost.
blueprint: alphapulse
load:
  # The rate is low, because a node blocks forever when 64 reads wait for a write (docs/findings.md).
  - { workload: kv2.read, route: any, rate: 6/s }
  # Each write must be on disk before it is acknowledged, so this rate exceeds what the slow disk can do.
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  - { at: 0s, slow-disk: leader, writes: 20/s, heal_after: 20s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.rpo, no-lost-writes, single-leader]
tags: [disk]
