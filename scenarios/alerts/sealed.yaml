name: sealed
summary: A follower is sealed, and its metrics need no token. VaultSealed fires, and VaultDown does not.
blueprint: workflow
# With the documented configuration, a sealed node cannot check the token of a scrape: see sealed-with-token.
server: { open_metrics: true }
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
steady: 5s
timeline:
  - { at: 0s, seal: follower, heal_after: 80s }
alerts:
  fires: [{ alert: VaultSealed, within: 70s }]
# For half a minute after it is unsealed, the node reports both states.
recovery: { hold: 40s }
expect: [alerts]
tags: [alerts]
