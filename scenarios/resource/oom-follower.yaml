name: oom-follower
summary: >-
  A follower exceeds its memory limit, and the kernel kills it. The other nodes continue, no acknowledged write is
  lost, and the follower comes back.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  # Less than a follower of this size must keep in memory (about 40 MB; the kernel can reclaim the rest).
  - { at: 0s, limit-memory: follower, memory: 16MiB, heal_after: 20s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.rpo, no-lost-writes, single-leader, recovery.redundancy]
tags: [resource]
