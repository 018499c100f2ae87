name: denied-under-leader-kill
summary: >-
  The leader is killed while every tenant requests the secrets of all others through every node. Tenants never get
  another tenant's secrets, and are never denied their own.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 50/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
  # 13 kinds of request to every tenant's secrets, from every tenant, without a token and with an invalid one. These
  # are 1040 requests to each node, which take 24 s at this rate.
  - { workload: isolation.probe, route: any, rate: 130/s }
steady: 20s
timeline:
  # A verdict needs half of the requests, so the new leader has to serve for 12 s before the heal.
  - { at: 0s, kill: leader, heal_after: 35s }
recovery: { within: 60s, hold: 20s }
abort_when: { outage: 90s }
expect: [isolation, no-lost-writes, single-leader]
tags: [isolation]
