name: process-killed
summary: >-
  The leader's process is killed, as by the kernel when memory runs out. Kubernetes restarts its container.
blueprint: alphapulse
objectives:
  # A dead pod that a service still sends clients to shows here.
  - { id: write.service:active.recovery.errors, target: "< 5 %", source: the service works again }
load:
  # What the servers do, by clients that find the right one themselves.
  - { workload: kv2.read, route: any, rate: 60/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
  # What the clients of the services see.
  - { workload: kv2.read, route: service:all, rate: 60/s }
  - { workload: kv2.write, route: service:active, rate: 20/s }
steady: 10s
timeline:
  # At the server's default timing another node takes over after about 10 s. A service's clients can stay with the
  # sealed pod until the heal, so the fault lasts longer than the promised 60 s.
  - { at: 0s, kill: leader, heal_after: 70s }
recovery: { within: 60s, hold: 10s }
abort_when: { outage: 90s }
expect: [write.service:active.recovery.errors, failover.mttr, failover.rpo, no-lost-writes, single-leader]
tags: [kubernetes]
