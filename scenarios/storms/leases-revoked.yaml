name: leases-revoked
summary: >-
  10 000 leases are created at full speed while the leader steps down, and revoked by their prefix while the leader is
  killed. All of them are gone, no other lease is lost, and neither is any acknowledged write.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 10s
timeline:
  # Each lease is a token of a role. The server creates these fastest, and counts and ends them like any other lease.
  - { at: 0s, storm: leases, count: 10000 }
  # The last lease is created 20 to 40 s later.
  - { at: 10s, step-down: leader }
  # During the revocation, which takes minutes. This is a kill, because a leader that is asked to step down then
  # serves no requests for a long time (docs/findings.md).
  - { at: 60s, kill: leader, heal_after: 15s }
# Followers count as behind until the last lease is gone.
recovery: { within: 300s, hold: 10s }
abort_when: { outage: 90s }
expect: [storm-over, no-lost-writes, single-leader]
tags: [storm]
