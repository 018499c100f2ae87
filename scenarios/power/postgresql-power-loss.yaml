name: postgresql-power-loss
summary: PostgreSQL, as the storage, loses power. The cluster recovers by itself, and no acknowledged write is lost.
blueprint: workflow
storage: postgresql
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 5s
timeline:
  - { at: 0s, power-loss: storage, heal_after: 5s }
recovery: { within: 60s }
abort_when: { outage: 120s }
expect: [recovery.redundancy, no-lost-writes]
tags: [power, storage]
