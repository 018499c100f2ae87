name: rolling-restart
summary: Every node is restarted in turn, the leader last, as in an upgrade. No acknowledged write is lost.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: healthy, rate: 50/s, arrivals: poisson }
  - { workload: kv2.write, route: leader, rate: 20/s }
  - { workload: kv2.cas, route: leader, rate: 5/s }
  - { workload: approle.login, route: healthy, rate: 2/s, arrivals: poisson }
steady: 5s
timeline:
  # "Upgrade follower, upgrade follower, upgrade leader" (Q4 of the document). The next node is restarted when every
  # voter is healthy again.
  - { at: 0s, restart: each, heal_after: 1s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.mttr, failover.rpo, no-lost-writes, single-leader, recovery.redundancy]
