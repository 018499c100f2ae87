name: consul-leader-kill
summary: >-
  The leader of a cluster on Consul is killed. Another node gets the lock, and no acknowledged write is lost.
blueprint: consciousness
storage: consul
# The document promises no time for a failover.
objectives:
  - { id: failover.mttr, target: "<= 60 s", source: this scenario }
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  # Consul ends the dead leader's session after 15 to 30 s, and blocks its lock for another 15 s.
  - { at: 0s, kill: leader, heal_after: 50s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.mttr, recovery.redundancy, no-lost-writes, single-leader, no-plaintext]
tags: [storage]
