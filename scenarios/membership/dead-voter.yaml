name: dead-voter
summary: >-
  A node is replaced under a new id, and the old one stays a voter. When the leader dies too, no node can take over, and
  writes stop until it is back. No acknowledged write is lost.
blueprint: alphapulse
server: { performance_multiplier: 2 }
objectives:
  # The scenario shows an outage, so it fails without one. A failover takes less than half of this time.
  - { id: failover.rto, target: ">= 25 s", words: "two of four voters are no quorum" }
load:
  # No reads: OpenBao's standbys go on serving them without a quorum.
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, kill: n3 }
  - { at: 2s, join: n4 }
  - { at: 15s, kill: leader, heal_after: 25s, when: whole }
expect: [failover.rto, no-lost-writes, single-leader]
tags: [membership]
