name: lease
summary: A lease with a short TTL expires on time on every node of an undisturbed cluster.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  # The document promises 1 h. Three leases of 5 s, one after the other, show whether a late end was chance.
  - { at: 0s, expire: lease, ttl: 5s, times: 3, every: 8s }
recovery: { within: 30s }
expect: [token-expiry, no-lost-writes]
