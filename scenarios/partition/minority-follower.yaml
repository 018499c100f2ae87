name: minority-follower
summary: >-
  A follower is cut off from the other nodes. Writes continue, the follower acknowledges none, and it does not disturb
  the leader when it returns.
blueprint: alphapulse
load:
  # The follower's answers become more and more outdated.
  - { workload: kv2.read, route: any, rate: 50/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
  - { workload: kv2.write, route: any, rate: 15/s }
steady: 10s
timeline:
  # Longer than the 10 s after which the leader counts a silent follower as unhealthy.
  - { at: 0s, isolate: follower, heal_after: 20s }
recovery: { within: 60s }
objectives:
  - { id: elections, target: "= 0" }
abort_when: { outage: 30s }
expect: [elections, no-lost-writes, single-leader, minority-silent, recovery.redundancy]
