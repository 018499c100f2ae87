name: power-loss-in-turn
summary: >-
  The leader loses power, and later a majority. No acknowledged write is lost, and every database user is removed when its lease
  ends.
blueprint: workflow
server: { performance_multiplier: 1 }
load:
  - { workload: database.creds, route: leader, rate: 4/s }
  - { workload: database.renew, route: leader, rate: 1/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
lease_ttl: 5s
steady: 8s
timeline:
  # Between two requests for credentials. During one, a leader leaves its database user behind (docs/findings.md).
  - { at: 150ms, power-loss: leader, heal_after: 6s }
  - { at: 15150ms, power-loss: majority, heal_after: 3s, when: whole }
# A revocation that conflicts in PostgreSQL is repeated up to 30 s later.
recovery: { within: 60s, hold: 30s }
abort_when: { outage: 90s }
expect: [lease-expiry, no-lost-writes, single-leader, recovery.redundancy, audit-complete]
tags: [power]
