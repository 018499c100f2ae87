name: slow-link
summary: >-
  All traffic between the leader and the other nodes is delayed by 50 ms. The leader stays the same, and no
  acknowledged write is lost.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  # Each write waits for a majority, so its latency grows by twice the delay.
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 10s
timeline:
  - { at: 0s, degrade: leader, delay: 50ms, heal_after: 20s }
recovery: { within: 60s }
objectives:
  - { id: elections, target: "= 0" }
abort_when: { outage: 60s }
expect: [elections, no-lost-writes, single-leader, recovery.redundancy]
