name: zone-lost
summary: >-
  A zone fails, and with it the leader and one more of five nodes. Another zone takes over, no acknowledged write is
  lost, and the cluster is healthy again once the zone is back.
blueprint: alphapulse
nodes: 5
load:
  - { workload: kv2.read, route: any, rate: 50/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  # As many nodes as the quorum can spare: two of five.
  - { at: 0s, kill: minority, heal_after: 30s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.mttr, failover.rpo, no-lost-writes, single-leader, recovery.redundancy]
