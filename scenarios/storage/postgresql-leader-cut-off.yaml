name: postgresql-leader-cut-off
summary: >-
  The leader gets no more responses from PostgreSQL, but clients and nodes still reach it. Another node takes over, and no
  acknowledged write is lost.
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
  - { at: 0s, isolate: leader, between: storage, heal_after: 30s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.mttr, recovery.redundancy, no-lost-writes, single-leader]
tags: [storage]
