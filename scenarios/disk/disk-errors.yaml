name: disk-errors
summary: >-
  The data disk of a follower returns I/O errors, and later that of the leader. Writes work again in time, and none is lost.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 30/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 5s
timeline:
  - { at: 0s, fail-disk: follower, heal_after: 15s }
  # The follower has just restarted, and then waits longer for an election (docs/outages.md).
  - { at: 20s, fail-disk: leader, heal_after: 45s, when: whole }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.mttr, no-lost-writes, linearizable, single-leader, recovery.redundancy, damage-noticed, replicas-equal]
tags: [disk]
