# This run fails: with `synchronous_commit = off`, PostgreSQL loses its last commits when it is killed.
name: asynchronous-commit
summary: PostgreSQL acknowledges commits before it has written them, and is killed. No acknowledged write may be lost.
blueprint: workflow
storage: postgresql
postgresql: { synchronous_commit: off }
load:
  - { workload: kv2.write, route: leader, rate: 40/s }
warm_up: 1s
steady: 3s
timeline:
  # PostgreSQL writes every 200 ms, so a single kill can come at a lucky moment.
  - { at: 0s, kill: storage, heal_after: 1s, times: 3, every: 6s, jitter: 1s }
recovery: { within: 60s, hold: 2s }
expect: [no-lost-writes]
