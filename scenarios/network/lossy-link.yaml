name: lossy-link
summary: >-
  A tenth of the packets between the leader and the other nodes is dropped, in each direction. No acknowledged write
  is lost.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  # A TCP proxy cannot drop packets, so the process backend does not support this.
  - { at: 0s, degrade: leader, loss: 10%, heal_after: 20s }
recovery: { within: 60s }
abort_when: { outage: 60s }
expect: [no-lost-writes, single-leader, recovery.redundancy]
