name: postgresql-leader-kill
summary: >-
  The leader of a cluster on PostgreSQL is killed. Another node gets the lock, and no acknowledged write is lost.
blueprint: workflow
storage: postgresql
# The document promises no time for a failover.
objectives:
  - { id: failover.mttr, target: "<= 60 s", source: this scenario }
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  # The dead leader's lock expires 15 s after its last renewal.
  - { at: 0s, kill: leader, heal_after: 30s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.mttr, recovery.redundancy, no-lost-writes, single-leader, no-plaintext]
tags: [storage]
