name: logins-after-restart
summary: Every node restarts, and 400 clients log in at once as soon as there is a leader. Every login succeeds.
blueprint: alphapulse
server: { performance_multiplier: 1 }
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 10s
timeline:
  - { at: 0s, restart: all, heal_after: 2s }
  # The storm waits for a leader, as clients do.
  - { at: 3s, storm: logins, count: 400 }
recovery: { within: 60s, hold: 10s }
abort_when: { outage: 90s }
expect: [storm-over, no-lost-writes]
tags: [storm]
