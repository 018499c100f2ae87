name: audit-errors
summary: >-
  The leader cannot write audit entries. The documented rule of VaultAuditLogErrors never fires, because no server has
  its metric. The same rule with the existing metric fires.
blueprint: workflow
# A scrape with a token must be audited too: see audit-errors-with-token.
server: { open_metrics: true }
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
steady: 5s
timeline:
  - { at: 0s, fill-audit: leader, heal_after: 45s }
alerts:
  # The alert's wait of five minutes becomes 30 s, and so does the window of its rate.
  scale: 0.1
  fires: [{ alert: VaultAuditLogErrors, within: 40s }]
# The last error stays in the window of the rate for this long.
recovery: { hold: 35s }
expect: [alerts]
tags: [alerts]
