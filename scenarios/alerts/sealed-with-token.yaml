name: sealed-with-token
summary: >-
  A follower is sealed, and a scrape needs a token, as documented. The follower answers the scrape with 503, because
  it cannot check the token. VaultDown fires, and VaultSealed never does.
blueprint: workflow
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
steady: 5s
timeline:
  - { at: 0s, seal: follower, heal_after: 80s }
alerts:
  fires: [{ alert: VaultDown, within: 70s }]
recovery: { hold: 10s }
expect: [alerts]
tags: [alerts]
