name: too-slow
summary: No election is as fast as this limit, so the run ends with exit code 1.
blueprint: alphapulse
server: { performance_multiplier: 1 }
objectives:
  - { id: failover.mttr, target: "< 10 ms", source: tests/release/trials }
load:
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 5s
timeline:
  - { at: 0s, kill: leader, heal_after: 5s }
expect: [failover.mttr]
