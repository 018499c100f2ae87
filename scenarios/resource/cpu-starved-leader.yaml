name: cpu-starved-leader
summary: >-
  The leader gets only a twentieth of a CPU core. Whether or not another node takes over, no acknowledged write is
  lost, and there are never two leaders.
blueprint: alphapulse
load:
  # The rate is low, because a node blocks forever when 64 reads wait for a write (docs/findings.md).
  - { workload: kv2.read, route: any, rate: 6/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  - { at: 0s, limit-cpu: leader, cpus: 0.05, heal_after: 20s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.rpo, no-lost-writes, single-leader, recovery.redundancy]
tags: [resource]
