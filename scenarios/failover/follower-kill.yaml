name: follower-kill
summary: >-
  A follower is killed under load. No acknowledged write is lost, the leader stays the same, and the cluster is
  healthy again in time.
blueprint: alphapulse
load:
  # Through every node, including the dead one: a load balancer without health checks sees a third of the requests
  # fail.
  - { workload: kv2.read, route: any, rate: 50/s, arrivals: poisson }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  # Longer than the 10 s after which the leader counts a silent follower as unhealthy.
  - { at: 0s, kill: follower, heal_after: 12s }
recovery: { within: 60s }
objectives:
  - { id: elections, target: "= 0" }
abort_when: { outage: 30s }
# There is no failover, so failover.mttr shows nothing here. failover.rto and availability are shown but do not decide
# the verdict: requests to the dead node fail, whatever the cluster does.
expect: [elections, no-lost-writes, single-leader, recovery.redundancy]
