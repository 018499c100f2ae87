name: every-setting
summary: >-
  An operator changes every setting once under load. Every node learns of each change, and keeps it when another node takes
  over and when a node restarts. What is removed is gone on every node.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, settings: change, as: operator }
  - { at: 25s, step-down: leader }
  - { at: 35s, settings: check, as: operator }
  - { at: 50s, restart: follower }
  - { at: 60s, settings: check, as: operator }
  - { at: 75s, settings: remove, as: operator }
recovery: { within: 60s }
expect: [settings-kept, no-lost-writes, single-leader]
tags: [changes]
