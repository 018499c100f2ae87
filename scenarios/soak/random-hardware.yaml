name: random-hardware
summary: >-
  Nodes lose power, get a wrong clock, a failing disk or a flipped bit, in random order. No acknowledged write is lost, and all
  nodes store the same data in the end.
blueprint: alphapulse
server: { performance_multiplier: 1 }
load:
  - { workload: kv2.read, route: leader, rate: 8/s, arrivals: poisson }
  - { workload: kv2.write, route: leader, rate: 15/s, arrivals: poisson }
steady: 10s
random:
  for: 60s
  every: 6s to 12s
  lasts: 2s to 8s
  faults: { power-loss: 2, clock: 1, fail-disk: 1, corrupt: 1 }
recovery: { within: 60s }
abort_when: { outage: 60s }
expect: [linearizable, no-lost-writes, single-leader, replicas-equal, recovery.redundancy]
tags: [soak]
