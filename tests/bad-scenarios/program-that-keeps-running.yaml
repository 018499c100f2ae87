name: bad
summary: It holds.
blueprint: alphapulse
expect: [no-lost-writes]
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
  - { workload: program, command: ["{server}", agent, -config=agent.hcl], route: healthy, rate: 1/m, timeout: 3m }
