name: rolling
summary: >-
  Every node is upgraded in turn, the leader last, while tenants read, write and log in through every node. Whenever
  the cluster is healthy between two steps, both versions together serve all requests.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 60/s, arrivals: poisson }
  - { workload: kv2.write, route: any, rate: 20/s }
  - { workload: kv2.cas, route: leader, rate: 5/s }
  - { workload: approle.login, route: any, rate: 3/s }
  - { workload: isolation.probe, route: any, rate: 20/s }
steady: 10s
timeline:
  # "Upgrade follower, upgrade follower, upgrade leader" (Q4 of the document). Between two steps, both versions serve
  # requests.
  - { at: 0s, upgrade: each, rest: 10s }
recovery: { within: 60s, hold: 10s }
abort_when: { outage: 90s }
# "Zero downtime" is shown with the measured value but does not decide the verdict: even a hand-over takes some time.
expect:
  - served-through-every-node
  - no-lost-writes
  - single-leader
  - node-agreement
  - failover.mttr
  - recovery.redundancy
tags: [upgrade]
