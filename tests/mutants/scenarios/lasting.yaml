name: lasting
summary: A light load, for the shortest time in which open files and goroutines are judged.
blueprint: ./small.yaml
load:
  - { workload: kv2.read, route: leader, rate: 3/s }
warm_up: 1s
steady: 130s
expect: [no-leak]
