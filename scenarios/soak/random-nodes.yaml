name: random-nodes
summary: >-
  Nodes are killed, stopped, paused, restarted and sealed in random order. No acknowledged write is lost, and all
  answers from leaders are consistent with a single order of requests.
blueprint: alphapulse
# Raft's fastest timing, so that many failovers fit into a minute.
server: { performance_multiplier: 1 }
load:
  # Clients are independent, so that requests to one secret overlap by chance, as in production. The rate of reads is
  # low, because a node blocks forever when 64 reads of one secret wait for its lock (docs/findings.md).
  - { workload: kv2.read, route: leader, rate: 8/s, arrivals: poisson }
  - { workload: kv2.write, route: leader, rate: 10/s, arrivals: poisson }
  - { workload: kv2.cas, route: leader, rate: 10/s, arrivals: poisson }
  # Followers answer reads themselves. `session` measures how far they are behind, and allows 5 s.
  - { workload: kv2.read, route: any, rate: 6/s, arrivals: poisson }
  - { workload: kv2.write, route: any, rate: 5/s, arrivals: poisson }
# Few enough secrets that writes of the same secret overlap.
keys: 8
steady: 5s
random:
  for: 60s
  every: 6s to 12s
  lasts: 2s to 8s
  faults: { kill: 3, pause: 2, stop: 1, restart: 1, step-down: 2, seal: 1 }
  # The leader matters most, so it is hit more often.
  targets: { leader: 2, follower: 1 }
recovery: { within: 60s }
abort_when: { outage: 60s }
expect: [linearizable, cas-exclusive, no-lost-writes, single-leader, recovery.redundancy]
tags: [soak]
