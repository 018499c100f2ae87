name: corrupt-options
summary: Every wrong use of the options of `corrupt` and `step-down`.
blueprint: alphapulse
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
timeline:
  - { at: 0s, corrupt: follower, file: ../vault.db, damage: flip, repair: false }
  - { at: 10s, corrupt: follower, file: snapshot }
  - { at: 20s, corrupt: follower, damage: truncate, repair: never }
  - { at: 30s, corrupt: all }
  - { at: 40s, restart: follower, file: raft.db }
  - { at: 50s, restart: leader, to: n2 }
  - { at: 60s, step-down: leader, to: n9 }
expect: [damage-noticed]
