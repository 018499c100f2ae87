name: removed-on-standbys
summary: Secrets are deleted through standbys, and read through every node.
blueprint: ./small.yaml
load:
  - { workload: kv2.read, route: any, rate: 60/s, arrivals: poisson }
  - { workload: kv2.write, route: leader, rate: 3/s, arrivals: poisson }
  - { workload: kv2.delete, route: standby, rate: 3/s, arrivals: poisson }
keys: 4
warm_up: 1s
steady: 5s
expect: [responses-genuine]
