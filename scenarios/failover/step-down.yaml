name: step-down
summary: >-
  The leader is asked to step down, three times. Writes work again within the promised time, and no acknowledged write
  is lost.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 50/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
  # Each login writes a lease, so logins are interrupted too. They show what a new pod would see at that moment.
  - { workload: approle.login, route: healthy, rate: 5/s }
steady: 10s
timeline:
  # Each takes about 0.7 s. Three times with different leaders, shifted by up to 2 s, so that they do not coincide
  # with periodic work of the server.
  - { at: 0s, jitter: 2s, step-down: leader, times: 3, every: 10s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.mttr, failover.rpo, no-lost-writes, single-leader]
tags: [ci]
