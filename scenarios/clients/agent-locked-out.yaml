# This scenario fails: it shows an outage. `agent-logs-in-again` has the change that ends it.
name: agent-locked-out
summary: >-
  The cluster is down for longer than an Agent's token lives, and its secret id allows one login. The Agent should
  deliver again without a restart.
blueprint: alphapulse
server: { performance_multiplier: 1 }
clients:
  - { id: app, program: agent, route: leader, approle: { token_ttl: 10s, secret_id_num_uses: 1 } }
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 10s
timeline:
  - { at: 0s, kill: all, heal_after: 15s }
recovery: { within: 60s, hold: 5s }
expect: [clients-recover, no-lost-writes]
tags: [clients]
