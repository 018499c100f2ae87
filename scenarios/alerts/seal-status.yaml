name: seal-status
summary: A follower is sealed. SealStatus fires. The document describes this alert but gives no expression for it.
blueprint: alphapulse
# A sealed node returns its metrics only if they need no token.
server: { open_metrics: true }
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
steady: 10s
timeline:
  - { at: 0s, seal: follower, heal_after: 60s }
alerts:
  # With a smaller scale, a few slow requests make HighLatency fire.
  scale: 0.5
  fires: [{ alert: SealStatus, within: 55s }]
recovery: { hold: 15s }
expect: [alerts]
tags: [alerts]
