name: random-majority
summary: >-
  Random nodes are killed, sometimes a majority or all at once. Without a quorum no write is acknowledged, and all
  acknowledged writes are there after the recovery.
blueprint: alphapulse
server: { performance_multiplier: 1 }
load:
  - { workload: kv2.read, route: leader, rate: 8/s, arrivals: poisson }
  - { workload: kv2.write, route: leader, rate: 10/s, arrivals: poisson }
  # Often enough that some compete for a version in each run.
  - { workload: kv2.cas, route: leader, rate: 20/s, arrivals: poisson }
  - { workload: kv2.write, route: any, rate: 10/s, arrivals: poisson }
keys: 20
steady: 5s
random:
  for: 60s
  every: 8s to 16s
  lasts: 3s to 8s
  faults: { kill: 3, pause: 2, stop: 1 }
  targets: { leader: 1, follower: 1, majority: 2, all: 1 }
  # The next fault starts as soon as there is a leader, even if some nodes are still down.
  quorum: may-break
recovery: { within: 90s }
abort_when: { outage: 60s }
expect: [linearizable, cas-exclusive, no-lost-writes, single-leader, recovery.redundancy]
tags: [soak]
