# Made to be stretched: vaultquake run long-haul --for 8h
name: long-haul
summary: >-
  A cluster serves reads and writes while a node fails now and then. Nothing is lost, every request is audited, and no
  secret is written in plaintext.
blueprint: alphapulse
server: { performance_multiplier: 1 }
load:
  - { workload: kv2.read, route: leader, rate: 40/s, arrivals: poisson }
  - { workload: kv2.read, route: any, rate: 45/s, arrivals: poisson }
  - { workload: kv2.write, route: leader, rate: 10/s, arrivals: poisson }
  - { workload: kv2.cas, route: leader, rate: 4/s, arrivals: poisson }
  - { workload: approle.login, route: leader, rate: 1/s, arrivals: poisson }
# Enough secrets that 64 reads never wait for the lock of one (docs/findings.md), and few enough that the store stops
# growing after some minutes.
keys: 200
steady: 10s
random:
  for: 60s
  every: 20s to 40s
  lasts: 2s to 8s
  faults: { kill: 3, pause: 2, stop: 1, restart: 1, step-down: 2, seal: 1 }
  targets: { leader: 1, follower: 1 }
recovery: { within: 2m }
abort_when: { outage: 10m }
expect: [linearizable, cas-exclusive, no-lost-writes, single-leader, audit-complete, no-plaintext, recovery.redundancy]
tags: [soak]
