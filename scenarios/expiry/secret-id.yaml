name: secret-id
summary: A secret id with a short TTL cannot log in through any node after it has expired.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, expire: secret-id, ttl: 5s }
recovery: { within: 30s }
expect: [token-expiry, no-lost-writes]
tags: [expiry]
