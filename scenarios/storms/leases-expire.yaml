name: leases-expire
summary: >-
  10 000 leases expire at the same moment, and the leader is killed a second later. No lease lasts longer than the
  failover and the cleanup require, and no other lease is lost.
blueprint: alphapulse
server: { performance_multiplier: 1 }
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 10s
timeline:
  # All leases end three minutes after the first one was created, however long it takes to create them.
  - { at: 0s, storm: leases, count: 10000, ttl: 3m }
  - { at: 181s, kill: leader, heal_after: 15s }
# Followers count as behind until the last lease is gone.
recovery: { within: 300s, hold: 10s }
abort_when: { outage: 90s }
expect: [storm-over, no-lost-writes, single-leader]
tags: [storm]
