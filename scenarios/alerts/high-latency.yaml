name: high-latency
summary: >-
  All traffic between the leader and the other nodes is delayed by 200 ms. HighLatency fires, and no other alert does.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
steady: 10s
timeline:
  - { at: 0s, degrade: leader, delay: 200ms, heal_after: 60s }
alerts:
  # The requests that set up the cluster are slow too, but over within half a minute.
  scale: 0.5
  fires: [{ alert: HighLatency, within: 45s }]
recovery: { hold: 20s }
expect: [alerts]
tags: [alerts]
