name: rolling-engines
summary: >-
  Every node is upgraded in turn, the leader after a step-down, while services use database credentials, encryption
  and certificates through every node. Everything issued before the upgrade stays valid.
blueprint: workflow
load:
  - { workload: database.creds, route: any, rate: 3/s }
  - { workload: database.renew, route: any, rate: 2/s }
  - { workload: transit.encrypt, route: any, rate: 5/s }
  - { workload: transit.decrypt, route: any, rate: 10/s }
  - { workload: transit.rewrap, route: any, rate: 3/s }
  - { workload: pki.issue, route: any, rate: 1/s }
  - { workload: approle.login, route: any, rate: 2/s }
  - { workload: kv2.write, route: any, rate: 10/s }
# The document says 1 h.
lease_ttl: 5s
steady: 10s
timeline:
  - { at: 0s, upgrade: each, hand_over: step-down, rest: 10s }
recovery: { within: 60s, hold: 10s }
abort_when: { outage: 90s }
expect: [served-through-every-node, lease-expiry, transit-decrypts, no-lost-writes, single-leader, node-agreement]
tags: [upgrade]
