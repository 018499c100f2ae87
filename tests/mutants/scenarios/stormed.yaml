name: stormed
summary: Leases are created and revoked by their prefix.
blueprint: ./small.yaml
load:
  - { workload: kv2.read, route: any, rate: 10/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
warm_up: 1s
steady: 3s
timeline:
  - { at: 0s, storm: leases, count: 100 }
recovery: { within: 30s, hold: 1s }
expect: [storm-over]
