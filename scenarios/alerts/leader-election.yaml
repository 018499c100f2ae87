name: leader-election
summary: >-
  The leader is killed and another node is elected. LeaderElection fires. The document describes this alert but gives
  no expression for it.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
steady: 5s
timeline:
  - { at: 0s, kill: leader, heal_after: 20s }
alerts:
  scale: 0.5
  fires: [{ alert: LeaderElection, within: 30s }]
recovery: { hold: 40s }
expect: [alerts]
tags: [alerts]
