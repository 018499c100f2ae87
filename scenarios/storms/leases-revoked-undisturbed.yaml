name: leases-revoked-undisturbed
summary: >-
  10 000 leases are created and revoked by their prefix on an undisturbed cluster, to measure what this costs by
  itself.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 10s
timeline:
  - { at: 0s, storm: leases, count: 10000 }
recovery: { within: 60s, hold: 10s }
expect: [storm-over, no-lost-writes]
tags: [storm]
