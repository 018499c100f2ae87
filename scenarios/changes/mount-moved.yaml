name: mount-moved
summary: >-
  A secrets engine is moved under load. Every node then serves it at the new path and nowhere else, and no acknowledged
  write is lost.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, write: sys/mounts/old, data: { type: kv }, as: operator }
  # A new mount may need a moment before it takes writes.
  - { at: 0s, write: old/a, data: { ttl: 60 }, as: operator, within: 5s }
  - { at: 2s, run: ["{server}", secrets, move, old/, new/], as: operator, timeout: 20s }
expect:
  - no-lost-writes
  - { read: new/a, on: each, status: 200, as: operator, data.ttl: "> 0" }
  - { read: old/a, on: each, status: 404, as: operator }
tags: [changes]
