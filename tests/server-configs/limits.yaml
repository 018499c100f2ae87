name: limits
summary: The servers have the limits of the configuration, and ignore what is misspelt. A killed node unseals itself.
blueprint: alphapulse
server: { config: ./everything-outside.hcl }
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 15/s }
warm_up: 1s
steady: 3s
timeline:
  - { at: 0s, kill: leader, heal_after: 4s }
recovery: { hold: 3s }
expect:
  - no-lost-writes
  - { read: sys/config/state/sanitized, on: leader, as: operator, data.max_lease_ttl: 3600000, data.default_lease_ttl: 0 }
