name: silent
summary: Nothing happens for a minute, and no documented alert fires.
blueprint: workflow
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
steady: 60s
# Twice the longest wait of the alerts that could fire here, and longer than the nodes report their sealed state.
alerts: { scale: 0.25, fires: [] }
expect: [alerts]
tags: [alerts]
