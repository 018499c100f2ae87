name: bad
summary: It holds.
blueprint: alphapulse
expect: [no-lost-writes]
balancers:
  - { id: a, program: envoy }
  - { id: b, program: nginx, check: { interval: 1s }, fail_timeout: 500ms }
  - { id: c, program: haproxy, max_fails: 2, section: vault }
  - { id: d, program: haproxy, check: { path: "/a b", interval: 5m, fall: 0 } }
  - { id: d, program: haproxy, config: missing.cfg }
load:
  - { workload: kv2.write, route: "service:e", rate: 10/s }
