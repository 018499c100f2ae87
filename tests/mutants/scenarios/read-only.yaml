name: read-only
summary: Clients read a few secrets and their metadata through every node, and nobody writes.
blueprint: ./small.yaml
load:
  - { workload: kv2.read, route: any, rate: 45/s }
  - { workload: kv2.metadata, route: any, rate: 15/s }
  - { workload: approle.login, route: any, rate: 5/s }
keys: 4
warm_up: 1s
steady: 3s
expect: [responses-genuine]
