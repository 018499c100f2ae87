name: heal-on-failover-of-a-follower
summary: The loss of a follower causes no failover.
blueprint: alphapulse
load:
  - { workload: kv2.write, route: any, rate: 20/s }
timeline:
  - { at: 0s, kill: follower, heal_after: 15s, heal_on_failover: true }
expect: [no-lost-writes]
