name: kv1-leader-kill
summary: >-
  The leader is killed while clients use a KV engine of version 1. No acknowledged write is lost, and all answers from
  leaders are consistent with a single order of requests.
blueprint: kv1
load:
  - { workload: kv1.read, route: leader, rate: 100/s }
  # Followers answer reads themselves. `session` measures how far they are behind, and allows 5 s.
  - { workload: kv1.read, route: standby, rate: 50/s }
  # Each secret is written about once, so that no value is replaced before it is read back.
  - { workload: kv1.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  - { at: 0s, kill: leader, heal_after: 15s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.rpo, no-lost-writes, linearizable, single-leader]
tags: [consistency]
