name: migrate-to-transit-and-back
summary: >-
  The cluster migrates from key shares to a transit seal, node by node and under load. Every node then unseals itself. At the
  end it migrates back.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: healthy, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, migrate-seal: each, to: transit }
  - { at: 0s, restart: each }
  - { at: 0s, migrate-seal: each, to: shamir }
recovery: { within: 60s }
expect: [unseal.auto, no-lost-writes, single-leader, recovery.redundancy]
tags: [seals]
