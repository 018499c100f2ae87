name: leader-kill
summary: The leader is killed under load. Another node takes over, and no acknowledged write is lost.
blueprint: alphapulse
load:
  # Fast enough to measure an outage to within 7 ms, and far below the capacity of two cores (read p99 4.9 ms at
  # 500/s).
  - { workload: kv2.read, route: any, rate: 150/s }
  # A failover interrupts writes through the leader. Every acknowledged write is read back at the end.
  - { workload: kv2.write, route: leader, rate: 20/s }
# Nodes that have just started wait longer for an election, so an earlier kill would measure a longer outage.
steady: 10s
timeline:
  # At the server's default timing another node takes over after about 11 s, and on Consul after about 40 s. The old
  # leader comes back only after that, so that the run measures the remaining nodes.
  - { at: 0s, kill: leader, heal_after: 50s, heal_on_failover: true }
# The load also runs during the seconds in which the old leader becomes a healthy voter again.
recovery: { within: 60s, hold: 2s }
# Longer than the promised 60 s, so that a broken promise is still measured.
abort_when: { outage: 90s }
expect: [failover.mttr, failover.rpo, no-lost-writes, single-leader]
tags: [ci]
