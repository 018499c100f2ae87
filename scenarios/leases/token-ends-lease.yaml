name: token-ends-lease
summary: >-
  An application gets database credentials for 30 s with a token that lasts 10 s, and renews nothing. Its database user
  vanishes with the token, although the lease promised more.
blueprint: workflow
lease_ttl: 30s
load:
  - { workload: database.creds, route: leader, rate: 1/s, token_ttl: 10s }
  - { workload: kv2.read, route: healthy, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
steady: 20s
expect: [lease-expiry]
tags: [leases]
