name: postgresql-outages
summary: >-
  PostgreSQL is slow, then killed, then paused, then cut off from all nodes. The cluster recovers by itself each time, and no
  acknowledged write is lost.
blueprint: workflow
storage: postgresql
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, degrade: storage, delay: 20ms, heal_after: 5s }
  # Each outage lasts longer than the leader's lock of 15 s.
  - { at: 8s, kill: storage, heal_after: 20s, when: whole }
  - { at: 35s, pause: storage, heal_after: 20s, when: whole }
  - { at: 62s, isolate: storage, heal_after: 20s, when: whole }
recovery: { within: 60s }
abort_when: { outage: 120s }
# Not `single-leader`: while the storage is down, standbys cannot tell their role.
expect: [recovery.redundancy, no-lost-writes]
tags: [storage]
