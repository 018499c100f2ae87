name: undeleted-on-standbys
summary: Secrets are deleted on the leader, and undeleted through standbys.
blueprint: ./small.yaml
load:
  - { workload: kv2.read, route: leader, rate: 40/s, arrivals: poisson }
  - { workload: kv2.write, route: leader, rate: 1/s, arrivals: poisson }
  - { workload: kv2.delete, route: leader, rate: 5/s, arrivals: poisson }
  - { workload: kv2.undelete, route: standby, rate: 8/s, arrivals: poisson }
keys: 4
warm_up: 1s
steady: 5s
expect: [responses-genuine]
