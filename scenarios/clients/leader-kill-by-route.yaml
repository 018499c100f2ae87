name: leader-kill-by-route
summary: >-
  The leader is killed. Writes work again directly, through HAProxy and through an Agent behind it, and the Agent keeps
  its token.
blueprint: alphapulse
objectives:
  - { id: failover.mttr.leader, target: "< 60 s", source: the blueprint's failover.mttr }
  - { id: "failover.mttr.service:haproxy", target: "< 60 s", source: the blueprint's failover.mttr }
  - { id: "failover.mttr.service:agent", target: "< 60 s", source: the blueprint's failover.mttr }
  - { id: client.staleness, target: "< 60 s", source: the blueprint's failover.mttr }
  - { id: client.lost-tokens, target: "= 0", source: scenario }
balancers:
  # HAProxy's default timing. Only the active node passes this check.
  - { id: haproxy, program: haproxy, check: { path: /v1/sys/health, status: 200, interval: 2s, fall: 3, rise: 2 } }
clients:
  - { id: agent, program: agent, route: "service:haproxy" }
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
  - { workload: kv2.write, route: "service:haproxy", rate: 10/s }
  - { workload: kv2.write, route: "service:agent", rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, kill: leader, heal_after: 30s }
recovery: { within: 60s, hold: 10s }
abort_when: { outage: 90s }
expect:
  - failover.mttr.leader
  - "failover.mttr.service:haproxy"
  - "failover.mttr.service:agent"
  - client.staleness
  - client.lost-tokens
  - clients-recover
  - no-lost-writes
tags: [clients]
