name: audit-full
summary: >-
  The disk with the leader's audit file is full. The leader refuses requests that it cannot audit, loses no
  acknowledged write, and continues by itself once there is space again.
blueprint: alphapulse
load:
  # Through every node: the nodes with space for audit entries still answer reads.
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  # The node stays the leader, so no other node takes over, and writes fail for as long as the disk is full.
  - { at: 0s, fill-audit: leader, heal_after: 10s }
recovery: { within: 30s }
abort_when: { outage: 90s }
expect: [audit-or-nothing, no-lost-writes, single-leader]
tags: [disk]
