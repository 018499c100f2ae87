name: pod-deleted
summary: >-
  The leader's pod is deleted, as in every planned restart. Another server takes over, and the clients of the
  services notice it for a moment at most.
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
  # The new pod is there within seconds. A person needs longer to unseal it.
  - { at: 0s, stop: leader, heal_after: 30s }
recovery: { within: 60s, hold: 10s }
abort_when: { outage: 90s }
expect: [write.service:active.recovery.errors, failover.mttr, failover.rpo, no-lost-writes, single-leader]
tags: [kubernetes]
