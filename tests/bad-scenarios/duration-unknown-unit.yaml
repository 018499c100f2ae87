name: example
summary: The active node is killed under load; nothing acknowledged is lost.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 150/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  - { at: 0s, kill: leader, heal_after: 15 moments }
recovery: { within: 60s }
expect: [failover.mttr, no-lost-writes]
tags: [ci]
