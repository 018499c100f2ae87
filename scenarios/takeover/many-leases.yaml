# This scenario is meant to fail. It shows what is left of hashicorp/vault#1788, and `few-leases` has the change that ends it.
# The first run fills the store, which takes minutes.
name: many-leases
summary: >-
  Clients log in every 14 s and keep the default TTL of 32 days, so 200 000 leases have piled up. The leader is killed,
  and the next one must load them all.
blueprint: alphapulse
server: { performance_multiplier: 1 }
fill: { leases: 200000, ttl: 768h }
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
