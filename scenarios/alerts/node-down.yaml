name: node-down
summary: A follower is killed. VaultDown fires a minute later, as documented, and no other alert does.
blueprint: workflow
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
steady: 5s
timeline:
  - { at: 0s, kill: follower, heal_after: 80s }
alerts:
  # One minute, plus two scrapes and evaluations.
  fires: [{ alert: VaultDown, within: 70s }]
recovery: { hold: 10s }
expect: [alerts]
tags: [alerts]
