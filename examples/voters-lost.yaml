name: voters-lost
summary: >-
  The region of the three voters is lost. The two non-voters of the other region do not take over, so writes stop until a
  person brings the voters back. No acknowledged write is lost.
blueprint: alphapulse
nodes: 5
non_voters: [n4, n5]
server: { performance_multiplier: 1 }
objectives:
  # The scenario shows an outage, so it fails without one. A failover takes less than half of this time.
  - { id: failover.rto, target: ">= 15 s", words: "non-voters never lead" }
load:
  # No reads: OpenBao's standbys go on serving them without a quorum.
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, kill: [n1, n2, n3], heal_after: 15s }
expect: [failover.rto, no-lost-writes, single-leader, recovery.redundancy]
