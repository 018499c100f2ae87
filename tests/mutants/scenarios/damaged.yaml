name: damaged
summary: A bit flips in a follower's store, and the node then leads.
blueprint: ./small.yaml
server: { performance_multiplier: 2, trailing_logs: 10 }
load:
  - { workload: kv2.read, route: leader, rate: 5/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
warm_up: 1s
steady: 3s
timeline:
  - { at: 0s, corrupt: follower, repair: never, heal_after: 1s }
recovery: { within: 10s, hold: 2s }
expect: [server-sound, replicas-equal, damage-noticed, damage-not-served, damage-contained]
