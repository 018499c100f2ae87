name: collector-gone
summary: >-
  The audit collector refuses connections, while an audit file still works. Requests continue, and every acknowledged
  one is in the file.
blueprint: alphapulse
audit:
  - { kind: file, name: audit }
  - { kind: socket, name: collector }
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  - { at: 0s, kill: collector, heal_after: 20s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [audit-complete, audit.coverage, no-lost-writes, single-leader]
tags: [audit]
