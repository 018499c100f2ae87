name: rekey-under-load
summary: >-
  The unseal keys are replaced under load, then every node is restarted. The old keys unseal no node, and the new keys
  unseal every node.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: healthy, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 10s
timeline:
  - { at: 0s, rekey: leader }
  - { at: 5s, restart: each }
recovery: { within: 60s }
expect: [retired-refused, no-lost-writes, single-leader, recovery.redundancy]
tags: [keys]
