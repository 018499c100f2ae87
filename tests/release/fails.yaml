name: fails
summary: The blueprint's tokens live for one hour, so the run ends with exit code 1 even on a busy machine.
blueprint: alphapulse
server: { performance_multiplier: 1 }
objectives:
  - { id: token.ttl, target: "= 2 h", source: tests/release/trials }
load:
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 5s
expect: [token.ttl]
