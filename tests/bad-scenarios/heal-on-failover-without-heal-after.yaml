name: heal-on-failover-without-heal-after
summary: Nothing limits the wait for a failover.
blueprint: alphapulse
load:
  - { workload: kv2.write, route: any, rate: 20/s }
timeline:
  - { at: 0s, kill: leader, heal_on_failover: true }
expect: [no-lost-writes]
