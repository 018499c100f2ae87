name: reconfigured
summary: An operator changes every setting once.
blueprint: ./small.yaml
load:
  - { workload: kv2.read, route: any, rate: 10/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
warm_up: 1s
steady: 3s
timeline:
  - { at: 0s, settings: change, as: operator }
recovery: { within: 30s, hold: 1s }
expect: [settings-kept]
