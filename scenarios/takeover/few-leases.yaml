name: few-leases
summary: >-
  The clients of `many-leases` with a TTL of 8 hours, which leaves 2 000 leases. The leader is killed, and the next one
  takes over at once.
blueprint: alphapulse
server: { performance_multiplier: 1 }
fill: { leases: 2000, ttl: 8h }
objectives:
  - { id: failover.takeover, target: "< 2 s" }
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 5s
timeline:
  - { at: 0s, kill: leader, heal_after: 30s }
recovery: { within: 120s }
expect: [failover.takeover, no-lost-writes, single-leader]
tags: [fill]
