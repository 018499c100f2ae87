name: root-revoked
summary: The root token is revoked.
blueprint: ./small.yaml
load:
  - { workload: kv2.read, route: any, rate: 10/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
warm_up: 1s
steady: 3s
timeline:
  - { at: 0s, revoke-root: leader }
recovery: { within: 30s, hold: 1s }
expect: [retired-refused]
