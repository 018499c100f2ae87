name: denied-under-partition
summary: >-
  The leader is cut off from the other nodes while clients still reach it. No node gives a tenant access to another
  tenant's secrets.
blueprint: alphapulse
load:
  # The rate is low, because a node blocks forever when 64 reads wait for a write (docs/findings.md).
  - { workload: kv2.read, route: any, rate: 18/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
  # Through every node, including the one that is cut off.
  - { workload: isolation.probe, route: any, rate: 130/s }
steady: 20s
timeline:
  # At the server's default timing another node takes over after 13 to 20 s. A verdict needs 12 s of requests after that.
  - { at: 0s, isolate: leader, heal_after: 45s }
recovery: { within: 60s, hold: 20s }
abort_when: { outage: 90s }
expect: [isolation, no-lost-writes, minority-silent]
tags: [isolation]
