name: application-pods
summary: >-
  The leader is killed while an application gets its secret from an Agent sidecar, and while more of its pods start.
blueprint: alphapulse
objectives:
  # An Agent doubles its pause after each failed login, so it can wait twice as long as the outage lasts.
  - { id: client.startup, target: "< 45 s", source: a new pod gets its secret }
  - { id: client.staleness, target: "< 45 s", source: a running pod gets the new value }
  - { id: client.lost-tokens, target: "= 0", source: a running pod keeps its token }
clients:
  # The injector gives Agents the address of this service.
  - { id: app, program: agent, route: service:all }
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
  - { workload: kv2.write, route: service:active, rate: 10/s }
steady: 10s
timeline:
  - { at: 0s, kill: leader, heal_after: 15s }
recovery: { within: 60s, hold: 10s }
abort_when: { outage: 90s }
expect: [client.startup, client.staleness, client.lost-tokens, clients-recover, no-lost-writes]
tags: [kubernetes]
