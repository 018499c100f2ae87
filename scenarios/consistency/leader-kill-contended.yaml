name: leader-kill-contended
summary: >-
  The leader is killed while clients compete for a few secrets. All answers from leaders are consistent with a single
  order of requests.
blueprint: alphapulse
load:
  # Clients are independent, so that requests to one secret overlap by chance, as in production.
  - { workload: kv2.read, route: leader, rate: 100/s, arrivals: poisson }
  - { workload: kv2.write, route: leader, rate: 30/s, arrivals: poisson }
  - { workload: kv2.cas, route: leader, rate: 40/s, arrivals: poisson }
  # Followers answer reads themselves. `session` measures how far they are behind, and allows 5 s.
  - { workload: kv2.read, route: standby, rate: 50/s, arrivals: poisson }
# Few enough secrets that writes of the same secret overlap.
keys: 4
steady: 10s
timeline:
  - { at: 0s, kill: leader, heal_after: 15s }
recovery: { within: 60s, hold: 10s }
abort_when: { outage: 90s }
expect: [linearizable, cas-exclusive, single-leader]
tags: [consistency]
