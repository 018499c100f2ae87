name: leader-pause
summary: >-
  The leader freezes without dying, and another node takes over. When the old leader wakes up, the two never both
  acknowledge writes, and no acknowledged write is lost.
blueprint: alphapulse
load:
  # Independent clients send requests at random times, so that hanging requests pile up as in production. The rate is
  # low, because a node blocks forever when 64 reads wait for a write (docs/findings.md).
  - { workload: kv2.read, route: any, rate: 18/s, arrivals: poisson }
  - { workload: kv2.write, route: leader, rate: 20/s, arrivals: poisson }
  # A check-and-set that is acknowledged on both sides of the pause shows that two leaders were active.
  - { workload: kv2.cas, route: leader, rate: 10/s }
steady: 10s
timeline:
  # At the default timing another node takes over after 7 to 13 s. The pause is long enough for the old leader to wake
  # up after that.
  - { at: 0s, pause: leader, heal_after: 30s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.mttr, failover.rpo, no-lost-writes, single-leader]
