name: bad
summary: It holds.
blueprint: alphapulse
expect: [no-lost-writes]
clients:
  - { id: a, route: leader }
  - { id: b, command: ["{server}", agent, -config=agent.hcl], route: healthy }
  - { id: c, program: proxy, route: "service:d", render_interval: 1s }
  - { id: d, program: agent, route: n1, approle: { token_ttl: 1m, token_max_ttl: 10s } }
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
