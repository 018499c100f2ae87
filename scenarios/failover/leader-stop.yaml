name: leader-stop
summary: >-
  The leader is stopped with SIGTERM. Another node takes over within the promised time, and no acknowledged write is
  lost.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 50/s }
  # An orderly hand-over takes 0.1 to 0.2 s. At 40/s it is measured in steps of 25 ms.
  - { workload: kv2.write, route: leader, rate: 40/s }
steady: 10s
timeline:
  - { at: 0s, stop: leader, heal_after: 10s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.mttr, failover.rpo, no-lost-writes, single-leader]
