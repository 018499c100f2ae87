name: every-fault
summary: A team's images meet a lease expiry, an upgrade, a leader kill and a partition behind a balancer.
blueprint: workflow
server: { performance_multiplier: 1 }
lease_ttl: 3s
balancers: [{ id: front, program: haproxy }]
applications: [{ id: shop, command: ["image:team:old", application], login: { kubernetes: shop } }]
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
  - { workload: kv2.read, route: "service:front", rate: 5/s }
  - { workload: database.creds, route: leader, rate: 10/m }
warm_up: 1s
steady: 3s
timeline:
  - { at: 0s, expire: lease, ttl: 3s }
  - { at: 5s, upgrade: each, rest: 1s }
  - { at: 15s, kill: leader, heal_after: 4s, when: whole }
  - { at: 20s, isolate: leader, heal_after: 5s, when: whole }
recovery: { within: 60s, hold: 12s }
expect: [no-lost-writes, single-leader, token-expiry, app-recovers]
