name: repaired
summary: A follower's log is cut short, and the node is repaired.
blueprint: ./small.yaml
server: { performance_multiplier: 2 }
load:
  - { workload: kv2.read, route: leader, rate: 5/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
warm_up: 1s
steady: 3s
timeline:
  - { at: 0s, corrupt: follower, file: raft.db, damage: truncate, heal_after: 1s }
recovery: { within: 10s, hold: 2s }
expect: [server-sound, damage-noticed, damage-repaired]
