name: audit-errors-with-token
summary: >-
  The leader cannot write audit entries, and a scrape needs a token, as documented. The leader rejects the scrape,
  because it cannot audit it either. VaultDown fires, and VaultAuditLogErrors never does, with the documented metric
  or the real one.
blueprint: workflow
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
steady: 5s
timeline:
  - { at: 0s, fill-audit: leader, heal_after: 45s }
alerts:
  scale: 0.1
  fires: [{ alert: VaultDown, within: 15s }]
recovery: { hold: 35s }
expect: [alerts]
tags: [alerts]
