name: setting-after-leader-kill
summary: A setting is written through the leader, which is killed a second later. Every node knows the setting afterwards.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 10s
timeline:
  - { at: 0s, write: "sys/mounts/{mount}/tune", data: { max_lease_ttl: 48h }, as: operator }
  - { at: 1s, kill: leader, heal_after: 15s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect:
  - no-lost-writes
  - single-leader
  - { read: "sys/mounts/{mount}/tune", on: each, status: 200, as: operator, data.max_lease_ttl: 172800 }
tags: [changes]
